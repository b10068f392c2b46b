import { performance } from 'node:perf_hooks';
import type { Clock } from '../base/time.ts';

/** The real clock, timers and random numbers of this machine. */
export const systemClock: Clock = {
  now: () => performance.now(),
  wall: () => Date.now(),
  after: (delay, run) => {
    const timer = setTimeout(run, delay);
    return () => clearTimeout(timer);
  },
  random: () => Math.random(),
};
