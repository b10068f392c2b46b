import { seededRandom } from '../../../source/demo/world/random.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';
import type { ServiceTrait } from './traits.ts';

/** When the change begins, in seconds. Docker has called a replica unhealthy by then, even with rare checks. */
const START = 100;

/** Draws one change under one or two services. In a third of the runs nothing fails. */
export const generateServices = (seed: number): Schedule => {
  const random = seededRandom(seed);
  const pick = <const T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const some = <const T>(chance: number, ...items: T[]) => (random.next() < chance ? items : []);
  const peer = () => `h${1 + random.below(3)}`;
  const isCalm = seed % 3 === 0;
  const spec = (name: string, ...traits: (ServiceTrait | null)[]) =>
    [name, ...traits.filter(Boolean)].join(':');

  const service = (name: string) => {
    const check = pick('check', 'check', 'check', 'rare-check', null, null);
    const keeper = pick('unit', 'unit', 'policy', 'policy', 'rm', null, null);
    const network = pick('host', 'attach', null, null, null);
    const mayEnd = !isCalm || (keeper === 'policy' && network !== 'attach');
    const needsMajority = random.next() < 0.6;
    const text = spec(
      name,
      needsMajority ? 'majority' : null,
      check,
      keeper,
      network,
      ...some(keeper === 'unit' ? 0 : 0.3, 'compose'),
      ...some(mayEnd ? 0.3 : 0, pick('exits', 'crashes')),
      ...some(check ? 0.4 : 0, 'slow'),
      ...some(check === 'check' && !isCalm ? 0.2 : 0, 'relapses'),
    );
    return `0s service ${text} ${needsMajority ? 'all' : pick('all', 'h1,h2', 'h1,h3', 'h2,h3', peer())}`;
  };
  const names = ['kv', ...some(0.4, 'api')];
  // A job may have the image of a service, and so its health check.
  const jobs = spec(
    pick('cron', 'kv'),
    pick('rm', null),
    pick('check', 'rare-check', null),
    ...some(0.2, 'host'),
  );

  const incident = () => {
    const when = pick(
      `${pick(1, START - 10, START - 3)}s`,
      `seen:stop#${1 + random.below(3)}+${pick(0.5, 2, 5)}s`,
      `ran:unit-stop#${1 + random.below(2)}+${pick(0, 4, 9, 20)}s`,
    );
    const replica = `${pick(...names)} ${peer()}`;
    return random.next() < 0.6
      ? `${when} ${pick('hang', 'hang', 'crash', 'stop')}-replica ${replica} ${pick(15, 40, 900, 900)}s`
      : `${when} ${pick('redeploy', 'roll-out', 'delete-replica')} ${replica}`;
  };
  const other = isCalm
    ? pick(`restart anna ${peer()}`, 'restart-together anna')
    : pick(
        `${pick('restart', 'remove')} anna ${peer()}`,
        `maintain anna ${peer()}`,
        `${pick('set-rolling', 'upgrade', 'restart-together')} anna`,
      );
  const handOver = `ran:unit-stop#${1 + random.below(2)}`;
  return parseSchedule(
    [
      `seed ${seed} peers 3 spares 0 services`,
      ...names.map(service),
      ...some(isCalm ? 0.8 : 0.3, `${START - 30}s jobs ${jobs} ${pick('all', peer())}`),
      `${START}s ${random.next() < 0.7 ? 'restart-all anna' : other}`,
      ...Array.from({ length: isCalm ? 0 : pick(0, 1, 1, 2, 3) }, incident),
      ...some(0.15, `${handOver}+${pick(0, 9)}s crash anna`, `${handOver}+25s resume ben`),
    ].join(';'),
  );
};
