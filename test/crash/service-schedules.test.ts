import { expect, it } from 'vitest';
import { playSchedule } from '../simulation/play.ts';
import { parseSchedule } from '../simulation/schedule.ts';

const ALL = '20s restart-all anna';

/** The seed, the traits of the service `kv`, and what happens to it. */
const schedules = {
  'exits with 0 when weave stops': [3, 'check:exits', ALL],
  "crashes on the host's network": [3, 'check:host:crashes', ALL],
  'relapses after its first checks': [3, 'majority:check:unit:slow:relapses', ALL],
  'is still starting at the stop': [2, 'majority:rare-check:slow', `19s redeploy kv h1; ${ALL}`],
  'is unhealthy, and stays down after a reboot': [
    3,
    'check',
    '1s hang-replica kv h2 900s; 20s maintain anna h2',
  ],
  'fails while the question is open': [
    3,
    'majority:check',
    `${ALL}; seen:stop#3+0.5s hang-replica kv h1 900s`,
  ],
  'has --rm, and was just started again': [
    817,
    'majority:check:rm:host:compose:slow:relapses',
    '100s restart-all anna; 90s crash-replica kv h1 40s',
  ],
  'has --rm, and crashes just before the first stop, which is of its own peer': [
    3,
    'majority:check:rm',
    `${ALL}; seen:stop#1+0.1s crash-replica kv h1 900s`,
  ],
  'is out already': [3, 'majority:check', '1s hang-replica kv h1 900s; 20s remove anna h2'],
};

it.each(Object.entries(schedules))('keeps or names a replica that %s', async (_, [seed, traits, events]) => {
  const schedule = `seed ${seed} peers 3 spares 0 services; 0s service kv:${traits} all; ${events}`;
  const { violation, lines } = await playSchedule(parseSchedule(schedule));
  expect(violation).toBeNull();
  expect(lines.join('\n')).toContain('sees finished');
});
