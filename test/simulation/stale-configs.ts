import { seededRandom } from '../../source/demo/world/random.ts';
import type { Schedule } from './schedule.ts';

const STALE_SHARE = 0.4;

/** The operators of these runs name hosts by what their configs have, or there is no cluster to ask. */
const NEEDS_WHOLE_CONFIG: Schedule['traits'] = ['new', 'apart', 'moved', 'names', 'two-networks'];

/** Draws the trait `stale`. It has its own random numbers, so that a seed keeps its events. */
export const withStaleConfigs = (schedule: Schedule): Schedule => {
  const isPossible = !schedule.traits.some((trait) => NEEDS_WHOLE_CONFIG.includes(trait));
  const isDrawn = seededRandom(schedule.seed ^ 0x2c1b3c6d).next() < STALE_SHARE;
  return isPossible && isDrawn ? { ...schedule, traits: [...schedule.traits, 'stale'] } : schedule;
};
