import { seededRandom } from '../../../source/demo/world/random.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';

/** When the change begins, in seconds. */
const START = 20;

/** Draws a maintenance from whose reboot a host returns changed, or not at all. With every fourth seed, nothing fails. */
export const generateReturns = (seed: number): Schedule => {
  const random = seededRandom(seed);
  const pick = <const T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const isCalm = seed % 4 === 0;
  const peers = seed % 20 === 0 ? 5 : 3;
  const host = `h${1 + random.below(peers)}`;
  const hasHooks = random.next() < 0.6;
  const lasts = `${pick(40, 100, 130)}s`;
  const fault = pick(
    `1s return-moved ${host}`,
    `1s return-rekeyed ${host} ${lasts}`,
    `1s return-refusing ${host} ${lasts}`,
    pick(`1s never-return ${host}`, `1s return-moved ${host}`),
    `ran:unit-stop#1 crash-replica kv ${host} ${pick(100, 160)}s`,
  );
  const isPatchDay = peers === 5 || random.next() < (isCalm ? 0.5 : 0.15);
  return parseSchedule(
    [
      `seed ${seed} peers ${peers} spares 0 services returns hasty`,
      `0s service kv:policy${pick('', ':check')} all`,
      ...(hasHooks ? [`0s drains all ${pick(1, 3, 15)}s`, '0s await-service all'] : []),
      `${START}s ${isPatchDay ? 'patch-day anna' : `maintain anna ${host}`}`,
      isCalm ? `1s return-booting ${pick(host, 'all')} ${pick(1, 16, 25)}s` : fault,
    ].join(';'),
  );
};
