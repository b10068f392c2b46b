import { memoize } from '../../base/memoize.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { currentContainerCount, formatKnownCount } from '../../cluster/containers.ts';
import { describeRow, type PeerRow } from '../../cluster/describe/peer-status.ts';
import { wideColumns } from '../canvas/box.ts';
import { severityGlyph, shareBar } from '../canvas/glyphs.ts';
import { type Line, span } from '../canvas/spans.ts';
import { type Column, layOutTable } from '../canvas/table.ts';
import type { ScreenContext } from '../screen-context.ts';

/** The texts of a peer, its share of the addresses from 0 to 1, and the number of its containers. */
type Row = PeerRow & { readonly fraction: number; readonly containers: number | null };

const toRow = (view: ClusterView, peer: PeerView): Row => ({
  ...describeRow(view, peer),
  fraction: peer.ipam.share ?? 0,
  containers: currentContainerCount(peer.host),
});

const allRows = memoize((view: ClusterView) => view.peers.map((peer) => toRow(view, peer)));

/** Returns the first columns of both layouts: cursor, state, name and address. */
const identityColumns = (maxName: number, maxAddress: number): readonly Column<Row>[] => [
  {
    title: 'PEER',
    cell: (_, isSelected) => span(isSelected ? '▸' : ' ', 'strong'),
    width: 1,
    padding: [1, 1],
  },
  { cell: ({ state }) => span(`${severityGlyph[state.tone]} ${state.text}`, state.tone), minWidth: 2 },
  {
    cell: ({ name }, isSelected) => span(name, isSelected ? 'strong' : 'plain'),
    minWidth: 2,
    maxWidth: maxName,
    padding: [2, 2],
  },
  { title: 'address', cell: ({ address }) => address, minWidth: 7, maxWidth: maxAddress, padding: [0, 3] },
];

const wideLayout: readonly Column<Row>[] = [
  ...identityColumns(20, 24),
  { title: 'links', cell: ({ links }) => links, width: 11 },
  { title: 'addresses', cell: ({ fraction }) => shareBar(fraction, 10), width: 10 },
  { cell: ({ share }) => share, width: 4, align: 'right', padding: [1, 3] },
  { title: 'config', cell: ({ files }) => span(files.text, files.tone), minWidth: 6, padding: [0, 2] },
  { title: 'containers', cell: ({ containers }) => formatKnownCount(containers) },
];

/** Returns the columns for a narrow terminal. It shows no header, so the cells name themselves. */
const narrowLayout = (peerCount: number): readonly Column<Row>[] => [
  ...identityColumns(12, 15),
  {
    cell: ({ links }) => `links ${links}`,
    width: `links ${peerCount} of ${peerCount}`.length,
    padding: [0, 3],
  },
  { cell: ({ share }) => `addresses ${share}`, padding: [0, 3] },
  // The number comes first, because a long row is cut at its end.
  { cell: ({ containers }) => `${formatKnownCount(containers)} container${containers === 1 ? '' : 's'}` },
];

/** Lays out the table of peers on the grid. `header` has no lines in a narrow terminal. */
export function peerTable({ model: { view }, columns }: ScreenContext): {
  readonly header: readonly Line[];
  readonly drawRow: (peer: PeerView, isSelected: boolean) => Line;
} {
  const isWide = columns >= wideColumns;
  const { header, drawRow } = layOutTable(
    isWide ? wideLayout : narrowLayout(view.peers.length),
    allRows(view),
  );
  return {
    header: isWide ? [header] : [],
    drawRow: (peer, isSelected) => drawRow(toRow(view, peer), isSelected),
  };
}
