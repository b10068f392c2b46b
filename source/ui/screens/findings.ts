import { age, plural } from '../../base/text/words.ts';
import { displayName, nameOf } from '../../cluster/describe/describe.ts';
import { type Finding, remedyLines } from '../../findings/finding.ts';
import { findingsOf } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isBeingChecked } from '../../host/peer-state.ts';
import { remedyNow } from '../../session/change/lock-view.ts';
import { type Box, boxRoom, labelled, spread } from '../canvas/box.ts';
import { severityGlyph } from '../canvas/glyphs.ts';
import { blank, indented, type Line, line, paragraph, span, wrap } from '../canvas/spans.ts';
import type { Drawing } from '../drawing.ts';
import { fixOf } from '../keys/index.ts';
import { whyNotNow } from '../keys/start.ts';
import type { ScreenContext } from '../screen-context.ts';
import { page } from './page.ts';

/** How long this console has seen a finding about one peer. A peer is down since it fell silent, before weave notices. */
function duration({ id, peers, title }: Finding, { model: { view, now, found } }: ScreenContext): string {
  const host = view.peers.find((peer) => peer.id === peers[0])?.host;
  const isDown = id === 'owner-unreachable' && host?.poll?.kind === 'silent';
  const since = (isDown ? host.since : found.get(title)) ?? now;
  return peers.length === 1 && since < now ? age(now - since) : '';
}

/** What is wrong, why, what to do, and its key. `target`: the peer that keys are about. `airy`: with blank lines between. */
export function findingLines(
  scene: ScreenContext,
  finding: Finding,
  columns: number,
  target: HostAddress | null,
  airy = false,
): readonly Line[] {
  const tone = finding.severity;
  const [title = '', ...rest] = wrap(finding.title, columns - 10);
  const fix = fixOf(scene, finding);
  const remedy = remedyNow(scene.lock.view, finding, (id) => nameOf(scene.model.view, id), {
    see: 'l',
    resume: scene.can.change ? 'u' : 'weave-console resume',
  });
  const elsewhere =
    fix === null || fix.target === null || fix.target === target
      ? ''
      : `Select ${displayName(scene.model.view, fix.target)}, then `;
  const between = airy ? [blank] : [];
  return [
    spread([span(`${severityGlyph[finding.severity]} ${title}`, tone)], duration(finding, scene), columns),
    ...rest.map((text) => line(`  ${text}`, tone)),
    ...between,
    ...labelled('  ', finding.because, columns),
    ...between,
    ...remedyLines(finding, remedy).flatMap((text) => paragraph(text, columns)),
    ...(finding.blocked && whyNotNow(scene) === null
      ? paragraph(`Blocked now: ${finding.blocked}`, columns)
      : []),
    ...(fix === null ? [] : [[span(elsewhere), span(fix.key, 'strong'), span(`  ${fix.does}`)]]),
  ];
}

/** `FINDINGS: 2, and 1 note` */
const findingCount = (findings: readonly Finding[]): string => {
  const notes = findings.filter(({ severity }) => severity === 'info').length;
  const problems = findings.length - notes;
  if (notes === 0) return problems === 0 ? 'FINDINGS' : `FINDINGS: ${problems}`;
  return `FINDINGS: ${problems}, and ${plural(notes, 'note')}`;
};

/** The worst finding, for the box of the grid; null where nobody has to do anything. */
export function findingBox(scene: ScreenContext, room: number, target: HostAddress | null): Box | null {
  const findings = findingsOf(scene.model.view).filter(({ severity }) => severity !== 'info');
  const [worst] = findings;
  if (worst === undefined) return null;
  const columns = boxRoom(scene.columns);
  const airy = findingLines(scene, worst, columns, target, true);
  const lines = airy.length <= room ? airy : findingLines(scene, worst, columns, target).slice(0, room);
  const title = findings.length === 1 ? '1 finding' : `1 of ${findings.length} findings (f)`;
  return { title, tone: worst.severity, lines };
}

export function findingsScreen(scene: ScreenContext): Drawing {
  const findings = findingsOf(scene.model.view);
  const target =
    findings.map((finding) => fixOf(scene, finding)?.target ?? null).find((id) => id !== null) ?? null;
  const lines = findings.flatMap((finding) => [
    ...findingLines(scene, finding, scene.columns - 2, target).map(indented),
    blank,
  ]);
  return page(scene, 'findings', {
    title: findingCount(findings),
    lines:
      findings.length === 0
        ? [
            line(
              scene.model.view.peers.some(isBeingChecked)
                ? ' Still checking the peers.'
                : ' Nothing is wrong.',
            ),
          ]
        : lines,
    name: plural(findings.length, 'finding'),
    target,
  });
}
