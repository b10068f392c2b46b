import { memoize } from '../../base/memoize.ts';
import { plural } from '../../base/text/formatting.ts';
import { formatIsoMinute } from '../../change/describe/record.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { addedHosts } from '../../cluster/cluster-view.ts';
import { type ContainerSearch, findContainers } from '../../cluster/containers.ts';
import { describePeer, displayName, hostDisplayName } from '../../cluster/describe/peer-status.ts';
import { describeJoining } from '../../cluster/members/joining.ts';
import { collectFindings } from '../../findings/index.ts';
import { hasKnownOwner, lockLine } from '../../session/change/lock-view.ts';
import { boxWidth, drawBox, sideBySide, wideColumns } from '../canvas/box.ts';
import { severityGlyph } from '../canvas/glyphs.ts';
import { blank, type Line, line, span } from '../canvas/spans.ts';
import { bodyHeight, clipboardText, type Drawing, fullScreen } from '../drawing.ts';
import { keyBar } from '../key-bar.ts';
import { changeRecords, type ScreenContext } from '../screen-context.ts';
import { cursorIndex, windowTop } from '../ui-state.ts';
import { searchLines } from './containers.ts';
import { eventLine } from './events.ts';
import { findingBox, uncheckedLines } from './findings.ts';
import { linkLegend, linkTable } from './links.ts';
import { peerTable } from './peer-table.ts';

/** The most peers for which the grid shows the table of links beside it, and keeps their order. */
const smallClusterSize = 12;
/** The lines that the grid needs to show both a finding and the result of a search. */
const roomForBoxAndSearch = 30;

/** Returns the peers whose address, name, state or drift has all words of the filter. */
function matchingPeers({ model: { view }, state: { filter } }: ScreenContext): readonly PeerView[] {
  const words = filter.toLowerCase().split(' ');
  return view.peers.filter((peer) => {
    if (filter === '') return true;
    const text = [peer.id, peer.nickname, peer.name, describePeer(peer, view).text, ...peer.drift].join(' ');
    return words.every((word) => text.toLowerCase().includes(word));
  });
}

/** Returns the peers on which a search has found containers. */
const hostsOfMatches = memoize((search: ContainerSearch) => new Set(search.matches.map(({ host }) => host)));

/** Returns the peers that match the filter, or else the hosts of the containers that do. In a long list, peers with a finding come first. */
function shownPeers(
  view: ClusterView,
  matching: readonly PeerView[],
  search: ContainerSearch,
): readonly PeerView[] {
  const peers =
    matching.length > 0 ? matching : view.peers.filter(({ id }) => hostsOfMatches(search).has(id));
  if (peers.length <= smallClusterSize) return peers;
  const found = new Set(collectFindings(view).flatMap((finding) => finding.peers));
  return [...peers.filter(({ id }) => found.has(id)), ...peers.filter(({ id }) => !found.has(id))];
}

/** Draws the links for the right column: their table, or a summary for a large cluster. */
function linksBeside({ model, columns }: ScreenContext): readonly Line[] {
  const { peers, quorum } = model.view;
  if (columns < wideColumns || peers.length < 2) return [];
  if (peers.length <= smallClusterSize)
    return [...linkTable(model, columns - 97, 0, 'LINKS'), blank, linkLegend];
  const groups = quorum.mesh.cliques.length;
  const text = groups === 1 && quorum.mesh.connected === peers.length ? 'all linked' : `${groups} groups (m)`;
  return [line('LINKS', 'strong'), line(text)];
}

/** Draws the line under the peers for a host that is being added. */
function joiningLines({ model: { view } }: ScreenContext): readonly Line[] {
  const text = describeJoining(view);
  return text === null ? [] : [line(`   ${severityGlyph.info} ${text}`, 'info')];
}

/** Draws the hosts that could be added. A peer that was removed as dead is left out, since it must be reset first. */
function spareHosts({ model: { view }, columns }: ScreenContext): readonly Line[] {
  const spares = view.outside
    .map(({ peer }) => peer.address)
    .filter(
      (id) => !addedHosts(view.change).includes(id) && !view.removed.some(({ address }) => address === id),
    )
    .map((id) => [...new Set([hostDisplayName(view, id), id])].join(' '));
  if (spares.length === 0) return [];
  if (columns < wideColumns) return [line(` spare hosts   ${spares.join('   ')}`)];
  const more = spares.length > 4 ? [line(`and ${spares.length - 4} more`)] : [];
  return [line('SPARE HOSTS', 'strong'), ...spares.slice(0, 4).map((text) => line(text)), ...more];
}

function recentEvents({ model: { events }, columns }: ScreenContext, room: number): readonly Line[] {
  if (columns < wideColumns)
    return room < 3 || events.length === 0
      ? []
      : [line(' recent'), ...events.slice(0, room - 1).map(eventLine)];
  const lines = events.slice(0, Math.max(0, room - 1)).map(eventLine);
  const none = line('   nothing unexpected since you opened this');
  return [line(' RECENT', 'strong'), ...(lines.length > 0 ? lines : [none])];
}

/** Draws the line that says who holds the lock or left a change unfinished; otherwise the last change from here. */
function changeLine(context: ScreenContext): Line {
  const { view } = context.lock;
  if (context.change?.run.ended === null) return blank;
  if (hasKnownOwner(view))
    return line(` ▲ ${lockLine(view, (id) => hostDisplayName(context.model.view, id))}`, 'warning');
  const last = changeRecords(context)
    .toSorted((a, b) => a.endedAt.localeCompare(b.endedAt))
    .at(-1);
  return last === undefined
    ? blank
    : line(
        ` last change   ${last.title}: ${last.result}, ${formatIsoMinute(last.endedAt)} UTC, ${last.people.at(-1)}`,
      );
}

const filterBar = (context: ScreenContext): Line => [
  span(` Filter: ${context.state.filter}`),
  span('_  ', 'strong'),
  ...keyBar(context, 'filter'),
];

/** Draws the home screen: the worst finding, the table of peers, the links, spare hosts and recent events. */
export function gridScreen(context: ScreenContext): Drawing {
  const { model, columns, state } = context;
  const { view } = model;
  const wide = columns >= wideColumns;
  const matching = matchingPeers(context);
  const search = findContainers(view, state.filter);
  const peers = shownPeers(view, matching, search);
  // A filter that is about peers needs no word about containers that are not known.
  const isSearch = search.query !== '' && (search.matches.length > 0 || matching.length === 0);
  const ids = peers.map(({ id }) => id);
  // Until a key is pressed, the cursor is on the peer with the worst problem. Of several, on the one with the fewest links.
  const linkCounts = new Map(view.peers.map(({ id, links }) => [id, links.established]));
  const byLinks = (a: string, b: string) => (linkCounts.get(a) ?? 0) - (linkCounts.get(b) ?? 0);
  const defaultCursor = [
    ...collectFindings(view).flatMap((finding) => finding.peers.toSorted(byLinks)),
    ...peers.flatMap(({ id, state: is }) =>
      ['silent', 'hung', 'stopped', 'garbled'].includes(is) ? id : [],
    ),
    context.change?.run.procedure.target ?? '',
  ].find((id) => ids.includes(id));
  const cursor = cursorIndex(state.cursor ?? defaultCursor ?? null, ids);
  const at = peers[cursor];
  const table = peerTable(context);
  const links = linksBeside(context);
  const spares = spareHosts(context);

  const height = bodyHeight(context);
  const boxRoom = Math.max(5, height - 2 - Math.min(8, peers.length));
  // What a person looks for goes before the finding, which the header still names.
  const found =
    isSearch && matching.length === 0 && height < roomForBoxAndSearch
      ? null
      : findingBox(context, boxRoom, at?.id ?? null);
  const box = found === null ? [] : [...drawBox(found, columns), blank];
  const top = sideBySide(box, box.length > 0 ? links : [], columns);
  const joining = joiningLines(context);
  const unchecked = isSearch ? [] : uncheckedLines(context, boxWidth(columns)).slice(0, 2);
  const left = height - 1 - top.length - table.header.length - joining.length;
  // A few lines are left for what is under the peers.
  const spared =
    isSearch && matching.length === 0
      ? Math.ceil((left * 2) / 3)
      : Math.min(4, spares.length + 2) + unchecked.length;
  const page = Math.max(1, Math.min(peers.length, left, Math.max(3, left - spared)));
  const first = windowTop(state.top, cursor, page, peers.length);
  const shown = peers.slice(first, first + page);
  const more = peers.length - shown.length;
  const none =
    state.filter === ''
      ? ' No peers are configured.'
      : ` No peer matches "${state.filter}". No ${search.unknown.length > 0 ? 'known ' : ''}container does either.`;
  const rows: readonly Line[] = [
    ...table.header,
    ...shown.map((peer, index) => table.drawRow(peer, first + index === cursor)),
    ...(more > 0 ? [line(`   ${plural(more, 'more peer')}`)] : []),
    ...joining,
    ...(peers.length === 0 ? [line(none)] : []),
    ...unchecked,
  ];
  const rest = Math.max(0, left - Math.max(1, shown.length) - unchecked.length - (more > 0 ? 2 : 1));
  const events = isSearch ? searchLines(view, search, boxWidth(columns), rest) : recentEvents(context, rest);
  const beside = box.length > 0 || links.length === 0 ? spares : [...links, blank, ...spares];
  const below = wide
    ? sideBySide([...rows, blank, ...events], beside, columns)
    : [...rows, blank, ...(isSearch ? [] : spares), ...events];
  const bar = state.at.screen === 'filter' ? filterBar(context) : keyBar(context, 'grid', at?.id ?? null);
  return fullScreen(context, [changeLine(context), ...top, ...below], bar, {
    page,
    ids,
    cursor: at?.id ?? null,
    subject:
      at === undefined
        ? null
        : { name: displayName(view, at.id), text: clipboardText([table.drawRow(at, false)]).trimStart() },
  });
}
