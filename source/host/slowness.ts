import type { Millis } from '../base/time.ts';
import type { HostConfig } from './inventory.ts';

// An overloaded host needs longer time limits, or it would seem broken. This file measures by which factor, from the
// first output of the probe.

/** How slow a host was seen to be. A host that is quick has no such value. */
export type Slowness = {
  /** How many times the usual time limits it needs. */
  readonly factor: number;
  /** How long it took to start a command, or a program within a command. */
  readonly startTime: Millis;
  /** Its load average over a minute, and the number of its processors. */
  readonly load?: { readonly average: number; readonly processors: number };
};

/**
 * The usual time limit of weave's report.
 * The setting `timeoutMs` raises all limits in the same proportion as this one.
 */
export const USUAL_TIMEOUT: Millis = 5_000;

/** The factor from which a host counts as slow. */
const MIN_SLOWNESS = 3;

/** The most by which a host can raise its own time limits. `probe/common.sh` has the same number. */
export const MAX_SLOWNESS = 10;

/** Returns the factor for all time limits of a host: that of its config, times what it was seen to need. */
export const limitFactor = ({ timeout = USUAL_TIMEOUT }: HostConfig, seen = 1): number =>
  (timeout / USUAL_TIMEOUT) * seen;

/**
 * Matches the line that the probe prints before anything else: the hundredths of a second for one program, load and
 * processors. `= pace 4 12.50 2` means 40 ms, at a load of 12.5 on 2 processors.
 */
export const PACE_LINE = /^= pace (\d{1,6})(?: (\d{1,5}\.\d\d) ([1-9]\d{0,4}))?.*\n/m;

/**
 * Returns the slowness of a host from the probe's first line, which came `delay` after the probe was sent.
 * Only the start of a command counts, and not its duration: a Docker or weave that hangs must not pass for a slow host.
 */
export const measureSlowness = (paceLine: RegExpExecArray, delay: Millis): Slowness | undefined => {
  const [, hundredths, average, processors] = paceLine;
  // The factor grows by 1 for each 10 ms that a program takes to start, or for each 2 s that the command took.
  const programFactor = Number(hundredths);
  const commandFactor = Math.floor(delay / 2_000);
  const factor = Math.min(MAX_SLOWNESS, Math.max(programFactor, commandFactor));
  if (factor < MIN_SLOWNESS) return undefined;
  const load = average ? { average: Number(average), processors: Number(processors) } : undefined;
  return { factor, startTime: Math.max(delay, Number(hundredths) * 10), load };
};
