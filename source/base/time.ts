/** A duration, or a time on a monotonic clock, in milliseconds. */
export type Millis = number;

/** The source of time, timers and randomness. All code reads the time through it, so tests can replace it. */
export interface Clock {
  /** Returns the time on a monotonic clock. */
  now(): Millis;
  /**
   * Returns milliseconds since 1970, for display.
   * It is compared with another machine's time only to find the clock skew.
   */
  wall(): number;
  /** Calls `run` once, after `delay`. The returned function cancels it. */
  after(delay: Millis, run: () => void): () => void;
  /** Returns a random number with 0 <= x < 1, for jitter. */
  random(): number;
}
