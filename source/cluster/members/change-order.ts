// No clock orders the changes. Each held the lock on a majority, so any two have a peer in common, whose audit log has
// them in their true order. If that log was rotated, or can't be read, the two have no order.

type Change = { readonly id: string };

/** For the id of each change, those that some log has just before it. */
export type ChangeOrder = ReadonlyMap<string, ReadonlySet<string>>;

/** Orders the changes in these audit logs. */
export function orderChanges(logs: readonly (readonly Change[])[]): ChangeOrder {
  const order = new Map<string, Set<string>>();
  for (const log of logs) {
    const ids = [...new Set(log.map(({ id }) => id))];
    for (const [at, id] of ids.entries())
      order.set(id, (order.get(id) ?? new Set<string>()).add(ids[at - 1] ?? ''));
  }
  return order;
}

function idsBefore(order: ChangeOrder, changes: readonly Change[]): ReadonlySet<string> {
  const earlier = new Set(changes.flatMap(({ id }) => [...(order.get(id) ?? [])]));
  for (const id of earlier) for (const other of order.get(id) ?? []) earlier.add(other);
  return earlier;
}

/** Whether any of the `others` came after this change. */
export const isFollowed = (order: ChangeOrder, { id }: Change, others: readonly Change[]): boolean =>
  idsBefore(order, others).has(id);

/** Leaves out each change that another of them has followed. */
export function latestOf<Given extends Change>(
  order: ChangeOrder,
  changes: readonly Given[],
): readonly Given[] {
  if (changes.length < 2) return changes;
  const earlier = idsBefore(order, changes);
  return changes.filter(({ id }) => !earlier.has(id));
}
