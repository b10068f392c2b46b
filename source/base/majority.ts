/** More than half, as weave counts it. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

export type Group<T> = readonly [T, ...T[]];

/** Those with the same key, in the order in which the keys come first. */
export const groupsBy = <T>(all: Iterable<T>, keyOf: (one: T) => unknown): Group<T>[] =>
  [...Map.groupBy(all, keyOf).values()] as [T, ...T[]][];

export const largestFirst = (a: readonly unknown[], b: readonly unknown[]): number => b.length - a.length;

/** The value that most have; the first of them if several are as common. Null doesn't count. */
export function mostCommon<T>(values: readonly (T | null)[]): T | null {
  const known = values.filter((value) => value !== null);
  return groupsBy(known, (value) => value).sort(largestFirst)[0]?.[0] ?? null;
}
