/** In bytes. `heap`: used after a full collection, plus external memory. */
const memories = ['heap', 'rss'] as const;
const counts = ['channels', 'sockets', 'timers', 'listeners'] as const;
/** Shown, but not judged. `code`: the part of the heap that V8 has compiled. `peak`: the highest RSS so far, with garbage. */
const explaining = ['code', 'peak'] as const;
export const measures = [...memories, ...explaining, ...counts] as const;

export type Measure = (typeof measures)[number];
export type Sample = Readonly<Record<Measure, number>>;

const MEMORY_GROWTH = 0.05;

/** What is under way only adds to a sample, but a leak is in each. */
export const lowest = (samples: readonly Sample[]): Sample =>
  Object.fromEntries(measures.map((name) => [name, Math.min(...samples.map((one) => one[name]))])) as Sample;

export const shown = (name: Measure, value: number): string =>
  [...memories, ...explaining].some((one) => one === name) ? `${(value / 1e6).toFixed(1)} MB` : String(value);

/** Compares the end with the first minute. A count must come back to where it was, in the last third of the run. */
export const verdictOf = ([first, ...later]: readonly Sample[]) => {
  const last = later.at(-1);
  if (first === undefined || last === undefined) throw new RangeError('a verdict needs two minutes');
  const settled = lowest(later.slice(-Math.ceil(later.length / 3)));
  const judged = (name: Measure, to: number, isFlat: boolean) => ({
    name,
    // Zero means that the probe doesn't see what it should count.
    passes: isFlat && first[name] > 0,
    text: `${name}: ${shown(name, first[name])} to ${shown(name, to)} (${((to / first[name] - 1) * 100).toFixed(1)} %)`,
  });
  return [
    ...memories.map((name) => judged(name, last[name], last[name] < first[name] * (1 + MEMORY_GROWTH))),
    ...counts.map((name) => judged(name, settled[name], settled[name] <= first[name])),
  ];
};
