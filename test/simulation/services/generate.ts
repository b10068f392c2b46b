import { seededRandom } from '../../../source/demo/world/random.ts';
import { RESTART_HOOKS } from '../hooks/generate.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';
import { type ServiceTrait, SHORT_START } from './traits.ts';

/** When the change begins, in seconds. Docker has called a replica unhealthy by then, even with rare checks. */
const START = 100;

/** Draws one change under one or two services. Half of the sites have hooks, and in a third of the runs nothing fails. */
export const generateServices = (seed: number): Schedule => {
  const random = seededRandom(seed);
  const pick = <const T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const some = <const T>(chance: number, ...items: T[]) => (random.next() < chance ? items : []);
  const peer = () => `h${1 + random.below(3)}`;
  const isCalm = seed % 3 === 0;
  const hasHooks = seed % 2 === 0;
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

  const inDrain = () => `seen:drain#${pick(1, 1, 2, 3)}+${pick(0, 2, 8)}s`;
  const incident = () => {
    const when = pick(
      `${pick(1, START - 10, START - 3)}s`,
      `seen:stop#${1 + random.below(3)}+${pick(0.5, 2, 5)}s`,
      `ran:unit-stop#${1 + random.below(2)}+${pick(0, 4, 9, 20)}s`,
      ...(hasHooks ? [inDrain(), inDrain()] : []),
    );
    if (hasHooks && random.next() < 0.4)
      return pick(
        ...RESTART_HOOKS.map((name) => `${when} break-${name} ${peer()} ${pick(15, 40, 200)}s`),
        `1s break-after-start ${pick('h1', peer())} 300s`,
        `ran:unit-stop#${1 + random.below(2)} delete-after-start receiver`,
      );
    const replica = `${pick(...names)} ${peer()}`;
    const fault = pick(
      'hang-replica',
      'hang-replica',
      'crash-replica',
      'stop-replica',
      'hang-start',
      'hang-start',
      'hang-stop',
    );
    return random.next() < 0.7
      ? `${when} ${fault} ${replica} ${pick(15, 40, 900, 900)}s`
      : `${when} ${pick('redeploy', 'roll-out', 'delete-replica')} ${replica}`;
  };
  const other = isCalm
    ? pick(`restart anna ${peer()}`, 'restart-together anna')
    : pick(
        `${pick('restart', 'remove')} anna ${peer()}`,
        `${pick('set-rolling', 'upgrade', 'restart-together')} anna`,
      );
  const withReboots = pick('patch-day anna', `maintain anna ${peer()}`, `maintain anna ${peer()}`);
  const drainTime = pick(3, 15, 15, 45, 120);
  const stop = `ran:unit-stop#${1 + random.below(2)}`;
  const drain = inDrain();
  const handOver = pick(
    [`${stop}+${pick(0, 9)}s crash anna`, `${stop}+25s resume ben`],
    ...(hasHooks
      ? [
          [
            `${drain} ${pick('crash', 'pause')} anna`,
            ...some(0.5, `${drain.split('+')[0]}+${drainTime + 25}s resume ben`),
          ],
          [`${drain} ${pick('crash', 'pause')} anna`],
          ...(isCalm
            ? []
            : [[`${stop} hang-start kv receiver 240s`, `${stop} crash anna`], [`${drain} cut anna all 20s`]]),
        ]
      : []),
  );
  return parseSchedule(
    [
      `seed ${seed} peers 3 spares 0 services hasty`,
      ...names.map(service),
      ...some(isCalm ? 0.8 : 0.3, `${START - 30}s jobs ${jobs} ${pick('all', peer())}`),
      ...some(hasHooks ? 0.6 : 0, '0s hooks all'),
      ...(hasHooks ? [`0s drains ${pick('all', 'all', 'all', peer())} ${drainTime}s`] : []),
      `${START}s ${pick('restart-all anna', 'restart-all anna', other, withReboots)}`,
      ...some(
        isCalm ? 0.3 : 0,
        `${pick(`${START - 2}s`, 'seen:stop#2')} hang-start kv ${peer()} ${pick(3, SHORT_START / 1000)}s`,
      ),
      ...Array.from({ length: isCalm ? 0 : pick(0, 1, 1, 2, 3) }, incident),
      ...some(hasHooks ? 0.35 : 0.15, ...handOver),
      ...some(isCalm ? 0 : 0.1, `${hasHooks ? inDrain() : `${stop}+20s`} reboot ${peer()} ${pick(25, 60)}s`),
    ].join(';'),
  );
};
