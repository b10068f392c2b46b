import { shownSeverity } from '../../cluster/describe/shown-severity.ts';
import { collectFindings, findingsInWorkOrder } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { findFixKey } from '../keys/index.ts';
import { firstLines, type PaneContent, textWidth } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { findingLines } from '../screens/findings.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { line, span } from '../text/spans.ts';

const FINDINGS_SCREEN_KEY = 'f';

/** The dashboard's pane about the most urgent finding, and the key that starts its fix, if the pane offers one. */
export type Problem = { readonly pane: PaneContent; readonly key: string | null };

/**
 * Builds the pane that explains the most urgent finding, followed by the titles of up to three more. Its text has at
 * most `room` lines. `target` is the selected peer. Returns null if no finding is more severe than `info`.
 */
export function findProblem(
  context: ScreenContext,
  width: number,
  room: number,
  target: HostAddress | null,
): Problem | null {
  const { view } = context.model;
  // Causes come before their effects, so `first` need not be the most severe finding, which gives the pane its color.
  const [first, ...others] = findingsInWorkOrder(view).filter(({ severity }) => severity !== 'info');
  const [mostSevere] = collectFindings(view);
  if (first === undefined || mostSevere === undefined) return null;

  const draw = (options: { isSpaced: boolean }) =>
    findingLines(context, first, textWidth(width), target, options);
  const spaced = draw({ isSpaced: true });
  const details = spaced.length <= room ? spaced : draw({ isSpaced: false });
  const lines = [...firstLines(details, room, FINDINGS_SCREEN_KEY)];

  const roomForOthers = Math.max(0, Math.min(3, room - details.length - 1));
  const otherTitles = others.slice(0, roomForOthers).map(({ severity, peers, title }) => {
    const shown = shownSeverity(view, severity, peers);
    return [span(`${severityGlyph[shown]} `, shown), span(title)];
  });
  if (otherTitles.length > 0) lines.push(line('Also:', 'dim'), ...otherTitles);

  const fix = findFixKey(context, first);
  const isFixVisible = fix !== null && details.length <= room;
  // A key acts on the selected peer, so the key of a fix for another peer is not offered.
  const fixTarget = fix?.target ?? target;
  const offersFix = isFixVisible && fixTarget === target;
  return {
    pane: {
      title:
        others.length === 0 ? '1 finding' : `1 of ${others.length + 1} findings (${FINDINGS_SCREEN_KEY})`,
      frame: 'heavy',
      tone: shownSeverity(view, mostSevere.severity, mostSevere.peers),
      width,
      lines,
    },
    key: offersFix ? fix.key : null,
  };
}
