import { median } from '../stats.ts';

/** In bytes. `heap`: used after a full collection, plus external memory. `code`: the part of it that V8 has compiled. */
const memories = ['heap', 'code', 'rss'] as const;
const counts = ['channels', 'sockets', 'timers', 'listeners'] as const;
export const measures = [...memories, ...counts] as const;

export type Measure = (typeof measures)[number];
export type Sample = Readonly<Record<Measure, number>>;

/** The fewest rounds for a verdict: one to warm up, and two to compare. */
export const FEWEST_ROUNDS = 3;
const ROUNDS_PER_WEEK = 7 * 24 * 60;
/** The growth that would matter after a week with a round of faults in every minute, in bytes. */
const WEEKLY_GROWTH = 500e6;
/** RSS moves in large steps, so it has no rate. It may grow by this share after the warm-up. */
const RSS_GROWTH = 0.05;

/** Returns the lowest value of each measure. What is under way only adds to one sample, but a leak is in each. */
export const lowest = (samples: readonly Sample[]): Sample =>
  Object.fromEntries(measures.map((name) => [name, Math.min(...samples.map((one) => one[name]))])) as Sample;

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

export const shown = (name: Measure, value: number): string =>
  memories.some((one) => one === name) ? megabytes(value) : String(value);

/** Returns the growth from one value to the next, as the median over all pairs (Theil-Sen). A few outliers don't move it. */
const slopeOf = (values: readonly number[]): number =>
  median(
    values.flatMap((later, to) =>
      values.slice(0, to).map((earlier, from) => (later - earlier) / (to - from)),
    ),
  );

/**
 * Judges one sample of each round. The first third of the run is the warm-up. The heap is judged without compiled code,
 * which ends growing when all is compiled. A count must come back to where it was, in the last third of the run.
 */
export const verdictOf = (samples: readonly Sample[]) => {
  const third = Math.floor(samples.length / 3);
  const warm = samples.slice(third);
  const first = warm[0];
  const last = warm.at(-1);
  if (samples.length < FEWEST_ROUNDS || first === undefined || last === undefined)
    throw new RangeError(`a verdict needs ${FEWEST_ROUNDS} rounds`);
  const settled = lowest(samples.slice(-third));
  const data = ({ heap, code }: Sample) => heap - code;
  const weekly = slopeOf(warm.map(data)) * ROUNDS_PER_WEEK;
  return [
    {
      name: 'heap',
      from: megabytes(data(first)),
      to: `${megabytes(data(last))}, at a rate of ${Math.round(weekly / 1e6)} MB a week`,
      goal: `under ${WEEKLY_GROWTH / 1e6} MB a week`,
      passes: weekly < WEEKLY_GROWTH,
    },
    {
      name: 'rss',
      from: megabytes(first.rss),
      to: megabytes(last.rss),
      goal: `under ${RSS_GROWTH * 100} % more`,
      passes: last.rss < first.rss * (1 + RSS_GROWTH),
    },
    ...counts.map((name) => ({
      name,
      from: String(first[name]),
      to: String(settled[name]),
      goal: 'no more',
      // Zero means that the probe doesn't see what it should count.
      passes: settled[name] <= first[name] && first[name] > 0,
    })),
  ];
};
