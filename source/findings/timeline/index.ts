import type { Millis } from '../../base/time.ts';
import { isInMaintenance } from '../../cluster/maintenance.ts';
import type { EventLine } from '../../host/inventory.ts';
import { collectFindings } from '../index.ts';
import { type ChangeSources, changeEntries } from './changes.ts';
import { contactEntries, findLosses, type Loss, NOTICE_TIME } from './contacts.ts';
import { type Entry, toLines } from './entry.ts';
import { findOutages, hostEntries, type Outage } from './host-entries.ts';
import { provenOnset } from './onset.ts';
import type { Absence, ViewChange } from './view-change.ts';

// Merges the hosts' logs, past maintenance and what this console saw into one timeline, without showing an event twice.
// Up to three sources report that a peer was gone: its own host logs an `Outage` of weave, other peers log a `Loss` of
// contact, and this console sees an `Absence`. Outages and losses last `from` a time `to` another, which is null if
// they have not ended. Peers may need up to `NOTICE_TIME` to notice, since each waits for its own timeouts.

/** What the timeline is made of. The histories of the hosts are in the view. All times are wall-clock times. */
export type TimelineSources = ChangeSources & {
  readonly wall: number;
  /** What this console saw itself, newest first. */
  readonly seen: readonly (ViewChange & { readonly wall: number })[];
  /** When each current finding was first seen, by its key. */
  readonly firstSeen: ReadonlyMap<string, number>;
};

const MAX_LINES = 500;
/** How much earlier or later than its host the console may date the same event. */
const SLACK: Millis = 15_000;

/** Whether an outage of weave explains the absence of this `kind` that was noticed at the time `wall`. */
function outageExplains({ from, to }: Outage, kind: Absence['kind'], wall: number): boolean {
  if (wall < from - SLACK) return false;
  // While weave stays stopped, it is still news if the whole host goes down, or if SSH fails.
  if (to === null) return kind === 'stopped' || kind === 'link';
  const allowedDelay = kind === 'back' || kind === 'link' ? NOTICE_TIME : SLACK;
  return wall <= to + allowedDelay;
}

/** Whether a loss of contact explains the absence noticed at `wall`. `readAt` is when the peer's log was read. */
const lossExplains = ({ from, to, readAt }: Loss, kind: Absence['kind'], wall: number): boolean => {
  if (kind === 'stopped' || kind === 'hung') return false;
  if (kind === 'back') return to !== null && Math.abs(wall - to) <= NOTICE_TIME;
  return wall >= from - NOTICE_TIME && wall <= (to ?? readAt) + SLACK;
};

type Seen = TimelineSources['seen'][number];

/** Whether an event only led up to the news that its peer is down: SSH fails before the other peers notice. */
function leadsToDown(event: Seen, seen: readonly Seen[]): boolean {
  const { peer, absence, wall } = event;
  if (peer === null || (absence?.kind !== 'silent' && absence?.kind !== 'down')) return false;
  // Find the next event of the peer itself: only those have a `what`. `seen` is newest first, hence `findLast`.
  const nextState = seen.findLast(
    (other) => other !== event && other.peer === peer && other.what !== undefined && other.wall >= wall,
  );
  return nextState?.absence?.kind === 'down' && nextState.wall - wall <= NOTICE_TIME;
}

/**
 * Returns entries for the current findings whose start is unknown: the console saw no event for them, and no host's
 * history dates them. Each is placed at the time when the console first saw it.
 */
const undatedFindings = ({ view, seen, firstSeen }: TimelineSources): readonly Entry[] =>
  collectFindings(view.memory.beforeChange ?? view).flatMap((finding): Entry | [] => {
    const { key, title, severity, peers } = finding;
    const wall = firstSeen.get(key);
    if (wall === undefined || severity === 'info' || provenOnset(view, finding, wall) !== null) return [];
    const sharesPeer = (event: Seen) =>
      (event.peers ?? [event.peer]).some((id) => id !== null && peers.includes(id));
    const hasEvent = seen.some(
      (event) => event.findingKey === key || (event.wall >= wall - NOTICE_TIME && sharesPeer(event)),
    );
    return hasEvent ? [] : { wall, severity, text: `Noticed: ${title}` };
  });

/** Whether a host was in maintenance at about this time, as far as this console saw. */
function wasInMaintenance({ view, seen }: TimelineSources, id: string, wall: number): boolean {
  const turns = seen.filter(({ peer, turn }) => peer === id && turn);
  if (turns.some((event) => Math.abs(event.wall - wall) <= SLACK)) return true;
  const last = turns.find((event) => event.wall <= wall);
  if (last) return last.turn === 'begins';
  // The console may have been opened during the turn.
  return isInMaintenance(view, id) && wall >= Date.parse(view.maintenance?.since ?? '') - SLACK;
}

/**
 * Returns what happened in a cluster, newest first. Each fact is there once, from the source that knows it best: a host
 * itself, then the peers that lost it, then the console.
 */
export function buildTimeline(sources: TimelineSources): readonly EventLine[] {
  const { view, wall: now, seen } = sources;
  const outages = new Map(view.peers.map(({ id, host }) => [id, findOutages(host.history)]));
  const losses = findLosses(view).filter(
    ({ witness, peer, from }) =>
      !outages.get(peer)?.some((outage) => outageExplains(outage, 'stopped', from)) &&
      ![witness, peer].some((id) => wasInMaintenance(sources, id, from)),
  );
  const lossesOf = Map.groupBy(losses, ({ peer }) => peer);
  // One peer of each group is enough: the lost link h1-h2 has the group [h1, h2], and an outage of either explains it.
  const isLoggedByHosts = ({ kind, groups }: Absence, wall: number): boolean =>
    groups.every((group) =>
      group.some(
        (id) =>
          outages.get(id)?.some((outage) => outageExplains(outage, kind, wall)) ||
          lossesOf.get(id)?.some((loss) => lossExplains(loss, kind, wall)),
      ),
    );
  const unlogged = seen.filter((event) => {
    if (!event.absence) return true;
    return !isLoggedByHosts(event.absence, event.wall) && !leadsToDown(event, seen);
  });
  const entries = [
    ...view.peers
      .flatMap((peer) => hostEntries(view, peer))
      .map(
        (entry): Entry =>
          wasInMaintenance(sources, entry.peer ?? '', entry.wall) ? { ...entry, severity: 'info' } : entry,
      ),
    ...contactEntries(view, losses),
    ...changeEntries(sources).map((entry) => ({ ...entry, wall: Math.min(entry.wall, now) })),
    ...undatedFindings({ ...sources, seen: unlogged }),
    ...unlogged.toReversed(),
  ];
  return toLines(view, entries).slice(0, MAX_LINES);
}
