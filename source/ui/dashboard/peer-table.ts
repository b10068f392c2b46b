import { plural } from '../../base/text/formatting.ts';
import { width } from '../../base/text/width.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { formatHosts } from '../../cluster/describe/names.ts';
import { describePeer, describeQuorum, hostDisplayName } from '../../cluster/describe/peer-status.ts';
import { describeJoining } from '../../cluster/members/joining.ts';
import { outsidersIn } from '../../cluster/members/queries.ts';
import type { PeerTableContent } from '../body.ts';
import { firstLines, frameHeight, minFramedHeight, textWidth, thinPane } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { uncheckedLines } from '../screens/findings.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { type Line, line, paragraph, withRight } from '../text/spans.ts';
import { windowTop } from '../ui-state.ts';
import { layOutPeers } from './peer-columns.ts';
import { type PeerList, troubleFirst } from './peer-list.ts';

const headerHeight = 1;
/** The columns of the footer that are kept free around the spare hosts and the scroll position. */
const footerPadding = 6;

/** Returns the title of the table, which counts the peers in each state: `peers: 1 down, 4 ready`. */
function tableTitle({ model: { view }, state: { filter } }: ScreenContext): string {
  const states = Map.groupBy(troubleFirst(view), (peer) => describePeer(peer, view).text);
  const counts = [...states].map(([state, peers]) => `${peers.length} ${state}`).join(', ');
  let title = 'peers';
  if (counts !== '') title += `: ${counts}`;
  if (filter !== '') title += `; filtered by "${filter}"`;
  return title;
}

/** Returns the text that lists the hosts that could be added. */
function describeSpares(view: ClusterView, room: number): string {
  const ids = outsidersIn(view, 'spare').map(({ peer }) => peer.address);
  if (ids.length === 0) return '';
  const nameAndAddress = (id: string) => {
    const name = hostDisplayName(view, id);
    const addressShowsName = id === name || id.startsWith(`${name}.`);
    return addressShowsName ? id : `${name} (${id})`;
  };
  const long = `spare hosts: ${ids.map(nameAndAddress).join(', ')}`;
  if (width(long) <= room) return long;
  const short = `spare hosts: ${formatHosts(view, ids)}`;
  if (width(short) <= room) return short;
  return plural(ids.length, 'spare host');
}

function describeEmptyList(filter: string, search: PeerList['search']): string {
  if (filter === '') return 'No peers are configured.';
  const container = search?.unknown.length ? 'known container' : 'container';
  return `No peer matches "${filter}". No ${container} does either.`;
}

const MAX_REMARK_LINES = 3;

/** Draws what stands in for rows: that there are none, or a host that is being added. */
function noteLines(context: ScreenContext, { peers, search }: PeerList, room: number): readonly Line[] {
  const { filter } = context.state;
  const joining = describeJoining(context.model.view);
  const lines: Line[] = [];
  if (peers.length === 0) lines.push(...paragraph(describeEmptyList(filter, search), room));
  if (joining !== null) lines.push(line(`  ${severityGlyph.info} ${joining}`, 'info'));
  return lines;
}

/** Draws what a lost quorum means, and what is not checked, in at most `height` lines. */
function remarkLines(
  context: ScreenContext,
  { search }: PeerList,
  room: number,
  height = Number.POSITIVE_INFINITY,
): readonly Line[] {
  if (search !== null) return [];
  const { meaning } = describeQuorum(context.model.view);
  const meaningLines = meaning ? paragraph(meaning, room) : [];
  const quorum = meaningLines.length <= height ? meaningLines : [];
  const rest = Math.min(MAX_REMARK_LINES, height - quorum.length);
  return rest > 0 ? [...quorum, ...firstLines(uncheckedLines(context, room), rest, 'f')] : quorum;
}

/** Returns the lines that the table needs to show all its peers. */
export const fullTableHeight = (context: ScreenContext, list: PeerList, paneWidth: number): number =>
  frameHeight +
  headerHeight +
  list.peers.length +
  noteLines(context, list, textWidth(paneWidth)).length +
  remarkLines(context, list, textWidth(paneWidth)).length;

/** Returns the table of peers in at most `height` lines, scrolled so that the cursor is in it. */
export function peerTable(
  context: ScreenContext,
  list: PeerList,
  paneWidth: number,
  height: number,
): PeerTableContent {
  const { view } = context.model;
  const { peers, cursor } = list;
  const innerWidth = textWidth(paneWidth);
  const isFramed = height >= minFramedHeight - 1;
  const linesBelowHeader = Math.max(1, height - headerHeight - (isFramed ? frameHeight : 0));
  const minPeerRows = Math.min(3, peers.length);
  const standIns = noteLines(context, list, innerWidth).slice(0, Math.max(0, linesBelowHeader - minPeerRows));
  // Remarks get only the lines that the peers leave.
  const spareLines = linesBelowHeader - standIns.length - peers.length;
  const notes = [...standIns, ...remarkLines(context, list, innerWidth, spareLines)];
  const pageRows = Math.max(1, linesBelowHeader - notes.length);
  const top = windowTop(context.state.top, cursor, pageRows, peers.length);
  const shown = peers.slice(top, top + pageRows);
  // The time is rounded to seconds, so that quick key presses reuse the memoized layout.
  const { header, drawRow } = layOutPeers(view, context.wall - (context.wall % 1000), innerWidth);
  const scrollPosition =
    shown.length < peers.length ? `${top + 1}-${top + shown.length} of ${peers.length}` : '';
  const spares = describeSpares(view, innerWidth - scrollPosition.length - footerPadding);
  return {
    pane: {
      ...thinPane(tableTitle(context), paneWidth, notes),
      ...(!isFramed && { frame: 'none' }),
      footer: withRight(spares === '' ? [] : line(` ${spares} `, 'dim'), scrollPosition),
    },
    header,
    rows: shown.map((peer, index) => ({ id: peer.id, line: drawRow(peer, top + index === cursor) })),
  };
}
