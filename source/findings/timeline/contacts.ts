import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { findUnreachableOwners } from '../../cluster/ipam/owners.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Entry, namePeers, splitIntoRuns } from './entry.ts';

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

/** Returns what a `Loss` calls each peer, by its peer name. */
const identifyPeers = ({
  peers,
  reports,
  memory: { directory },
}: ClusterView): ReadonlyMap<string, string> => {
  const byName = new Map<string, string>();
  // A peer that was down before the console connected has never told its name. The ring still has its nickname.
  for (const owner of findUnreachableOwners(reports))
    byName.set(owner.name, directory.byOwner(owner) ?? (owner.nickname || owner.name));
  for (const { name, id } of peers) if (name !== null) byName.set(name, id);
  return byName;
};

/** Returns the times for which one peer was lost, given when a witness lost and found it. Restarts are left out. */
const lostPeriods = (contacts: readonly { readonly wall: number; readonly isLost: boolean }[]) =>
  splitIntoRuns(contacts, (_, previous) => previous.isLost).flatMap((run) => {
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

/** Groups what several peers noticed at about the same time. The two sides of a partition make one group. */
const groupBySides = (moments: readonly Moment[]) =>
  splitIntoRuns(
    moments.toSorted((a, b) => a.wall - b.wall),
    (moment, _, [first]) => moment.wall - (first?.wall ?? 0) <= NOTICE_TIME,
  ).flatMap((run) => {
    const byPeer = groupsBy(run, ({ peer }) => peer);
    const witnessesOf = (peerMoments: readonly Moment[]) => peerMoments.map(({ witness }) => witness);
    const groups = groupsBy(byPeer, (peerMoments) => setKey(witnessesOf(peerMoments)))
      .sort((a, b) => a.length - b.length)
      .map((withSameWitnesses) => ({
        wall: withSameWitnesses[0][0].wall,
        witnesses: witnessesOf(withSameWitnesses[0]),
        peers: withSameWitnesses.map(([{ peer }]) => peer),
      }));
    // Of two groups that have lost each other, only the first is kept.
    const keys = groups.map(({ peers, witnesses }) => `${setKey(peers)}|${setKey(witnesses)}`);
    return groups.filter(
      ({ peers, witnesses }, at) => !keys.slice(0, at).includes(`${setKey(witnesses)}|${setKey(peers)}`),
    );
  });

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
