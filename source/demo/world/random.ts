/** Seeded random numbers: the same seed gives the same cluster. */
export type Random = ReturnType<typeof seededRandom>;

/** Creates a generator of random numbers that depend only on the seed. The algorithm is mulberry32. */
export const seededRandom = (seed: number) => {
  let state = seed >>> 0;
  const next = () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  };
  const below = (count: number) => Math.floor(next() * count);
  return {
    /** 0 <= x < 1. */
    next,
    /** A whole number, 0 <= x < count. */
    below,
    /** Hexadecimal digits. */
    hex: (length: number) => Array.from({ length }, () => below(16).toString(16)).join(''),
    /** low <= x < high. */
    between: (low: number, high: number) => low + next() * (high - low),
    shuffle: <T>(items: Iterable<T>): T[] =>
      [...items]
        .map((item) => ({ item, order: next() }))
        .sort((a, b) => a.order - b.order)
        .map(({ item }) => item),
  };
};
