/** Returns the smallest number that is more than half of `count`, as weave computes its quorum. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** A list with at least one element. */
export type Group<T> = readonly [T, ...T[]];

/** Groups the elements that have the same key. The groups are in the order in which their keys first occur. */
export const groupsBy = <T>(all: Iterable<T>, keyOf: (element: T) => unknown): Group<T>[] =>
  [...Map.groupBy(all, keyOf).values()] as [T, ...T[]][];

/** A comparator that sorts lists by length, longest first. */
export const largestFirst = (a: readonly unknown[], b: readonly unknown[]): number => b.length - a.length;

/**
 * Returns the most frequent value, or the first of them in a tie.
 * Nulls are ignored; without any value the result is null.
 */
export function mostCommon<T>(values: readonly (T | null)[]): T | null {
  const present = values.filter((value) => value !== null);
  const [largestGroup] = groupsBy(present, (value) => value).sort(largestFirst);
  return largestGroup?.[0] ?? null;
}
