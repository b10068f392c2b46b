import type { Clock, Millis } from '../base/time.ts';
import type { HostConfig } from '../host/inventory.ts';
import { limitFactor, MAX_SLOWNESS, measureSlowness, PACE_LINE, type Slowness } from '../host/slowness.ts';

/** How long a host counts as slow after it was seen to be, even if it is quick in between. */
const memoryTime: Millis = 120_000;

/** The time limits of one host. They follow what the host is seen to need. */
export type TimeLimits = ReturnType<typeof createTimeLimits>;

/**
 * Creates the time limits of a host. A slow host gets a `factor` by which its timeouts are multiplied. Each run of the
 * probe measures the factor. Until the first run, the login decides: 4 s gives 4.
 */
export const createTimeLimits = (peer: HostConfig, clock: Clock) => {
  let measured: { readonly at: Millis; readonly slowness: Slowness | undefined } | null = null;
  let loginFactor = 1;
  const neededFactor = (): number => {
    if (measured === null) return loginFactor;
    // A host of normal speed has no `slowness`.
    return measured.slowness?.factor ?? 1;
  };
  const factor = () => limitFactor(peer, neededFactor());
  return {
    factor,
    /** The factor for how long sshd may be silent. It stays small, so that a slow host that dies is noticed soon. */
    silenceFactor: () => limitFactor(peer, Math.min(3, neededFactor())),
    slowness: () => measured?.slowness,
    /** Notes how long a request had to wait for its login. */
    noteLogin: (took: Millis): void => {
      loginFactor = Math.min(MAX_SLOWNESS, Math.max(loginFactor, Math.floor(took / 1_000)));
    },
    /** Measures the host by the probe's first line, which took `delay`. Returns false if `output` lacks it so far. */
    noteProbe: (output: string, delay: Millis): boolean => {
      const line = PACE_LINE.exec(output);
      if (line === null) return false;
      const at = clock.now();
      const slowness = measureSlowness(line, delay);
      const wasSlower = (measured?.slowness?.factor ?? 1) > (slowness?.factor ?? 1);
      const isRecent = measured !== null && at - measured.at <= memoryTime;
      const keepsEarlier = wasSlower && isRecent;
      if (!keepsEarlier) measured = { at, slowness };
      return true;
    },
    /** Like `Clock.after`, for `limit` times the factor. A factor that rises meanwhile still counts. */
    after: (limit: Millis, run: () => void): (() => void) => {
      let cancel = () => {};
      // Waits one `limit` at a time, and reads the factor again after each. `done` counts the limits that have passed.
      const wait = (done: number): void => {
        const part = Math.min(1, factor() - done);
        if (part <= 0) run();
        else cancel = clock.after(limit * part, () => wait(done + part));
      };
      wait(0);
      return () => cancel();
    },
  };
};
