import { memoize } from '../../base/memoize.ts';
import { formatDuration } from '../../base/text/formatting.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { currentContainerCount, formatKnownCount } from '../../cluster/containers/listing.ts';
import { describeRow, type PeerRow } from '../../cluster/describe/peer-status.ts';
import { describeDatapath } from '../../cluster/describe/transport.ts';
import { weaveUptime } from '../../cluster/describe/uptime.ts';
import { currentReport } from '../../host/host-state.ts';
import { severityGlyph, shareBar } from '../text/glyphs.ts';
import type { Tone } from '../text/palette.ts';
import { fitText, type Line, lineWidth, type Span, span } from '../text/spans.ts';
import { type Column, columnWidth, layOutTable } from '../text/table.ts';

/** The values in a peer's row. `relativeShare` is its share of the addresses divided by the largest share. */
type Row = PeerRow & {
  readonly relativeShare: number;
  readonly isFullyLinked: boolean;
  readonly datapath: string;
  readonly version: string;
  readonly uptime: string;
  readonly containers: string;
};

function formatUptime(uptime: number | null): string {
  if (uptime === null) return '-';
  return uptime < 60_000 ? '<1 min' : formatDuration(uptime);
}

const allRows = (view: ClusterView, wall: number): ReadonlyMap<PeerView, Row> => {
  const largestShare = Math.max(0, ...view.peers.map(({ ipam }) => ipam.share ?? 0));
  return new Map(
    view.peers.map((peer) => {
      const report = currentReport(peer.host);
      const row: Row = {
        ...describeRow(view, peer),
        relativeShare: largestShare === 0 ? 0 : (peer.ipam.share ?? 0) / largestShare,
        isFullyLinked: peer.links.established >= peer.links.expected,
        datapath: report ? describeDatapath(report) : '-',
        version: peer.version ?? '?',
        uptime: formatUptime(weaveUptime(peer, wall)),
        containers: formatKnownCount(currentContainerCount(peer.host)),
      };
      return [peer, row];
    }),
  );
};

const dimIfPlaceholder = (text: string): Span => span(text, text === '?' || text === '-' ? 'dim' : 'plain');

const barWidth = 10;

/**
 * The columns of the table. If they don't all fit, the highest `rank` is dropped first. A column without a title
 * belongs to the one before it.
 */
const peerColumns: readonly (Column<Row> & { readonly rank: number })[] = [
  { rank: 0, title: 'PEER', cell: ({ name }) => span(name, 'strong'), maxWidth: 20 },
  {
    rank: 0,
    title: 'STATE',
    cell: ({ state }) => span(`${severityGlyph[state.tone]} ${state.text}`, state.tone),
  },
  { rank: 1, title: 'ADDRESS', cell: ({ address }) => address, maxWidth: 24 },
  {
    rank: 2,
    title: 'LINKS',
    cell: ({ links, isFullyLinked }) => span(links, isFullyLinked ? 'plain' : 'strong'),
  },
  { rank: 8, title: 'PATH', cell: ({ datapath }) => dimIfPlaceholder(datapath) },
  { rank: 4, title: 'WEAVE', cell: ({ version }) => dimIfPlaceholder(version), maxWidth: 12 },
  { rank: 6, title: 'UP', cell: ({ uptime }) => dimIfPlaceholder(uptime), align: 'right' },
  { rank: 3, title: 'CONTAINERS', cell: ({ containers }) => dimIfPlaceholder(containers), align: 'right' },
  { rank: 5, title: 'IP SHARE', cell: ({ share }) => dimIfPlaceholder(share), align: 'right' },
  {
    rank: 9,
    cell: ({ relativeShare }) => ({ text: shareBar(relativeShare, barWidth), tone: 'info', isBar: true }),
    width: barWidth,
  },
  {
    rank: 7,
    title: 'CONFIG',
    cell: ({ files: { text, tone } }) => (tone === 'warning' ? span(`▲ ${text}`, tone) : span(text, 'dim')),
    maxWidth: 28,
  },
];

const cursorColumn: Column<Row> = {
  cell: (_, isSelected) => (isSelected ? '▸' : ' '),
  width: 1,
  padding: [0, 1],
};

/** The narrowest and the widest gap between two columns. */
const minGap = 2;
const maxGap = 8;
/** The width of `cursorColumn` with its padding. */
const cursorWidth = 2;

function tableWidth(columns: readonly { readonly width: number }[], gap: number): number {
  const cells = columns.reduce((sum, { width }) => sum + width, 0);
  return cursorWidth + cells + gap * (columns.length - 1);
}

/** Returns the columns that fit into `room`, spread over it. */
function fittingColumns(rows: readonly Row[], room: number): readonly Column<Row>[] {
  let kept = peerColumns.map((column) => ({
    ...column,
    width: Math.max(column.title?.length ?? 0, columnWidth(column, rows)),
  }));
  const highestRank = Math.max(...kept.map(({ rank }) => rank));
  for (let rank = highestRank; rank > 0 && tableWidth(kept, minGap) > room; rank -= 1) {
    kept = kept.filter((column) => column.rank < rank);
  }

  const freeWidth = room - tableWidth(kept, 0);
  const gap = Math.max(minGap, Math.min(maxGap, Math.floor(freeWidth / (kept.length - 1))));
  return kept.map((column, index) => {
    const gapBefore = column.title ? gap : 1;
    return {
      ...column,
      title: column.title && fitText(column.title, column.width, column.align),
      padding: [index === 0 ? 0 : gapBefore, 0],
    };
  });
}

/** The tones that a cell keeps in the highlighted row, so that a fault still shows there. */
const selectedTones: Partial<Readonly<Record<Tone, Tone>>> = {
  critical: 'badge-red',
  warning: 'badge-yellow',
};

/** Highlights a row across the whole table. A fault's colour covers only its words, not the cell's padding. */
const highlightRow = (row: Line, room: number): Line => [
  ...row.flatMap(({ text, tone, isBar }) => {
    const [, leadingSpaces = '', words = '', trailingSpaces = ''] = /^( *)(.*?)( *)$/.exec(text) ?? [];
    return [
      span(leadingSpaces, 'selected'),
      { text: words, tone: selectedTones[tone] ?? 'selected', isBar },
      span(trailingSpaces, 'selected'),
    ];
  }),
  span(' '.repeat(Math.max(0, room - lineWidth(row))), 'selected'),
];

/** Lays out the table of peers in `room` columns. `wall` is the time to which uptimes are counted. */
export const layOutPeers = memoize((view: ClusterView, wall: number, room: number) => {
  const rows = allRows(view, wall);
  const all = [...rows.values()];
  const { header, drawRow } = layOutTable([cursorColumn, ...fittingColumns(all, room)], all);
  const plainRow = memoize((row: Row) => drawRow(row));
  return {
    header,
    drawRow: (peer: PeerView, isSelected: boolean): Line => {
      const row = rows.get(peer);
      if (row === undefined) return [];
      return isSelected ? highlightRow(drawRow(row, isSelected), room) : plainRow(row);
    },
  };
});
