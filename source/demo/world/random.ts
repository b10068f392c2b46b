/** Seeded random numbers: the same seed gives the same cluster. */
export type Random = {
  /** 0 <= x < 1. */
  next(): number;
  /** low <= x < high. */
  between(low: number, high: number): number;
  /** A whole number, 0 <= x < count. */
  below(count: number): number;
  /** A shuffled copy. */
  shuffle<T>(items: Iterable<T>): T[];
  /** Hexadecimal digits. */
  hex(length: number): string;
};

/** Creates a generator of random numbers that depend only on the seed. The algorithm is mulberry32. */
export const seededRandom = (seed: number): Random => {
  let state = seed >>> 0;
  const next = () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  };
  const below = (count: number) => Math.floor(next() * count);
  return {
    next,
    below,
    hex: (length) => Array.from({ length }, () => below(16).toString(16)).join(''),
    between: (low, high) => low + next() * (high - low),
    shuffle: (items) =>
      [...items]
        .map((item) => ({ item, order: next() }))
        .sort((a, b) => a.order - b.order)
        .map(({ item }) => item),
  };
};
