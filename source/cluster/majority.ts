/** More than half, as weave counts it. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** The value that most have; the first of them if several are as common. Null doesn't count. */
export function mostCommon<T>(values: readonly (T | null)[]): T | null {
  const counts = new Map<T, number>();
  for (const value of values) if (value !== null) counts.set(value, (counts.get(value) ?? 0) + 1);
  let usual: T | null = null;
  for (const [value, count] of counts) if (usual === null || count > (counts.get(usual) ?? 0)) usual = value;
  return usual;
}
