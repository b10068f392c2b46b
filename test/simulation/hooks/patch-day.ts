import { seededRandom } from '../../../source/demo/world/random.ts';
import { EVENING } from '../plots.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';

/** Draws a maintenance that the hook patch does. The hook may fail, and a host may not return from its reboot. */
export const generateWithPatches = (seed: number): Schedule => {
  const random = seededRandom(seed);
  const pick = <T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const peer = () => `h${1 + random.below(3)}`;
  const when = `${pick('sent', 'ran')}:${pick('hook-patch', 'hook-patch', 'reboot', 'change')}#${1 + random.below(2)}`;
  const lines = [
    `seed ${seed} peers 3 spares 0 hasty patient`,
    ...pick([], ['0s hooks all']),
    ...pick([], ['0s containers all']),
    `0s patches ${pick('all', 'all', 'h1,h3')} ${pick(1, 8, 40)}s`,
    `0s new-kernel ${pick('all', 'h1', 'h2')}`,
    ...pick([], [], [`1s break-patch ${peer()} ${pick(100, 140, 900)}s`], [`1s never-return ${peer()}`]),
    `${EVENING}s ${pick('patch-day anna', 'patch-day anna', `maintain anna ${peer()}`)}`,
    ...pick(
      [],
      [`${when} crash sender`, `${when}+${pick(11, 60)}s resume ben`],
      [`${when} crash sender`, `${when}+11s unlock ben`, `${when}+12s restart ben ${peer()}`],
      [`${when} pause sender`, `${when}+15s resume ben`],
      [`${when} ${pick('cut', 'mute')} sender ${pick('all', 'receiver')} ${pick(1, 7, 20)}s`],
      [`${when}+0.5s reboot receiver 12s`],
    ),
  ];
  return parseSchedule(lines.join(';'));
};
