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

/** Returns when the members lost each other, by the logs of their weave. */
export const findLosses = memoize(
  ({ peers, reports, memory: { directory } }: ClusterView): readonly Loss[] => {
    // A peer that was down before the console connected has never told its name. The ring still has its nickname.
    const byName = new Map([
      ...findUnreachableOwners(reports).map(
        (owner) => [owner.name, directory.byOwner(owner) ?? (owner.nickname || owner.name)] as const,
      ),
      ...peers.flatMap(({ name, id }) => (name === null ? [] : [[name, id] as const])),
    ]);
    return peers.flatMap(({ id: witness, host: { history } }) => {
      const { contacts = [], readAt = 0 } = history?.past ?? {};
      return [...Map.groupBy(contacts, ({ peer }) => byName.get(peer))].flatMap(([peer, own]) =>
        peer === undefined || peer === witness
          ? []
          : splitIntoRuns(own, (_, previous) => previous.isLost).flatMap((run): Loss | [] => {
              const [{ wall: from, isLost }] = run;
              const to = run.find((one) => !one.isLost)?.wall ?? null;
              return isLost && (to === null || to - from >= MIN_LOSS)
                ? { witness, peer, from, to, readAt }
                : [];
            }),
      );
    });
  },
);

type Moment = Pick<Loss, 'witness' | 'peer'> & { readonly wall: number };
type Sides = {
  readonly wall: number;
  readonly witnesses: string;
  readonly peers: string;
  readonly size: number;
};

/** Groups what several peers noticed at about the same time. The two sides of a partition make one group. */
const groupBySides = (view: ClusterView, moments: readonly Moment[]): readonly Sides[] =>
  splitIntoRuns(
    moments.toSorted((a, b) => a.wall - b.wall),
    (one, _, [first]) => one.wall - (first?.wall ?? 0) <= NOTICE_TIME,
  ).flatMap((run) => {
    const byPeer = [...Map.groupBy(run, ({ peer }) => peer).values()];
    const witnessesOf = (some: readonly Moment[]) => some.map(({ witness }) => witness);
    const groups = [...Map.groupBy(byPeer, (some) => namePeers(view, witnessesOf(some)))]
      .map(([witnesses, same]): Sides => {
        const all = same.flat();
        const peers = namePeers(
          view,
          all.map(({ peer }) => peer),
        );
        return { wall: all[0]?.wall ?? 0, witnesses, peers, size: same.length };
      })
      .sort((a, b) => a.size - b.size);
    return groups.filter(
      (one, at) =>
        !groups.slice(0, at).some((other) => other.peers === one.witnesses && other.witnesses === one.peers),
    );
  });

/** Returns an entry for each time that peers lost contact with others, and for each time that they found them again. */
export function contactEntries(view: ClusterView, losses: readonly Loss[]): readonly Entry[] {
  const lost = losses.map((loss) => ({ ...loss, wall: loss.from }));
  const found = losses.flatMap((loss) => (loss.to === null ? [] : { ...loss, wall: loss.to }));
  return [
    ...groupBySides(view, lost).map(
      ({ wall, witnesses, peers }): Entry => ({
        wall,
        severity: 'critical',
        text: `${peers}: unreachable from ${witnesses}`,
      }),
    ),
    ...groupBySides(view, found).map(
      ({ wall, witnesses, peers }): Entry => ({
        wall,
        severity: 'good',
        text: `${peers}: reachable again from ${witnesses}`,
      }),
    ),
  ];
}
