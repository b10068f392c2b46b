import { groupsBy } from '../../base/majority.ts';
import { plural } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { type ConfigRow, configRows } from '../../cluster/describe/config-rows.ts';
import { formatHostRange } from '../../cluster/describe/names.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Drawing } from '../drawing.ts';
import { separated } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { fitText, type Line, span, wrapWithLabel } from '../text/spans.ts';
import { drawPage } from './page.ts';

/** The width of the names of the settings, with the gap behind them. */
const labelWidth = 17;

/** Whether peers differ in a setting that must be the same on all of them. */
const isFaulty = ({ differences, mayDiffer }: ConfigRow): boolean => differences.length > 0 && !mayDiffer;

const isUnknown = ({ value, differences }: ConfigRow): boolean => value === null && differences.length === 0;

function rowSign(row: ConfigRow) {
  if (isFaulty(row)) return span(' ▲ ', 'warning');
  if (isUnknown(row)) return span(' ? ', 'info');
  return span(' ✔ ', 'good');
}

/** Draws a setting: its usual value, and below it each other value with the peers that have it. */
function rowLines(view: ClusterView, row: ConfigRow, columns: number): readonly Line[] {
  const { label, value, differences } = row;
  const deviatingTexts = differences.map(({ peers, text }) => `${formatHostRange(view, peers)}: ${text}`);
  const usualText = isUnknown(row) ? 'not known' : value;
  const texts = usualText === null ? deviatingTexts : [usualText, ...deviatingTexts];
  const room = Math.max(labelWidth + 10, columns - 4);
  const lines = texts.flatMap((text, index) => {
    const heading = span(fitText(index === 0 ? label : '', labelWidth), 'dim');
    const tone = isFaulty(row) && deviatingTexts.includes(text) ? 'strong' : 'plain';
    return wrapWithLabel(heading, text, room, tone);
  });
  return lines.map((parts, index) => [index === 0 ? rowSign(row) : span('   '), ...parts]);
}

/** Draws which settings are unknown on which peers. Peers that lack the same settings share a sentence. */
function unknownLines(view: ClusterView, rows: readonly ConfigRow[], columns: number): readonly Line[] {
  const comparedRows = rows.filter(({ unknown }) => unknown.length < view.peers.length);
  const missingOn = (id: HostAddress) => comparedRows.filter(({ unknown }) => unknown.includes(id));
  const peersWithUnknowns = view.peers.map(({ id }) => id).filter((id) => missingOn(id).length > 0);
  const missingLabels = (id: HostAddress) =>
    missingOn(id)
      .map(({ label }) => label)
      .join(', ');
  return groupsBy(peersWithUnknowns, missingLabels).flatMap((peerGroup) => {
    const text =
      missingOn(peerGroup[0]).length === comparedRows.length
        ? `Nothing is known of ${formatHostRange(view, peerGroup)}.`
        : `Not known of ${formatHostRange(view, peerGroup)}: ${missingLabels(peerGroup[0])}.`;
    return wrapWithLabel(span(' ? ', 'info'), text, columns - 1);
  });
}

/**
 * Draws the screen with the settings of the cluster: each value once, and the peers that differ. Differences
 * come first.
 */
export function configScreen(context: ScreenContext): Drawing {
  const { model, columns } = context;
  const { view } = model;
  const rows = configRows(view);
  const faultyRows = rows.filter(isFaulty);
  const differingPeers = new Set(
    faultyRows.flatMap(({ differences }) => differences.flatMap(({ peers }) => peers)),
  );
  const isFullyCompared = rows.every(({ unknown, mayDiffer }) => mayDiffer || unknown.length === 0);
  const noDifferenceText = isFullyCompared ? 'the same on all peers' : 'no difference found';
  const lines = separated(
    faultyRows.flatMap((row) => rowLines(view, row, columns)),
    unknownLines(view, rows, columns),
    rows.filter((row) => !isFaulty(row)).flatMap((row) => rowLines(view, row, columns)),
  );
  const summary =
    differingPeers.size === 0
      ? noDifferenceText
      : plural(differingPeers.size, 'peer differs', 'peers differ');
  return drawPage(context, {
    title: `CONFIG: ${summary}`,
    lines,
    name: 'the config',
  });
}
