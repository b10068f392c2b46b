import { plural } from '../../base/text/formatting.ts';
import { consoleCommand, msg } from '../../base/text/message.ts';
import { renderLines } from '../../base/text/render.ts';
import { mayOnlyLook } from '../../cluster/account.ts';
import { describeUnchecked } from '../../cluster/describe/gaps.ts';
import { proseForView, viewNames } from '../../cluster/describe/names.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { shownSeverity } from '../../cluster/describe/shown-severity.ts';
import { listGaps } from '../../cluster/gaps.ts';
import { type Finding, findingsInWorkOrder } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isBeingChecked } from '../../host/peer-state.ts';
import { adviceForViewer, adviceGivenLock } from '../../session/change/lock-advice.ts';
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

/** Draws a key and what it does. The description is wrapped and never cut, since it may end in a condition. */
const offerLines = (key: Line, does: string, columns: number): readonly Line[] =>
  wrapWithLabel(plainText(key), does, columns).map((parts, index) =>
    // The plain label only set the indent. The coloured key takes its place.
    index === 0 ? [...key, ...parts.slice(1)] : parts,
  );

/** Draws the title of a finding with its sign, and its age at the right edge. */
function titleLines(context: ScreenContext, finding: Finding, columns: number): readonly Line[] {
  const severity = shownSeverity(context.model.view, finding.severity, finding.peers);
  const tone = severity === 'critical' ? severity : 'strong';
  // The age gets a fixed width, so that the title doesn't wrap anew whenever the age grows.
  const roomForAge = Math.min(Math.floor(columns / 4), ageWidth);
  const signWidth = 2;
  const [first = '', ...rest] = wrap(finding.title, columns - signWidth - roomForAge);
  const sign = span(`${severityGlyph[severity]} `, severity);
  return [
    withRight([sign, span(first, tone)], findingAge(finding, context)),
    ...rest.map((text) => line(`  ${text}`, tone)),
  ];
}

/** Draws what to do about a finding, and what blocks that now. */
function remedyLines(context: ScreenContext, finding: Finding, columns: number): readonly Line[] {
  const { view, inventory } = context.model;
  // Whoever opens a snapshot advises those who have the cluster.
  const isOnlyLooking = !inventory.copy && (!context.can.change || mayOnlyLook(view));
  // While the cluster is locked, the advice names the keys that show the lock (`l`) and resume its change (`u`).
  const resume = context.can.change ? 'u' : consoleCommand('resume');
  const lock = context.lock.view;
  const remedy = isOnlyLooking
    ? adviceForViewer(lock, finding)
    : adviceGivenLock(lock, finding, { see: 'l', resume });
  const lines = renderLines(remedy, viewNames(context.model.view)).flatMap(({ text, commands, isCommand }) =>
    isCommand ? wrapCommand(text, columns).map((part) => line(part)) : paragraph({ text, commands }, columns),
  );
  if (finding.blockReason && whyChangeCannotStart(context) === null)
    lines.push(
      ...paragraph(proseForView(context.model.view, msg`Blocked now: ${finding.blockReason}`), columns),
    );
  return lines;
}

/** Draws the keys that fix a finding. If they must act on another peer than `target`, it says which to select. */
function fixKeyLines(
  context: ScreenContext,
  finding: Finding,
  columns: number,
  target: HostAddress | null,
): readonly Line[] {
  const fix = findFixKey(context, finding);
  if (fix === null) return [];
  const needsNoSelection = fix.target === null || fix.target === target;
  const selectFirst = needsNoSelection ? '' : `Select ${displayName(context.model.view, fix.target)}, then `;
  const replace = findReplaceKey(context, finding);
  const offers = replace === null ? [fix] : [fix, replace];
  return offers.flatMap(({ key, does }) =>
    offerLines([span(selectFirst), span(key, 'key'), span('  ')], does, columns),
  );
}

/**
 * Draws a finding: what is wrong, why, what to do, and the key that fixes it. `target`: the peer that keys act on now.
 * `isSpaced`: with blank lines between these parts.
 */
export function findingLines(
  context: ScreenContext,
  finding: Finding,
  columns: number,
  target: HostAddress | null,
  { isSpaced = false } = {},
): readonly Line[] {
  const between = isSpaced ? [blank] : [];
  return [
    ...titleLines(context, finding, columns),
    ...between,
    ...wrapWithLabel('  ', finding.because, columns),
    ...between,
    ...remedyLines(context, finding, columns),
    ...fixKeyLines(context, finding, columns, target),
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

/** Draws the sentences that say what was not checked. No finding can come from there. */
export const uncheckedLines = ({ model: { view } }: ScreenContext, columns: number): readonly Line[] =>
  describeUnchecked(view).flatMap((text) => wrapWithLabel(' ', proseForView(view, text), columns));

/** Formats the title of the screen: `FINDINGS: 2, and 1 note`. */
const findingsTitle = (findings: readonly Finding[]): string => {
  const notes = findings.filter(({ severity }) => severity === 'info').length;
  const problems = findings.length - notes;
  if (notes === 0) return problems === 0 ? 'FINDINGS' : `FINDINGS: ${problems}`;
  return `FINDINGS: ${problems}, and ${plural(notes, 'note')}`;
};

function describeNoFindings({ model: { view } }: ScreenContext): string {
  const gaps = listGaps(view);
  if (view.peers.some(isBeingChecked) || gaps.some(({ cause }) => cause === 'pending'))
    return 'Still checking the peers.';
  return gaps.length > 0 ? 'Nothing is wrong in what was checked.' : 'Nothing is wrong.';
}

export function findingsScreen(context: ScreenContext): Drawing {
  const findings = findingsInWorkOrder(context.model.view);
  const target = firstFixTarget(context, findings);
  const lines = findingBlocks(context, findings, target).flatMap((block) => [...block, blank]);
  return drawPage(context, {
    title: findingsTitle(findings),
    lines: [
      ...(findings.length > 0 ? lines : [line(` ${describeNoFindings(context)}`)]),
      ...uncheckedLines(context, context.columns - 1),
    ],
    name: plural(findings.length, 'finding'),
    target,
  });
}
