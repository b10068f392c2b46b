import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { findUnreachableOwners } from '../../cluster/ipam/owners.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Entry, namePeers, splitIntoRuns } from './entry.ts';

// Makes timeline entries, such as `h3: unreachable from h1 h2`, from the logs in which each weave notes that it lost or
// found another peer. Many peers log the same incident at slightly different times, so their notes are merged.

/** A time in which one peer, the witness, could not reach another by any route. */
export type Loss = {
  readonly witness: HostAddress;
  /** The address of the lost peer, or its nickname if it is not known which host that is. */
  readonly peer: string;
  readonly from: number;
  /** Null if it lasted until `readAt`, when the witness was asked. */
  readonly to: number | null;
  readonly readAt: number;
};

/** A shorter loss is a restart of that peer. */
const MIN_LOSS: Millis = 30_000;
/** Peers notice the same loss within this time of each other, since each waits for its own timeouts. */
export const NOTICE_TIME: Millis = 90_000;

/** Maps weave's peer names, which its logs use, to host addresses, or to nicknames where the host is unknown. */
const identifyPeers = ({ peers, reports, identities }: ClusterView): ReadonlyMap<string, string> => {
  const byName = new Map<string, string>();
  // A peer that was down before the console connected never reported its name, but may still own addresses.
  for (const owner of findUnreachableOwners(reports))
    byName.set(owner.name, identities.byPeer(owner).id ?? (owner.nickname || owner.name));
  for (const { name, id } of peers) if (name !== null) byName.set(name, id);
  return byName;
};

/** A log entry in which a witness lost a peer or found it again, with its wall-clock time. */
type Contact = { readonly wall: number; readonly isLost: boolean };

/** Splits after each "found": `lost lost found lost` becomes `lost lost found` and `lost`. */
const splitAfterFound = (contacts: readonly Contact[]) =>
  splitIntoRuns(contacts, (_, previous) => previous.isLost);

/** Returns the periods in which one witness could not reach one peer. Restarts are left out. */
const lostPeriods = (contacts: readonly Contact[]) =>
  splitAfterFound(contacts).flatMap((run) => {
    const { wall: from, isLost } = run[0];
    const to = run.find((contact) => !contact.isLost)?.wall ?? null;
    const isRestart = to !== null && to - from < MIN_LOSS;
    return isLost && !isRestart ? [{ from, to }] : [];
  });

/** Returns when the members lost each other, by the logs of their weave. */
export const findLosses = memoize((view: ClusterView): readonly Loss[] => {
  const byName = identifyPeers(view);
  const losses: Loss[] = [];
  for (const { id: witness, host } of view.peers) {
    const { contacts = [], readAt = 0 } = host.history?.past ?? {};
    for (const [peer, peerContacts] of Map.groupBy(contacts, (contact) => byName.get(contact.peer))) {
      if (peer === undefined || peer === witness) continue;
      for (const { from, to } of lostPeriods(peerContacts)) losses.push({ witness, peer, from, to, readAt });
    }
  }
  return losses;
});

/** The wall-clock time at which a witness lost a peer, or found it again. */
type Moment = Pick<Loss, 'witness' | 'peer'> & { readonly wall: number };
const setKey = (ids: readonly string[]): string => [...new Set(ids)].sort().join(' ');

/** Peers that the same witnesses lost, or found again, at about the same time. */
type Sides = { readonly wall: number; readonly witnesses: HostAddress[]; readonly peers: string[] };

/** Sorts moments by time, and splits them into incidents that each span at most `NOTICE_TIME`. */
const splitIntoIncidents = (moments: readonly Moment[]) =>
  splitIntoRuns(
    moments.toSorted((a, b) => a.wall - b.wall),
    (moment, _, [first]) => moment.wall - (first?.wall ?? 0) <= NOTICE_TIME,
  );

/** Merges the peers that have the same witnesses: "A lost C" and "A lost D" become "A lost C and D". */
const groupByWitnesses = (incident: readonly Moment[]): readonly Sides[] => {
  const perPeer = groupsBy(incident, ({ peer }) => peer).map((moments) => ({
    peer: moments[0].peer,
    wall: moments[0].wall,
    witnesses: moments.map(({ witness }) => witness),
  }));
  return groupsBy(perPeer, ({ witnesses }) => setKey(witnesses)).map((group) => {
    const { wall, witnesses } = group[0];
    return { wall, witnesses, peers: group.map(({ peer }) => peer) };
  });
};

/** Keeps one view of each partition. Of "A and B lost C" and "C lost A and B", the one with fewer lost peers stays. */
const withoutMirrored = (groups: readonly Sides[]): readonly Sides[] => {
  const mirrorImages = new Set<string>();
  const kept: Sides[] = [];
  for (const group of groups.toSorted((a, b) => a.peers.length - b.peers.length)) {
    const peers = setKey(group.peers);
    const witnesses = setKey(group.witnesses);
    if (!mirrorImages.has(`${witnesses}|${peers}`)) kept.push(group);
    mirrorImages.add(`${peers}|${witnesses}`);
  }
  return kept;
};

/** Groups what several peers noticed at about the same time. The two sides of a partition make one group. */
const groupBySides = (moments: readonly Moment[]): readonly Sides[] =>
  splitIntoIncidents(moments).flatMap((incident) => withoutMirrored(groupByWitnesses(incident)));

/** Returns an entry for each time that peers lost contact with others, and for each time that they found them again. */
export function contactEntries(view: ClusterView, losses: readonly Loss[]): readonly Entry[] {
  const lost = losses.map((loss) => ({ ...loss, wall: loss.from }));
  const found = losses.flatMap((loss) => (loss.to === null ? [] : { ...loss, wall: loss.to }));
  const entries = (moments: readonly Moment[], severity: Entry['severity'], what: string) =>
    groupBySides(moments).map(({ wall, witnesses, peers }) => ({
      wall,
      severity,
      text: `${namePeers(view, peers)}: ${what} from ${namePeers(view, witnesses)}`,
    }));
  return [...entries(lost, 'critical', 'unreachable'), ...entries(found, 'good', 'reachable again')];
}
