import { shownSeverity } from '../../cluster/describe/shown-severity.ts';
import { collectFindings, findingsInWorkOrder } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { findFixKey } from '../keys/index.ts';
import { firstLines, type PaneContent, textWidth } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { findingLines } from '../screens/findings.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { line, span } from '../text/spans.ts';

/** The finding to work on first in its pane, and the key that the pane offers for it. */
export type Problem = { readonly pane: PaneContent; readonly key: string | null };

/**
 * Returns the finding to work on first in at most `room` lines of text, with the titles of the next ones if there is
 * room. Returns null if there are no findings, or only those of severity `info`.
 * `target` is the peer that keys act on.
 */
export function findProblem(
  context: ScreenContext,
  width: number,
  room: number,
  target: HostAddress | null,
): Problem | null {
  const { view } = context.model;
  const [first, ...others] = findingsInWorkOrder(view).filter(({ severity }) => severity !== 'info');
  const [mostSevere] = collectFindings(view);
  if (first === undefined || mostSevere === undefined) return null;

  const draw = (options: { isSpaced: boolean }) =>
    findingLines(context, first, textWidth(width), target, options);
  const spaced = draw({ isSpaced: true });
  const details = spaced.length <= room ? spaced : draw({ isSpaced: false });
  const lines = [...firstLines(details, room, 'f')];

  const roomForOthers = Math.max(0, Math.min(3, room - details.length - 1));
  const otherTitles = others.slice(0, roomForOthers).map(({ severity, peers, title }) => {
    const shown = shownSeverity(view, severity, peers);
    return [span(`${severityGlyph[shown]} `, shown), span(title)];
  });
  if (otherTitles.length > 0) lines.push(line('Also:', 'dim'), ...otherTitles);

  const fix = findFixKey(context, first);
  const isFixVisible = fix !== null && details.length <= room;
  // A fix without a target works whichever peer is selected.
  const offersFix = isFixVisible && (fix.target ?? target) === target;
  return {
    pane: {
      title: others.length === 0 ? '1 finding' : `1 of ${others.length + 1} findings (f)`,
      frame: 'heavy',
      tone: shownSeverity(view, mostSevere.severity, mostSevere.peers),
      width,
      lines,
    },
    key: offersFix ? fix.key : null,
  };
}
