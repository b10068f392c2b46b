import type { Millis } from '../../base/time.ts';

type Timer = { readonly at: Millis; run: (() => void) | null };

/** Simulated time and its timers. */
export class Timeline {
  now: Millis = 0;
  /** The timers. The next one is last, so that it is cheap to remove. */
  readonly #timers: Timer[] = [];

  /** Runs `run` in `delay` ms; the returned function cancels it. Equal times run in order of their calls. */
  after(delay: Millis, run: () => void): () => void {
    const timer: Timer = { at: this.now + Math.max(0, delay), run };
    let low = 0;
    let high = this.#timers.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#timers[middle] as Timer).at > timer.at) low = middle + 1;
      else high = middle;
    }
    this.#timers.splice(low, 0, timer);
    return () => {
      timer.run = null;
    };
  }

  /** Returns the time of the next timer, or null if there is none. */
  nextAt(): Millis | null {
    while (this.#timers.at(-1)?.run === null) this.#timers.pop();
    return this.#timers.at(-1)?.at ?? null;
  }

  /** Runs all timers up to `to`. Time never goes back. */
  advance(to: Millis): void {
    for (let at = this.nextAt(); at !== null && at <= to; at = this.nextAt()) {
      const due = this.#timers.pop();
      this.now = Math.max(this.now, at);
      due?.run?.();
    }
    this.now = Math.max(this.now, to);
  }
}

const digits = (value: number, width: number) => String(value).padStart(width, '0');

/**
 * Formats a time as Go's `time.Time.String` does: `2026-11-22 11:41:55.572 +0000 UTC m=+419.770369709`.
 * Both arguments are in ms.
 */
export const formatGoTime = (wall: number, sinceStart: number): string => {
  const [date, time] = new Date(wall).toISOString().slice(0, 23).split('T');
  const monotonic = `${Math.floor(sinceStart / 1000)}.${digits(Math.round((sinceStart % 1000) * 1e6), 9)}`;
  return `${date} ${time?.replace(/\.?0+$/, '')} +0000 UTC m=+${monotonic}`;
};

/** Formats a time as in weave's log: `2026/11/22 12:23:19.338710`. */
export const formatGoLogTime = (wall: number): string => {
  const iso = new Date(wall).toISOString();
  const micros = digits(Math.floor((wall * 1000) % 1000), 3);
  return `${iso.slice(0, 10).replaceAll('-', '/')} ${iso.slice(11, 23)}${micros}`;
};
