import { seededRandom } from '../../../source/demo/world/random.ts';
import { EVENING } from '../plots.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';

const ROLLING = ['restart-all anna', 'set-rolling anna', 'upgrade anna'];
const OTHERS = ['restart anna h2', 'maintain anna h2', 'password anna', 'restart-together anna'];

/** Draws a change that restarts weave under a service with a replica on each peer. */
export const generateWithApplications = (seed: number): Schedule => {
  const random = seededRandom(seed);
  const pick = <T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const some = (chance: number, ...lines: string[]) => (random.next() < chance ? lines : []);
  const peer = () => `h${1 + random.below(3)}`;
  const when = pick(
    `${pick('sent', 'ran')}:change#${1 + random.below(9)}`,
    `seen:traffic#${2 + random.below(2)}`,
  );
  const lines = [
    `seed ${seed} peers 3 spares 0 hasty`,
    '0s replicas all',
    ...some(0.3, `1s break-app ${pick('h1', peer())} ${pick(110, 140, 900)}s`),
    ...some(0.2, `1s stop-app ${peer()}`),
    `${EVENING}s ${pick(...ROLLING, ...ROLLING, ...OTHERS)}`,
    ...pick(
      [`${when} crash sender`, `${when}+${pick(11, 15, 60)}s resume ben`],
      [`${when} pause sender`, `${when}+15s resume ben`],
      [`${when} ${pick('cut', 'mute')} sender ${pick('all', peer())} ${pick(1, 7, 20)}s`],
      [`${when} ${pick('reboot', 'kill', 'stall')} ${peer()} 12s`],
      [`${when}+4s restore sender`],
    ),
  ];
  return parseSchedule(lines.join(';'));
};
