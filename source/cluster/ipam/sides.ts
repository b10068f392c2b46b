import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { joinMessages, type Message } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { linkedPeerNames, type PeerName, ringEntries } from '../../weave/peer-report.ts';
import type { ClusterView, PeerView } from '../cluster-view.ts';
import { groupByOwnership, type HostReport } from './owners.ts';

// New peers hold an election to create the ring. Peers that held separate elections are "seeded apart": they form
// separate clusters. This file finds which peer is on which side of the split.

/** The peers on one side of a split, in the order of the config. */
export type Side = readonly HostAddress[];

type SplitView = Pick<ClusterView, 'peers' | 'reports' | 'faults' | 'quorum'>;

const ownerNames = (reports: readonly HostReport[]): ReadonlySet<PeerName> =>
  new Set(reports.flatMap(({ report }) => ringEntries(report).map(({ owner }) => owner)));

const shareAnOwner = (a: readonly HostReport[], b: readonly HostReport[]): boolean => {
  const ownersInB = ownerNames(b);
  return [...ownerNames(a)].some((name) => ownersInB.has(name));
};

/**
 * Groups the reports by the election that created their ring. Two rings count as from one election if they share an
 * owner, unless weave refuses a link between their peers. The exception covers a peer that lost its data and started
 * alone: it is an owner in both the old ring and its new one.
 */
const groupByElection = ({ reports, faults }: SplitView): readonly (readonly HostReport[])[] => {
  const refusals = faults.filter(({ fault }) => fault === 'seeded-apart');
  const isRefused = (a: readonly HostReport[], b: readonly HostReport[]): boolean =>
    refusals.some(({ from, to }) => {
      const isEnd = ({ id }: HostReport) => id === from || id === to;
      return a.some(isEnd) && b.some(isEnd);
    });
  const groups: HostReport[][] = [];
  const { sides: reportsByRing } = groupByOwnership(reports);
  for (const agreeing of reportsByRing) {
    const sameElection = groups.find((group) => shareAnOwner(group, agreeing) && !isRefused(group, agreeing));
    if (sameElection) sameElection.push(...agreeing);
    else groups.push([...agreeing]);
  }
  return groups;
};

/**
 * Finds the group of a peer that gave no report. A stopped peer belongs to the group in whose ring it owns addresses,
 * and any other peer to the group that sees it. Returns undefined unless exactly one group fits.
 */
const sideOfSilentPeer = (
  { seenBy, state, name }: PeerView,
  groups: readonly (readonly HostReport[])[],
): readonly HostReport[] | undefined => {
  const [only, ...more] = groups.filter((group) =>
    state === 'stopped'
      ? name !== null && ownerNames(group).has(name)
      : group.some(({ id }) => seenBy.includes(id)),
  );
  return more.length === 0 ? only : undefined;
};

/** Counts the peers of a side, with those that are linked with it and that the config lacks. */
function sizeOf({ peers, reports }: SplitView, side: Side): number {
  const known = new Set(peers.map(({ name }) => name));
  const linked = reports.flatMap(({ id, report }) => (side.includes(id) ? [...linkedPeerNames(report)] : []));
  return side.length + new Set(linked.filter((name) => !known.has(name))).size;
}

/**
 * Returns the sides of a cluster whose peers were seeded apart, largest first. It is empty without such a split, and if
 * only one side answers. A network partition is no such split.
 */
export const findSides = memoize((view: SplitView): readonly Side[] => {
  const groups = view.quorum.ipam.phase === 'split' ? groupByElection(view) : [];
  if (groups.length < 2) return [];
  const sideOf = (peer: PeerView) =>
    peer.reported === null
      ? sideOfSilentPeer(peer, groups)
      : groups.find((group) => group.some(({ id }) => id === peer.id));
  const members = Map.groupBy(view.peers, sideOf);
  return groups
    .map((group) => (members.get(group) ?? []).map(({ id }) => id))
    .sort((a, b) => sizeOf(view, b) - sizeOf(view, a));
});

/** Returns how many clusters a split has made. It is at least 2, even if only one side answers. */
export const countSides = (view: SplitView): number => Math.max(2, findSides(view).length);

/** Returns the largest side; null if the second could match it by gaining all peers whose side is unknown. */
export const findLargestSide = (view: SplitView): Side | null => {
  const sides = findSides(view);
  const [first, second] = sides;
  const undecided = Math.max(
    0,
    sides.reduce((rest, side) => rest - sizeOf(view, side), view.quorum.mesh.configured),
  );
  return first && second && sizeOf(view, first) > sizeOf(view, second) + undecided ? first : null;
};

/** Formats sides as `h1 h2 h3 | h4 h5`. */
export const formatSides = (sides: readonly Side[]): Message => joinMessages(sides.map(listHosts), ' | ');
