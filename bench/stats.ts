/** The value below which the share `part` (0..1) of the values lies, by the nearest rank. NaN of nothing. */
export const percentile = (values: readonly number[], part: number): number => {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(part * sorted.length) - 1)] ?? Number.NaN;
};

export const median = (values: readonly number[]): number => percentile(values, 0.5);

/** One after the other. */
export const each = async <Item, Result>(
  items: readonly Item[],
  measure: (item: Item) => Promise<Result>,
): Promise<Result[]> => {
  const results: Result[] = [];
  for (const item of items) results.push(await measure(item));
  return results;
};

export const repeat = <Result>(times: number, measure: () => Promise<Result>): Promise<Result[]> =>
  each(Array.from({ length: times }), measure);

/** One side of a comparison. */
export type Contestant<Result> = { readonly name: string; readonly measure: () => Promise<Result> };

/**
 * Runs all contestants in turn in each round, so that whatever else the machine does slows all of them alike. Returns their
 * results by name.
 */
export const inTurns = async <Result>(
  rounds: number,
  contestants: readonly Contestant<Result>[],
): Promise<Record<string, Result[]>> => {
  const results: Record<string, Result[]> = {};
  for (let round = 0; round < rounds; round += 1) {
    for (const { name, measure } of contestants) {
      results[name] ??= [];
      results[name].push(await measure());
    }
  }
  return results;
};
