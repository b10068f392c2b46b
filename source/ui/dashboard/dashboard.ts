import { describeWork } from '../../cluster/describe/maintenance.ts';
import { viewNames } from '../../cluster/describe/names.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { describeChangeInLock, lockLine } from '../../session/change/lock-view.ts';
import type { DashboardBody } from '../body.ts';
import { bodyHeight, clipboardText, createDrawing, type Drawing } from '../drawing.ts';
import { keyHints } from '../key-hints.ts';
import { frameHeight, type PaneContent, paneHeight, usableWidth, wideColumns } from '../pane-content.ts';
import { isChangeOpen, isReleasingOwnLock, type ScreenContext } from '../screen-context.ts';
import { searchPane } from '../screens/containers.ts';
import { type Line, lineWidth, span, withRight } from '../text/spans.ts';
import { clusterPane } from './cluster-pane.ts';
import { containersPane, factsPane, peerPane, timelinePane } from './detail-panes.ts';
import { linksOrTraffic, linksPane, trafficPane } from './network-panes.ts';
import { listPeers, type PeerList, smallClusterSize } from './peer-list.ts';
import { fullTableHeight, peerTable } from './peer-table.ts';
import { findProblem } from './problem-pane.ts';

// The layout of the dashboard. Widths are in terminal columns, heights and `room` in lines.
//
//     banner:  who holds the lock
//     top:     a question, a finding or the summary | links | traffic     side: for a large cluster
//     peers:   the table                                                        in a very wide terminal
//     bottom:  search results, or the selected peer | the timeline

/** From this terminal width on, a row has three panes, and a large cluster gets panes beside its table. */
const veryWideColumns = 170;
/** The width of the panes of links and traffic, which is that of their legend. */
const networkWidth = 45;
const minNetworkWidth = networkWidth - 3;
/** The width, in terminal columns, of the panes that stand to the right of the table of peers in a large cluster. */
const sideWidth = 64;
/** The fewest lines of a pane that is worth its frame. */
const minPaneHeight = frameHeight + 1;
/** The lines that a finding leaves to the table, unless the table needs fewer. */
const minTableHeight = 9;
/** The lines that the dashboard needs to show both a finding and the result of a search. */
const roomForFindingAndSearch = 30;
/** The lines that the result of a search leaves to the table. */
const minTableHeightInSearch = 4;
/** With at least this many free lines, even a long table leaves a quarter of them to the bottom row. */
const roomForTableAndDetails = 22;

/** The input of the dashboard's layout. `width` and `height` are those of the column with the peers. */
type Layout = {
  readonly context: ScreenContext;
  readonly list: PeerList;
  readonly width: number;
  readonly height: number;
  /** Whether a column of panes stands to the right of the peers. */
  readonly hasSidePanes: boolean;
};

const rowHeight = (panes: readonly PaneContent[]): number => Math.max(0, ...panes.map(paneHeight));

/** Draws the line that says who holds the lock or left a change unfinished; null if nobody else does. */
function lockBanner(context: ScreenContext): Line | null {
  const { lock, change, model } = context;
  const { view: lockView } = lock;
  if (isChangeOpen(change) || isReleasingOwnLock(context) || lockView === null) return null;
  const { maintenance } = model.view;
  if (maintenance && lockView.kind === 'held')
    return [span('· ', 'info'), span(describeWork(maintenance), 'strong')];
  const key = lockView.kind === 'left-behind' && context.can.change ? 'u resume' : '';
  const names = viewNames(model.view);
  if (describeChangeInLock(lockView, names.host) === null) return null;
  const banner = (nameHost: typeof names.host) =>
    withRight(
      [span('▲ ', 'warning'), span(lockLine(lockView, { ...names, host: nameHost }), 'strong')],
      key,
      'key',
    );
  const named = banner(names.host);
  if (lineWidth(named) < usableWidth(context.columns)) return named;
  // A long host name is dropped, so that the step stays visible.
  const nameless = banner(() => 'a host');
  return lineWidth(nameless) < lineWidth(named) ? nameless : named;
}

/** Returns how many panes of links and traffic stand beside the first pane. */
const networkPaneCount = ({ context: { columns, model }, hasSidePanes }: Layout): number => {
  if (columns < wideColumns || hasSidePanes || model.view.peers.length < 2) return 0;
  return columns < veryWideColumns ? 1 : 2;
};

/**
 * Returns the row above the peers: `first` and, where the terminal is wide, links and traffic in at most
 * `room` lines of text.
 */
function topRow(layout: Layout, first: PaneContent, room: number): readonly PaneContent[] {
  const { context, width } = layout;
  const freeWidth = width - first.width;
  const count = Math.min(networkPaneCount(layout), Math.floor(freeWidth / minNetworkWidth));
  if (count <= 0) return [first];
  if (count === 1) return [first, linksOrTraffic(context, freeWidth, room)];
  const half = Math.floor(freeWidth / 2);
  return [first, linksPane(context, half, room), trafficPane(context, half, room)];
}

/** Returns the row below the peers in `height` lines: what a search found, or the selected peer and the timeline. */
function bottomRow({ context, list, width, hasSidePanes }: Layout, height: number): readonly PaneContent[] {
  const room = height - frameHeight;
  const peer = list.peers[list.cursor];
  if (room < 1) return [];
  if (list.search !== null) return [searchPane(context.model.view, list.search, width, room)];
  if (hasSidePanes || peer === undefined || context.columns < wideColumns)
    return [timelinePane(context, width, room)];
  if (context.columns < veryWideColumns) {
    const leftWidth = Math.floor(width * 0.42);
    return [peerPane(context, peer, leftWidth, room), timelinePane(context, width - leftWidth, room)];
  }
  const leftWidth = Math.floor(width * 0.29);
  return [
    factsPane(context, peer, leftWidth, room),
    containersPane(context, peer, leftWidth, room),
    timelinePane(context, width - 2 * leftWidth, room),
  ];
}

/**
 * Returns the column beside the peers of a large cluster: the cluster, its links, and the selected peer in
 * what is left.
 */
function sideColumn({ context, list, height }: Layout): readonly PaneContent[] {
  const peer = list.peers[list.cursor];
  const cluster = clusterPane(context, sideWidth);
  const fixed = [cluster, linksOrTraffic(context, sideWidth, Math.max(1, Math.floor(height / 8)))];
  const freeLines = height - fixed.reduce((sum, pane) => sum + paneHeight(pane), 0);
  if (freeLines < 0) return [{ ...cluster, lines: cluster.lines.slice(0, height - frameHeight) }];
  if (peer && freeLines >= minPaneHeight)
    return [...fixed, peerPane(context, peer, sideWidth, freeLines - frameHeight)];
  return fixed;
}

/** Returns how many of the free lines are reserved for the bottom row, even if the table could use them. */
function reservedBelow({ context, list }: Layout, freeLines: number): number {
  if (list.search !== null) return Math.min(freeLines - minTableHeightInSearch, Math.ceil(freeLines / 2));
  if (context.columns < wideColumns || freeLines < roomForTableAndDetails) return 0;
  return Math.floor(freeLines / 4) + 1;
}

/**
 * Chooses the panes above the peers: the question, or else the first finding, or else the cluster's summary if it fits.
 * `offeredKey` is the key that the finding's pane shows, which the key bar needn't repeat.
 */
function chooseTopRow(
  layout: Layout,
  question: PaneContent | null,
  neededByTable: number,
): { readonly panes: readonly PaneContent[]; readonly offeredKey?: string | null } {
  if (question !== null) return { panes: topRow(layout, question, question.lines.length) };

  const { context, list, width, height, hasSidePanes } = layout;
  const room = height - Math.min(neededByTable, minTableHeight) - frameHeight;
  const firstWidth = width - networkPaneCount(layout) * networkWidth;
  // Search results take priority over the finding, which the header still names.
  const hasRoom = room >= 2 && (list.search === null || height >= roomForFindingAndSearch);
  const selectedId = list.peers[list.cursor]?.id ?? null;
  const finding = hasRoom ? findProblem(context, firstWidth, room, selectedId) : null;
  if (finding !== null) return { panes: topRow(layout, finding.pane, room), offeredKey: finding.key };

  if (hasSidePanes || list.search !== null) return { panes: [] };
  const summary = topRow(layout, clusterPane(context, firstWidth), room);
  const fits = rowHeight(summary) + neededByTable + minPaneHeight <= height;
  return { panes: fits ? summary : [] };
}

/**
 * Draws the home screen. The finding and the peers get their room first, and the other panes what is left. `question`
 * takes the place of the finding.
 */
export function dashboardScreen(context: ScreenContext, question: PaneContent | null = null): Drawing {
  const { model, columns } = context;
  const list = listPeers(context);
  const selected = list.peers[list.cursor];
  const selectedId = selected?.id ?? null;
  const banner = bodyHeight(context) > minTableHeight && question === null ? lockBanner(context) : null;
  const height = bodyHeight(context) - (banner === null ? 0 : 1);
  const hasSidePanes =
    columns >= veryWideColumns && model.view.peers.length > smallClusterSize && height > minTableHeight;
  const width = usableWidth(columns) - (hasSidePanes ? sideWidth : 0);
  const layout: Layout = { context, list, height, width, hasSidePanes };

  const neededByTable = fullTableHeight(context, list, width);
  const { panes: top, offeredKey } = chooseTopRow(layout, question, neededByTable);
  const freeLines = height - rowHeight(top);
  const tableHeight = Math.min(neededByTable, freeLines - Math.max(0, reservedBelow(layout, freeLines)));
  const peers = peerTable(context, list, width, tableHeight);
  const body: DashboardBody = {
    kind: 'dashboard',
    banner,
    top,
    peers,
    bottom: bottomRow(layout, freeLines - tableHeight),
    side: hasSidePanes ? sideColumn(layout) : [],
  };

  const keys = keyHints(context, selectedId).filter(({ key }) => key !== offeredKey);
  // The copy key takes the selected row, without its cursor.
  const selectedRow = peers.rows.find(({ id }) => id === selectedId)?.line ?? [];
  const text = () => clipboardText([selectedRow]).slice('▸ '.length);
  return createDrawing(body, keys, {
    page: Math.max(1, peers.rows.length),
    ids: list.peers.map(({ id }) => id),
    cursor: selectedId,
    subject: selectedId === null ? null : { name: displayName(model.view, selectedId), text },
  });
}
