import type { Weaver } from './host.ts';

/**
 * Numbers the groups of connected weavers (simulated weave routers), and returns the group of each.
 * A connection counts only if both its ends are up.
 */
const connectedGroups = (weavers: readonly Weaver[]): Map<Weaver, number> => {
  const groupOf = new Map<Weaver, number>();
  let count = 0;
  for (const start of weavers) {
    if (groupOf.has(start)) continue;
    const stack = [start];
    groupOf.set(start, count);
    for (let weaver = stack.pop(); weaver !== undefined; weaver = stack.pop()) {
      for (const end of weaver.ends) {
        const areBothEndsUp = end.link.dialer.up && end.link.acceptor.up;
        if (!areBothEndsUp || groupOf.has(end.peer)) continue;
        groupOf.set(end.peer, count);
        stack.push(end.peer);
      }
    }
    count++;
  }
  return groupOf;
};

/**
 * Returns a function that lists the simulated weave routers that a given router believes it can reach,
 * directly or through others, itself included. A connection counts even if it is already dead at the other
 * end.
 */
export const computeReachability = (weavers: readonly Weaver[]): ((from: Weaver) => ReadonlySet<Weaver>) => {
  const groupOf = connectedGroups(weavers);
  const members = new Map<number, Weaver[]>();
  /** For each group, the other groups to which it has a connection that is up only at its end. */
  const edges = new Map<number, Set<number>>();
  for (const [weaver, group] of groupOf) {
    members.set(group, [...(members.get(group) ?? []), weaver]);
    const linkedGroups = edges.get(group) ?? new Set<number>();
    edges.set(group, linkedGroups);
    for (const { peer } of weaver.ends) {
      const peerGroup = groupOf.get(peer);
      if (peerGroup !== undefined && peerGroup !== group) linkedGroups.add(peerGroup);
    }
  }
  const reachableByGroup = new Map<number, ReadonlySet<Weaver>>();
  const reachGroup = (from: number): ReadonlySet<Weaver> => {
    const seen = new Set([from]);
    // The loop also visits the groups that it adds.
    for (const seenGroup of seen) for (const next of edges.get(seenGroup) ?? []) seen.add(next);
    return new Set([...seen].flatMap((seenGroup) => members.get(seenGroup) ?? []));
  };
  return (from) => {
    const group = groupOf.get(from);
    if (group === undefined) return new Set([from]);
    const reachable = reachableByGroup.get(group) ?? reachGroup(group);
    reachableByGroup.set(group, reachable);
    return reachable;
  };
};
