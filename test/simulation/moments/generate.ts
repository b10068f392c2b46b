import { seededRandom } from '../../../source/demo/world/random.ts';
import { EVENING } from '../plots.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';

/** The share of all runs in which readings take time. */
const SLUGGISH_SHARE = 0.3;

/** Draws the trait `sluggish`. It has its own random numbers, so that a seed keeps its events. */
export const withReadingTime = (schedule: Schedule): Schedule =>
  seededRandom(schedule.seed ^ 0x51ed270b).next() < SLUGGISH_SHARE
    ? { ...schedule, traits: [...new Set([...schedule.traits, 'sluggish' as const])] }
    : schedule;

/** Draws one fault that begins between the evidence for a step and its command. */
export const generateBadMoment = (seed: number): Schedule => {
  const random = seededRandom(seed);
  const pick = <T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const some = (chance: number, ...lines: string[]) => (random.next() < chance ? lines : []);
  const [target, other] = random.shuffle(['h1', 'h2', 'h3']);
  const rolling = () => pick('restart-all anna', 'restart-all anna', 'set-rolling anna', 'upgrade anna');
  const removal = () => pick(`remove anna ${target}`, `remove anna ${target}`, `replace anna ${target},h4`);
  const anyStop = () => pick(rolling(), removal(), `${pick('restart', 'maintain')} anna ${target}`);
  const inQuestion = (fault: string) => [
    `seen:question#1 ponder sender ${pick(3, 8, 20)}s`,
    `seen:question#1+${pick(0.5, 2)}s ${fault}`,
  ];
  const cut = `split ${target} ${pick(40, 120)}s`;
  const moments = [
    () => [anyStop(), ...some(0.5, '0s containers all'), ...inQuestion('start-container receiver')],
    () => [
      rolling(),
      `ran:unit-start#${pick(1, 2)}+${pick(1.5, 2, 2.5)}s ${pick('udp', 'udp', 'split')} receiver ${pick(20, 120)}s`,
    ],
    () => [removal(), ...pick(inQuestion(cut), ['0s drains all 15s', `seen:drain#1+${pick(1, 8)}s ${cut}`])],
    () => [
      pick(`restart anna ${target}`, rolling()),
      `0s ${pick('drop-rule', 'bridge-down')} ${other} 200s`,
      `${EVENING}s cut anna ${other} ${pick(0, 0.3, 1)}s`,
    ],
  ];
  const [work, ...events] = pick(...moments)();
  return parseSchedule([`seed ${seed} peers 3 sluggish hasty`, `${EVENING}s ${work}`, ...events].join(';'));
};
