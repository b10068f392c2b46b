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
  'has a unit that would start a removed weave': [3, 'unit', '20s remove anna h3'],
  'hangs in the start of its unit': [3, 'majority:unit', '1s hang-start kv h3 900s; 20s restart anna h2'],
  'hangs in the stop of its unit': [3, 'majority:unit', '1s hang-stop kv h3 900s; 20s restart anna h2'],
  'was created, and never started': [3, 'majority:policy', '1s hang-start kv h3 900s; 20s restart anna h2'],
  'is created a few seconds before its start': [
    3,
    'majority',
    '19s hang-start kv h3 8s; 20s restart anna h2',
  ],
  'starts for a few seconds': [3, 'majority:unit', '19s hang-start kv h3 8s; 20s restart anna h2'],
};

it.each(Object.entries(schedules))('keeps or names a replica that %s', async (_, [seed, traits, events]) => {
  const schedule = `seed ${seed} peers 3 spares 0 services; 0s service kv:${traits} all; ${events}`;
  const { violation, lines } = await playSchedule(parseSchedule(schedule));
  expect(violation).toBeNull();
  expect(lines.join('\n')).toContain('sees finished');
});

const KV = '0s service kv:majority:check:unit all; 0s hooks all; 0s drains all 30s';
const ONE = '20s restart anna h2';

/** What happens to a service with hooks, and a line that the run must have. */
const withHooks = {
  'a replica fails during a drain': [`${ONE}; seen:drain#1+2s hang-replica kv h3 900s`, 'accepts: '],
  'ready fails during a drain': [`${ONE}; seen:drain#1+2s break-ready h3 60s`, 'sees finished'],
  'after-start is skipped': [`1s break-after-start h1 400s; ${ALL}`, 'sees finished'],
  'after-start fails to the end': [`1s break-after-start h2 200s; ${ONE}`, 'sees hook-after-start failed'],
  'after-start is deleted in a maintenance': [
    '20s maintain anna h2; ran:unit-stop#1 delete-after-start h2',
    'sees hook-after-start',
  ],
  'a unit takes four minutes to start, without a console': [
    `${ONE}; ran:unit-stop#1 hang-start kv h2 240s; ran:unit-stop#1 crash anna`,
    'hook-after-start with exit code 1',
  ],
  'the console is killed in a drain': [`${ONE}; seen:drain#1+2s crash anna`, 'h2 begins its drain'],
  'the change is paused in a drain': [`${ONE}; seen:drain#1+2s pause anna`, 'sees paused'],
  'the link is cut in a long drain': [
    `1s drains all 120s; ${ONE}; seen:drain#1+8s cut anna all 20s`,
    'sees finished',
  ],
  'each host is rebooted': ['20s patch-day anna', 'sees finished'],
};

it.each(Object.entries(withHooks))(
  'keeps a service, and names each drained host, if %s',
  async (_, [events, line]) => {
    const { violation, lines } = await playSchedule(
      parseSchedule(`seed 1 peers 3 spares 0 services; ${KV}; ${events}`),
    );
    expect(violation).toBeNull();
    expect(lines.join('\n')).toContain(line);
  },
);

it("starts a plain container on the host's network again after a reboot", async () => {
  const schedule = 'seed 3 peers 3 spares 0 services; 0s service nginx:host h2; 20s maintain anna h2';
  const { violation, lines } = await playSchedule(parseSchedule(schedule));
  expect(violation).toBeNull();
  expect(lines.join('\n')).toContain('sees finished');
});

/** The seed and the events of runs in which the search has found a fault. */
const found = {
  'the first jobs of a series have passed their health checks': [
    273,
    '0s service kv h1,h3; 70s jobs cron:check h3; 100s maintain anna h1',
  ],
  'the stopped replica is of a newer version': [
    535,
    '0s service kv:majority:policy:attach all; 100s patch-day anna; 1s roll-out kv h3; 90s stop-replica kv h3 15s',
  ],
  'a service has ended among many jobs': [
    563,
    '0s service kv:host:exits h2,h3; 70s jobs cron:check all; 100s restart-all anna',
  ],
  'the containers that serve in place of deleted ones come and go': [
    777,
    '0s service kv:rare-check:unit:slow h2,h3; 70s jobs cron:rm:check all; 100s restart-all anna; seen:stop#2 hang-start kv h2 3s',
  ],
  'a drain outlasts a cut link and a retry': [
    850,
    '0s drains h1 120s; 100s patch-day anna; seen:drain#1+2s cut anna all 20s',
  ],
  'weave is back from a reboot before its host is read again': [
    552,
    '0s service kv:rare-check:policy h2; 0s drains all 15s; 100s patch-day anna',
  ],
  'a replica has hung in its start since before the change': [
    703,
    '0s service kv:majority:check:policy:attach all; 100s patch-day anna; ran:unit-stop#2+9s hang-start kv h3 40s; 1s hang-start kv h3 900s',
  ],
  'a replica is stopped just before the change': [
    827,
    '0s service kv:majority:rare-check:policy all; 0s service api:check:unit:exits h1,h2; 100s restart-all anna; ran:unit-stop#2+0s hang-stop api h1 15s; 90s stop-replica api h1 40s',
  ],
  'the watchdog of one drain waits for the end of the next': [
    200464,
    '0s service api:majority:check:unit:host:relapses all; 0s drains all 120s; 100s restart-all anna; 90s break-after-start h2 200s; seen:drain#3+2s cut anna all 20s',
  ],
  'after-start is edited during a reboot, and so needs a key': [
    10000246,
    '0s service kv:majority:rare-check:policy:attach:compose all; 0s drains all 15s; 100s patch-day anna; ran:unit-stop#1+0s stop-replica kv h2 40s; 1s break-after-start h2 300s; seen:drain#1+8s reboot h1 25s',
  ],
  'the last replica that serves was just deployed, and another has yet to start': [
    10000430,
    '0s service kv:attach all; 0s hooks all; 100s upgrade anna; seen:drain#1+0s hang-start kv h2 900s; 90s hang-start kv h3 900s; 97s redeploy kv h1',
  ],
  'the only other replica of a service was just deployed under a name with its version': [
    10000573,
    '0s service kv:host:exits h1,h3; 100s restart-all anna; 90s roll-out kv h3',
  ],
  'a new version takes over while the old one still serves': [
    10000805,
    '0s service kv:rare-check:policy h2,h3; 100s restart-all anna; ran:unit-stop#2+4s roll-out kv h2',
  ],
  'Docker delays the restart of what has crashed during a long maintenance': [
    10000813,
    '0s service kv:majority:policy:crashes all; 100s patch-day anna; ran:unit-stop#1+0s crash anna; ran:unit-stop#1+25s resume ben',
  ],
  'a replica fails again just when it has been back for long enough': [
    10001073,
    '0s service kv:majority:unit:attach all; 100s restart-all anna; seen:stop#2 hang-start kv h1 3s',
  ],
  'a new version relapses before it takes over': [
    10001375,
    '0s service kv:majority:check:crashes:relapses all; 100s restart anna h3; 97s roll-out kv h2',
  ],
  'one drain is cut off, and a reboot ends the next': [
    866,
    '0s drains all 120s; 100s maintain anna h2; seen:drain#1+8s cut anna all 20s; seen:drain#2+2s reboot h2 60s',
  ],
  'the drain fails after a pause was asked for, and the operator tries again': [
    10002226,
    '0s drains all 45s; 100s restart-all anna; seen:drain#2+2s pause anna; seen:drain#2+8s reboot h2 60s',
  ],
  'a replica that was accepted as crashing runs for a moment at its own stop': [
    10002392,
    '0s service kv:check:policy:compose:exits h1,h3; 0s drains all 120s; 100s restart-all anna; seen:stop#1+2s crash-replica kv h3 900s',
  ],
  "a deleted replica returns while another host's is lost": [
    10002638,
    '0s service kv:majority:check:rm:exits:slow all; 0s drains all 15s; 100s restart-all anna; seen:stop#1+0.5s stop-replica kv h3 40s',
  ],
  'a replica that is about to relapse was deployed just before the change': [
    10002641,
    '0s service kv:majority:check:rm:relapses all; 100s restart-all anna; 97s redeploy kv h2',
  ],
  "a replica that failed before the first stop returns while another host's is lost": [
    10002688,
    '0s service kv:majority:check:rm:slow all; 0s drains all 3s; 100s patch-day anna; seen:drain#1+0s crash-replica kv h2 15s',
  ],
  "a replica that was stopped before the first stop is started while another host's is lost": [
    10002688,
    '0s service kv:majority:check:exits:slow all; 0s drains all 15s; 100s restart-all anna; seen:stop#1+0.5s stop-replica kv h3 40s',
  ],
  'a replica is recreated within a second, soon after its return': [
    10003153,
    '0s service kv:majority:policy:compose:exits all; 100s restart-all anna; ran:unit-stop#2+9s redeploy kv h2',
  ],
  'a replica that was unhealthy before its stop is recreated after it, and hangs': [
    10003079,
    '0s service kv:majority:rare-check:rm:attach:slow all; 100s restart-all anna; seen:stop#1+0.5s hang-stop kv h1 900s; 90s hang-start kv h3 40s; seen:stop#2+2s hang-start kv h1 900s',
  ],
  "a replica that was deleted before the change returns while another host's is lost": [
    10004227,
    '0s service api:rare-check:rm:attach:compose h1,h3; 100s restart-all anna; 90s crash-replica api h3 40s; ran:unit-stop#1+20s reboot h1 60s',
  ],
  "a replica that crashed before the change is started while another host's is lost": [
    10004815,
    '0s service kv:majority:compose:crashes all; 100s restart-all anna; 97s crash-replica kv h2 15s',
  ],
  'a replica hangs in its start during a rollout of another version': [
    10004549,
    '0s service kv:majority:check all; 100s maintain anna h3; 97s roll-out kv h3; 97s hang-start kv h1 900s',
  ],
  'a replica crashes just before the stop of its host, and is deleted after it': [
    10007861,
    '0s service kv:crashes h1,h3; 100s restart-all anna; seen:stop#1+2s crash-replica kv h1 900s; ran:unit-stop#1+4s delete-replica kv h1',
  ],
  'a host reboots after its restart, while no console watches': [
    10004591,
    '0s service kv:majority:unit:attach:crashes all; 100s restart-all anna; ran:unit-stop#2+0s crash anna; ran:unit-stop#2+25s resume ben; ran:unit-stop#2+20s reboot h2 25s',
  ],
};

it.each(Object.entries(found))('keeps its promises if %s', async (_, [seed, events]) => {
  const schedule = `seed ${seed} peers 3 spares 0 services; ${events}`;
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});
