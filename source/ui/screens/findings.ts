import { formatDuration, plural } from '../../base/text/formatting.ts';
import { displayName, hostDisplayName, withHostNames } from '../../cluster/describe/peer-status.ts';
import { describeUnchecked } from '../../cluster/traffic/describe.ts';
import { type Finding, remedyLines } from '../../findings/finding.ts';
import { collectFindings } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isBeingChecked } from '../../host/peer-state.ts';
import { adviceGivenLock } from '../../session/change/lock-view.ts';
import { alignLeftRight, type Box, boxTextWidth, wrapWithLabel } from '../canvas/box.ts';
import { severityGlyph } from '../canvas/glyphs.ts';
import { blank, indented, type Line, line, paragraph, span, wrap } from '../canvas/spans.ts';
import type { Drawing } from '../drawing.ts';
import { findFixKey } from '../keys/index.ts';
import { whyChangeCannotStart } from '../keys/start.ts';
import type { ScreenContext } from '../screen-context.ts';
import { drawPage } from './page.ts';

/**
 * Formats how long this console has seen a finding about one peer; empty for other findings. A peer counts as down since
 * it fell silent, which is before weave notices.
 */
function findingAge({ id, peers, title }: Finding, { model: { view, now, found } }: ScreenContext): string {
  const host = view.peers.find((peer) => peer.id === peers[0])?.host;
  const isDown = id === 'owner-unreachable' && host?.poll?.kind === 'silent';
  const since = (isDown ? host.since : found.get(title)) ?? now;
  return peers.length === 1 && since < now ? formatDuration(now - since) : '';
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
  isSpaced = false,
): readonly Line[] {
  const tone = finding.severity;
  const [title = '', ...rest] = wrap(finding.title, columns - 10);
  const fix = findFixKey(context, finding);
  const remedy = adviceGivenLock(
    context.lock.view,
    finding,
    (id) => hostDisplayName(context.model.view, id),
    {
      see: 'l',
      resume: context.can.change ? 'u' : 'weave-console resume',
    },
  );
  const elsewhere =
    fix === null || fix.target === null || fix.target === target
      ? ''
      : `Select ${displayName(context.model.view, fix.target)}, then `;
  const between = isSpaced ? [blank] : [];
  return [
    alignLeftRight(
      [span(`${severityGlyph[finding.severity]} ${title}`, tone)],
      findingAge(finding, context),
      columns,
    ),
    ...rest.map((text) => line(`  ${text}`, tone)),
    ...between,
    ...wrapWithLabel('  ', finding.because, columns),
    ...between,
    ...remedyLines(finding, remedy).flatMap((text) => paragraph(text, columns)),
    ...(finding.blocked && whyChangeCannotStart(context) === null
      ? paragraph(`Blocked now: ${finding.blocked}`, columns)
      : []),
    ...(fix === null ? [] : [[span(elsewhere), span(fix.key, 'strong'), span(`  ${fix.does}`)]]),
  ];
}

/** Draws the sentences that say on which peers the path of traffic is not checked. No finding can come from there. */
export const uncheckedLines = ({ model: { view } }: ScreenContext, columns: number): readonly Line[] =>
  describeUnchecked(view).flatMap((text) => wrapWithLabel(' ', withHostNames(view, text), columns));

/** Formats the title of the screen: `FINDINGS: 2, and 1 note`. */
const findingsTitle = (findings: readonly Finding[]): string => {
  const saved = findings.filter(({ severity }) => severity === 'info').length;
  const problems = findings.length - saved;
  if (saved === 0) return problems === 0 ? 'FINDINGS' : `FINDINGS: ${problems}`;
  return `FINDINGS: ${problems}, and ${plural(saved, 'note')}`;
};

/**
 * Returns the box in which the grid shows the worst finding, in at most `room` lines. Returns null if there are no
 * findings, or only those of severity `info`.
 */
export function findingBox(context: ScreenContext, room: number, target: HostAddress | null): Box | null {
  const findings = collectFindings(context.model.view).filter(({ severity }) => severity !== 'info');
  const [worst] = findings;
  if (worst === undefined) return null;
  const columns = boxTextWidth(context.columns);
  const spaced = findingLines(context, worst, columns, target, true);
  const lines = spaced.length <= room ? spaced : findingLines(context, worst, columns, target).slice(0, room);
  const title = findings.length === 1 ? '1 finding' : `1 of ${findings.length} findings (f)`;
  return { title, tone: worst.severity, lines };
}

/** Draws the screen that lists all findings. */
export function findingsScreen(context: ScreenContext): Drawing {
  const findings = collectFindings(context.model.view);
  const target =
    findings.map((finding) => findFixKey(context, finding)?.target ?? null).find((id) => id !== null) ?? null;
  const lines = findings.flatMap((finding) => [
    ...findingLines(context, finding, context.columns - 2, target).map(indented),
    blank,
  ]);
  return drawPage(context, 'findings', {
    title: findingsTitle(findings),
    lines: [
      ...(findings.length === 0
        ? [
            line(
              context.model.view.peers.some(isBeingChecked)
                ? ' Still checking the peers.'
                : ' Nothing is wrong.',
            ),
          ]
        : lines),
      ...uncheckedLines(context, context.columns - 1),
    ],
    name: plural(findings.length, 'finding'),
    target,
  });
}
