import { memoize } from '../base/memoize.ts';
import type { HostAddress } from '../host/inventory.ts';
import { hasRing } from '../weave/peer-report.ts';
import type { HostReport } from './ipam/owners.ts';
import type { ReportedLinks } from './link-states.ts';
import type { IndirectPeers } from './partial-mesh.ts';

// Finds the pairs of peers that should have a direct link and don't, and guesses which end is at fault. Otherwise one
// peer that loses its links would make all other peers look degraded, too.

/** The two ends of a link. */
export type PeerPair = readonly [HostAddress, HostAddress];

/** A link between two answering peers that is not established at both ends. */
export type MissingLink = {
  readonly ends: PeerPair;
  /** The ends that count as degraded: one if the fault can be put down to it, else both. */
  readonly atFault: readonly HostAddress[];
};

const unlinkedPairs = memoize((linksByPeer: ReadonlyMap<HostAddress, ReportedLinks>): readonly PeerPair[] => {
  const ids = [...linksByPeer.keys()];
  const isUp = (from: HostAddress, to: HostAddress) =>
    linksByPeer.get(from)?.states.get(to) === 'established';
  const pairs: PeerPair[] = [];
  for (const [at, a] of ids.entries())
    for (const b of ids.slice(at + 1)) if (!isUp(a, b) || !isUp(b, a)) pairs.push([a, b]);
  return pairs;
});

/**
 * Finds the missing links, and who is at fault for each: the target of a running change, else the end that has not
 * joined the cluster yet, else the end that lacks more links.
 * A peer without a report has a state of its own, so its links are left out.
 */
export function findMissingLinks(
  reports: readonly HostReport[],
  linksByPeer: ReadonlyMap<HostAddress, ReportedLinks>,
  target: HostAddress | null,
  indirect: IndirectPeers,
): readonly MissingLink[] {
  const pairs = unlinkedPairs(linksByPeer).filter(([a, b]) => !indirect.get(a)?.has(b));
  if (pairs.length === 0) return [];
  const missingEndsByPeer = Map.groupBy(pairs.flat(), (id) => id);
  // A working link to a peer without a report suggests that this end is healthy, so it offsets a missing link.
  const linksToSilent = (id: HostAddress) =>
    linksByPeer.get(id)?.established.filter((to) => !linksByPeer.has(to)).length ?? 0;
  const blame = new Map(
    [...missingEndsByPeer].map(([id, missingEnds]) => [id, missingEnds.length - linksToSilent(id)]),
  );
  const notJoined = new Set(reports.flatMap(({ id, report }) => (hasRing(report) ? [] : id)));
  const findAtFault = (ends: PeerPair): readonly HostAddress[] => {
    const [a, b] = ends;
    if (a === target) return [a];
    if (b === target) return [b];
    if (notJoined.has(a) !== notJoined.has(b)) return notJoined.has(a) ? [a] : [b];
    const difference = (blame.get(a) ?? 0) - (blame.get(b) ?? 0);
    if (difference === 0) return ends;
    return difference > 0 ? [a] : [b];
  };
  return pairs.map((ends) => ({ ends, atFault: findAtFault(ends) }));
}

const byEnds = memoize(
  (links: readonly MissingLink[]) => new Map(links.map((link) => [link.ends.join(' '), link])),
);

/** Finds the missing link between two peers, in either order; undefined if it is not among `links`. */
export const findMissingLink = (
  links: readonly MissingLink[],
  a: HostAddress,
  b: HostAddress,
): MissingLink | undefined => byEnds(links).get(`${a} ${b}`) ?? byEnds(links).get(`${b} ${a}`);
