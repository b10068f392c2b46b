import type { Weaver } from './host.ts';

/**
 * Numbers the groups of connected weavers, and returns the group of each.
 * A connection counts only if both its ends are up.
 */
const connectedGroups = (weavers: readonly Weaver[]): Map<Weaver, number> => {
  const group = new Map<Weaver, number>();
  let count = 0;
  for (const start of weavers) {
    if (group.has(start)) continue;
    const stack = [start];
    group.set(start, count);
    for (let one = stack.pop(); one !== undefined; one = stack.pop()) {
      for (const end of one.ends) {
        const both = end.link.dialer.up && end.link.acceptor.up;
        if (!both || group.has(end.peer)) continue;
        group.set(end.peer, count);
        stack.push(end.peer);
      }
    }
    count++;
  }
  return group;
};

/**
 * Returns a function that lists the simulated weave routers that a given router believes it can reach,
 * directly or through others, itself included. A connection counts even if it is already dead at the other
 * end.
 */
export const computeReachability = (weavers: readonly Weaver[]): ((from: Weaver) => ReadonlySet<Weaver>) => {
  const group = connectedGroups(weavers);
  const members = new Map<number, Weaver[]>();
  const edges = new Map<number, Set<number>>();
  for (const [weaver, own] of group) {
    members.set(own, [...(members.get(own) ?? []), weaver]);
    const out = edges.get(own) ?? new Set<number>();
    edges.set(own, out);
    for (const { peer } of weaver.ends) {
      const there = group.get(peer);
      if (there !== undefined && there !== own) out.add(there);
    }
  }
  const reached = new Map<number, ReadonlySet<Weaver>>();
  const reachGroup = (from: number): ReadonlySet<Weaver> => {
    const seen = new Set([from]);
    for (const one of seen) for (const next of edges.get(one) ?? []) seen.add(next);
    return new Set([...seen].flatMap((one) => members.get(one) ?? []));
  };
  return (from) => {
    const own = group.get(from);
    if (own === undefined) return new Set([from]);
    const set = reached.get(own) ?? reachGroup(own);
    reached.set(own, set);
    return set;
  };
};
