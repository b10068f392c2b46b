import { plural } from '../../base/text/formatting.ts';
import { consoleCommand } from '../../base/text/message.ts';
import { renderLines } from '../../base/text/render.ts';
import { renderForView, viewNames } from '../../cluster/describe/names.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { shownSeverity } from '../../cluster/describe/shown-severity.ts';
import { describeUnchecked } from '../../cluster/traffic/describe.ts';
import { type Finding, findingsInWorkOrder } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isBeingChecked } from '../../host/peer-state.ts';
import { adviceGivenLock } from '../../session/change/lock-view.ts';
import type { Drawing } from '../drawing.ts';
import { findFixKey, findReplaceKey } from '../keys/index.ts';
import { whyChangeCannotStart } from '../keys/refusals.ts';
import type { ScreenContext } from '../screen-context.ts';
import { severityGlyph } from '../text/glyphs.ts';
import {
  blank,
  indented,
  type Line,
  line,
  paragraph,
  plainText,
  span,
  withRight,
  wrap,
  wrapCommand,
  wrapWithLabel,
} from '../text/spans.ts';
import { findingAge } from '../timeline.ts';
import { drawPage } from './page.ts';

/** The columns that are kept free for the age of a finding, such as `seen for 59 min`. */
const ageWidth = 16;

/** Draws a key and what it does. That is wrapped and never cut, since it may end in a condition. */
const offerLines = (key: Line, does: string, columns: number): readonly Line[] =>
  wrapWithLabel(plainText(key), does, columns).map((parts, at) =>
    at === 0 ? [...key, ...parts.slice(1)] : parts,
  );

/**
 * Draws a finding: what is wrong, why, what to do, and the key that fixes it. `target`: the peer that keys act on now.
 * `isSpaced`: with blank lines between these parts.
 */
export function findingLines(
  context: ScreenContext,
  finding: Finding,
  columns: number,
  target: HostAddress | null,
  isSpaced = false,
): readonly Line[] {
  const severity = shownSeverity(context.model.view, finding.severity, finding.peers);
  const tone = severity === 'critical' ? severity : 'strong';
  const age = findingAge(finding, context);
  // The title doesn't wrap anew whenever the age grows.
  const [title = '', ...rest] = wrap(finding.title, columns - 2 - Math.min(columns >> 2, ageWidth));
  const fix = findFixKey(context, finding);
  const resume = context.can.change ? 'u' : consoleCommand('resume');
  const remedy = adviceGivenLock(context.lock.view, finding, { see: 'l', resume });
  const elsewhere =
    fix === null || fix.target === null || fix.target === target
      ? ''
      : `Select ${displayName(context.model.view, fix.target)}, then `;
  const between = isSpaced ? [blank] : [];
  return [
    withRight([span(`${severityGlyph[severity]} `, severity), span(title, tone)], age),
    ...rest.map((text) => line(`  ${text}`, tone)),
    ...between,
    ...wrapWithLabel('  ', finding.because, columns),
    ...between,
    ...renderLines(remedy, viewNames(context.model.view)).flatMap(({ text, isCommand }) =>
      isCommand ? wrapCommand(text, columns).map((part) => line(part)) : paragraph(text, columns),
    ),
    ...(finding.blocked && whyChangeCannotStart(context) === null
      ? paragraph(`Blocked now: ${finding.blocked}`, columns)
      : []),
    ...[fix, findReplaceKey(context, finding)].flatMap((offer) =>
      offer === null
        ? []
        : offerLines([span(elsewhere), span(offer.key, 'key'), span('  ')], offer.does, columns),
    ),
  ];
}

/** Draws each finding for a page. */
export const findingBlocks = (
  context: ScreenContext,
  findings: readonly Finding[],
  target: HostAddress | null,
) => findings.map((finding) => findingLines(context, finding, context.columns - 2, target).map(indented));

/** Returns the peer that keys act on while these findings are shown: the first one that a fix is about. */
export const firstFixTarget = (context: ScreenContext, findings: readonly Finding[]): HostAddress | null =>
  findings.flatMap((finding) => findFixKey(context, finding)?.target ?? [])[0] ?? null;

/** Draws the sentences that say on which peers the path of traffic is not checked. No finding can come from there. */
export const uncheckedLines = ({ model: { view } }: ScreenContext, columns: number): readonly Line[] =>
  describeUnchecked(view).flatMap((text) => wrapWithLabel(' ', renderForView(view, text), columns));

/** Formats the title of the screen: `FINDINGS: 2, and 1 note`. */
const findingsTitle = (findings: readonly Finding[]): string => {
  const notes = findings.filter(({ severity }) => severity === 'info').length;
  const problems = findings.length - notes;
  if (notes === 0) return problems === 0 ? 'FINDINGS' : `FINDINGS: ${problems}`;
  return `FINDINGS: ${problems}, and ${plural(notes, 'note')}`;
};

/** Draws the screen that lists all findings. */
export function findingsScreen(context: ScreenContext): Drawing {
  const findings = findingsInWorkOrder(context.model.view);
  const target = firstFixTarget(context, findings);
  const lines = findingBlocks(context, findings, target).flatMap((block) => [...block, blank]);
  const none = context.model.view.peers.some(isBeingChecked)
    ? 'Still checking the peers.'
    : 'Nothing is wrong.';
  return drawPage(context, {
    title: findingsTitle(findings),
    lines: [
      ...(findings.length > 0 ? lines : [line(` ${none}`)]),
      ...uncheckedLines(context, context.columns - 1),
    ],
    name: plural(findings.length, 'finding'),
    target,
  });
}
