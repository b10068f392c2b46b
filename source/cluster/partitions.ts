import { largestFirst } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import type { HostAddress } from '../host/inventory.ts';
import { seesPeer } from '../weave/peer-report.ts';
import type { HostReport } from './ipam/owners.ts';
import type { ReportedLinks } from './link-states.ts';

// Splits a cluster into groups of peers that see each other, for two questions:
//
//   findConnectedGroups  Who is in which group? It is for the view of the cluster, so it also places silent peers.
//   detectPartition      Is the cluster really split? It is for checks and advice, so it only uses the peers' own
//                        reports, and tells a split from reports that differ in age.

/** Whether two peers see each other. Both must say so. */
type SeeEachOther<T> = (a: T, b: T) => boolean;

/** Splits the peers that have a report into groups in which all see each other. */
const reportingGroups = memoize((reported: ReadonlyMap<HostAddress, Pick<ReportedLinks, 'sees'>>) => {
  const peers = [...reported].map(([id, { sees }]) => ({ id, sees }));
  const cliques = splitIntoCliques(peers, (a, b) => a.sees.has(b.id) && b.sees.has(a.id));
  return cliques.map((group) => [...group].map(({ id }) => id));
});

/**
 * Returns the groups of peers that see each other, largest first. They show who can gossip, not whether containers
 * reach each other. A peer without a report joins a group in which most see it, unless its weave is stopped.
 */
export function findConnectedGroups(
  ids: readonly HostAddress[],
  reported: ReadonlyMap<HostAddress, Pick<ReportedLinks, 'sees'>>,
  stopped: ReadonlySet<HostAddress>,
): readonly (readonly HostAddress[])[] {
  const groups = reportingGroups(reported).map((reporting) => ({ reporting, members: new Set(reporting) }));
  for (const id of ids) {
    if (reported.has(id) || stopped.has(id)) continue;
    const candidates = groups
      .map((group) => ({
        group,
        votes: group.reporting.filter((other) => reported.get(other)?.sees.has(id)).length,
      }))
      .filter(({ group, votes }) => votes > group.reporting.length / 2);
    const [winner] = candidates.sort((a, b) => b.votes - a.votes);
    winner?.group.members.add(id);
  }
  const inOrder = groups.map(({ members }) => ids.filter((id) => members.has(id)));
  const indexOfFirstPeer = ([first = '']: readonly HostAddress[]): number => ids.indexOf(first);
  return inOrder.sort((a, b) => b.length - a.length || indexOfFirstPeer(a) - indexOfFirstPeer(b));
}

/**
 * Splits the reporting peers into parts in which all see each other. The state is `whole` with at most one part. It is
 * `settling` if each smaller part has a peer in contact with the largest: weave routes around missing links, so the
 * reports just differ in age. Otherwise it is `split`, a real partition.
 */
export const detectPartition = (reports: readonly HostReport[]) => {
  const seeEachOther: SeeEachOther<HostReport> = ({ report: a }, { report: b }) =>
    seesPeer(a, b.name) && seesPeer(b, a.name);
  const parts = splitIntoCliques(reports, seeEachOther)
    .map((part) => reports.filter((report) => part.has(report)))
    .sort(largestFirst);
  const [largest = [], ...rest] = parts;
  if (rest.length === 0) return { state: 'whole', parts } as const;
  const allTouchLargest = rest.every((part) => part.some((a) => largest.some((b) => seeEachOther(a, b))));
  return { state: allTouchLargest ? 'settling' : 'split', parts } as const;
};

/** Splits peers into groups in which all see each other, largest first. */
const splitIntoCliques = <T>(ids: readonly T[], seeEachOther: SeeEachOther<T>): Set<T>[] => {
  const groups: Set<T>[] = [];
  for (let remaining = ids; remaining.length > 0; ) {
    const group = findLargeClique(remaining, seeEachOther);
    groups.push(group);
    remaining = remaining.filter((id) => !group.has(id));
  }
  return groups;
};

/**
 * Finds a large group in which all see each other, greedily from the peer that sees most others.
 * That is enough in a real mesh, where peers that see a third one nearly always see each other.
 */
function findLargeClique<T>(remaining: readonly T[], seeEachOther: SeeEachOther<T>): Set<T> {
  let best: readonly T[] = [];
  for (const seed of remaining) {
    const neighbours = [seed, ...remaining.filter((other) => other !== seed && seeEachOther(seed, other))];
    if (neighbours.length > best.length) best = neighbours;
    if (best.length === remaining.length) break;
  }
  const group: T[] = [];
  for (const id of best) if (group.every((member) => seeEachOther(member, id))) group.push(id);
  return new Set(group);
}
