import { endSentence, formatCount, formatDuration, plural } from '../../base/text/formatting.ts';
import type { PeerView } from '../../cluster/cluster-view.ts';
import { currentContainers } from '../../cluster/containers/listing.ts';
import { displayName, nameWithAddress } from '../../cluster/describe/peer-status.ts';
import { hostUptime } from '../../cluster/describe/uptime.ts';
import { countContainers } from '../../host/containers.ts';
import { firstLines, fitsTitle, type PaneContent, separated, textWidth, thinPane } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { containerRows } from '../screens/containers.ts';
import { type Field, fieldLines, hostFields, weaveFields } from '../screens/peer.ts';
import { type Line, line, paragraph } from '../text/spans.ts';
import { eventLine, timeline } from '../timeline.ts';

/** The key that a pane names when its text is cut off, as in `4 more lines (Enter)`. */
const SHOW_MORE_KEY = 'Enter';

/** Returns the title of a pane about a peer: its address, after its full name if that fits, or else after its label. */
function peerTitle({ model: { view } }: ScreenContext, { id }: PeerView, width: number): string {
  const full = nameWithAddress(view, id);
  return fitsTitle(full, width) ? full : nameWithAddress(view, id, displayName(view, id));
}

function containerLines({ host }: PeerView, columns: number): readonly Line[] {
  const containers = currentContainers(host);
  if (!containers.known)
    return paragraph(endSentence(`Its containers are not known: ${containers.because}`), columns, 'dim');
  if (countContainers(containers.value) === 0)
    return paragraph('No container is on the weave network.', columns, 'dim');
  return containerRows(containers.value, columns);
}

function factLines({ model, wall }: ScreenContext, peer: PeerView, columns: number): readonly Line[] {
  const uptime = hostUptime(peer, wall);
  const fields: Field[] = [...weaveFields(peer, model)];
  if (uptime !== null) fields.push(['host up', uptime < 60_000 ? 'under a minute' : formatDuration(uptime)]);
  fields.push(...hostFields(peer.host));
  return fieldLines(fields, columns);
}

/** Returns the pane with the containers of the selected peer, in at most `room` lines of text. */
export function containersPane(
  { model }: ScreenContext,
  peer: PeerView,
  width: number,
  room: number,
): PaneContent {
  const containers = currentContainers(peer.host);
  const count = containers.known ? plural(countContainers(containers.value), 'container') : 'containers';
  const lines = firstLines(containerLines(peer, textWidth(width)), room, SHOW_MORE_KEY);
  return thinPane(`${displayName(model.view, peer.id)}: ${count}`, width, lines);
}

/** Returns the pane with the facts of the selected peer, in at most `room` lines of text. */
export const factsPane = (context: ScreenContext, peer: PeerView, width: number, room: number): PaneContent =>
  thinPane(
    peerTitle(context, peer, width),
    width,
    firstLines(factLines(context, peer, textWidth(width)), room, SHOW_MORE_KEY),
  );

/**
 * Returns one pane with a peer's containers and facts. The containers come first, and share the lines with
 * the facts.
 */
export function peerPane(context: ScreenContext, peer: PeerView, width: number, room: number): PaneContent {
  const columns = textWidth(width);
  const facts = factLines(context, peer, columns);
  const roomLeftByFacts = room - facts.length - 1;
  const guaranteedRoom = Math.max(Math.floor(room / 2), 3);
  const containerRoom = Math.max(roomLeftByFacts, guaranteedRoom);
  const containers = currentContainers(peer.host).known
    ? firstLines(containerLines(peer, columns), containerRoom, SHOW_MORE_KEY)
    : [];
  const lines = firstLines(separated(containers, facts), room, SHOW_MORE_KEY);
  return thinPane(peerTitle(context, peer, width), width, lines);
}

/** Returns the pane with the newest events, in at most `room` lines of text. */
export function timelinePane(context: ScreenContext, width: number, room: number): PaneContent {
  const events = timeline(context);
  const lines = events.slice(0, room).map((event) => eventLine(event, context.wall));
  const older = events.length - lines.length;
  return {
    ...thinPane('timeline', width, events.length === 0 ? [line('No events are known yet.', 'dim')] : lines),
    footer: line(older > 0 ? ` e shows ${formatCount(older)} more ` : ' e shows it in full ', 'dim'),
  };
}
