/** A duration, or a time on a monotonic clock, in milliseconds. */
export type Millis = number;

/** Time and timers. Nothing reads a clock in any other way. */
export interface Clock {
  /** Monotonic. */
  now(): Millis;
  /** Milliseconds since 1970, for people. Compared with another machine only to find its clock skew. */
  wall(): number;
  /** Calls `run` once, after `delay`. The returned function cancels it. */
  after(delay: Millis, run: () => void): () => void;
  /** 0 <= x < 1, for jitter. */
  random(): number;
}
