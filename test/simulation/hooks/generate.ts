import { seededRandom } from '../../../source/demo/world/random.ts';
import { HOOK_NAMES } from '../../../source/host/hooks.ts';
import { EVENING } from '../plots.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';

/** The hooks that any restart runs. */
export const RESTART_HOOKS = HOOK_NAMES.filter((name) => name !== 'patch');

const ON_ALL = ['restart-all', 'restart-together', 'set-rolling', 'password', 'upgrade'];
const ON_ONE = ['restart', 'maintain', 'remove'];

/** Draws a change on peers with hooks, of which one may fail for a while, or be deleted. */
export const generateWithHooks = (seed: number): Schedule => {
  const random = seededRandom(seed);
  const pick = <T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const peer = () => `h${1 + random.below(3)}`;
  const when = `${pick('sent', 'ran')}:change#${1 + random.below(pick(3, 9))}`;
  const lines = [
    `seed ${seed} peers 3 spares 0 hasty`,
    `0s hooks ${pick('all', 'all', 'h2')}`,
    ...pick([], [`1s break-${pick(...RESTART_HOOKS)} h2 ${pick(90, 120, 200)}s`]),
    `${EVENING}s ${pick(...ON_ALL.map((verb) => `${verb} anna`), ...ON_ONE.map((verb) => `${verb} anna h2`))}`,
    ...pick(
      [`${when} crash sender`, `${when}+${pick(11, 60)}s resume ben`],
      [`${when} pause sender`, `${when}+15s resume ben`],
      [`${when} ${pick('cut', 'mute')} sender ${pick('all', peer())} ${pick(1, 7, 20)}s`],
      [`${when} ${pick('reboot', 'stall')} ${peer()} 12s`],
      [`${when}+4s ${pick('restore', 'give-up')} sender`],
      [`${when} split receiver ${pick(20, 100, 400)}s`],
      [`${when} split receiver ${pick(20, 100)}s`, `${when} ${pick('crash', 'pause')} sender`],
      [`seen:traffic#1 delete-after-start ${pick('h2', peer())}`],
    ),
  ];
  return parseSchedule(lines.join(';'));
};
