import { execFile } from 'node:child_process';
import { expect, it } from 'vitest';
import { generate } from '../../simulation/generate.ts';
import type { plants } from '../../simulation/plants.ts';
import { playSchedule } from '../../simulation/play.ts';
import { withPlayers } from '../../simulation/players.ts';
import { parseSchedule } from '../../simulation/schedule.ts';
import { search } from '../../simulation/search.ts';

const simulate = (...args: string[]) =>
  new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) =>
    execFile(
      process.execPath,
      ['--no-turbofan', 'test/simulation/main.ts', '--workers=1', ...args],
      (error, stdout, stderr) => resolve({ code: error?.code ?? 0, stdout, stderr }),
    ),
  );

/** Each search starts shortly before its first find. With another generator it only takes longer. */
const searches: Record<
  Exclude<
    keyof typeof plants,
    | 'rest-after-fault'
    | 'old-fault-blocks'
    | 'any-cause-accepted'
    | 'rmpeer-twice'
    | 'dead-end'
    | 'removed-comes-back'
    | 'no-way-on'
    | 'failed-unit-ignored'
    | 'always-stale'
    | 'sync-brings-back'
    | 'quiet-return'
    | 'stays-drained'
    | 'no-time-to-start'
    | 'quiet-debt'
    | 'always-calm'
    | 'blind-wait'
    | 'hasty-alarm'
    | 'pause-ignored'
    | 'return-asks'
    | 'quiet-loss'
    | 'downtime-from-first-attempt'
    | 'short-downtime'
    | 'consent-outlives-failure'
  >,
  readonly [invariant: string, seed: number]
> = {
  'half-lock': ['locked', 25],
  'lock-comes-back': ['locked', 172],
  'second-patch': ['patched-once', 17],
  'no-fence': ['locked', 46],
  'repeated-step': ['confirmed', 1],
  'short-list': ['peers-kept', 86],
  'member-retired': ['peers-kept', 8],
  'green-header': ['verdict', 105],
  'quiet-end': ['proved', 16],
  'units-stay-down': ['units-back', 10],
  'no-health-wait': ['replica-back', 10],
  'two-commands': ['outage', 1],
  'password-on-record': ['secret', 2],
  'new-risk-unasked': ['counted', 43],
  'old-proof': ['last-one-back', 63],
  'reset-by-report': ['heir-reached', 83],
  'test-misses-peer': ['old-fault-named', 3],
};

const printedIn = (stdout: string): string => /--schedule '(.*)'$/m.exec(stdout)?.[1] ?? '';

it.each(Object.entries(searches))('finds the planted fault %s', async (plant, [invariant, seed]) => {
  const { code, stdout } = await simulate(`--plant=${plant}`, `--seed=${seed}`, '--runs=2000');
  expect(stdout).toContain(`VIOLATION of ${invariant}: `);
  expect(code).toBe(1);
  const withoutPlant = await playSchedule(parseSchedule(printedIn(stdout)));
  expect(withoutPlant.violation).toBeNull();
});

// The mark on the first executor is a second guard, so that host must be out of reach.
it('notices the planted fault rmpeer-twice', async () => {
  const schedule = [
    'seed 29 peers 5; 0s die h2; 70s remove-dead anna h2; sent:weave-rmpeer#1 split receiver 300s',
    'ran:weave-rmpeer#1 kill receiver 300s; ran:weave-rmpeer#1 cut ben receiver 300s; ran:weave-rmpeer#1 crash sender',
    'ran:weave-rmpeer#1+60s unlock ben; ran:weave-rmpeer#1+70s remove-dead ben h2',
  ].join('; ');
  expect((await simulate('--plant=rmpeer-twice', '--schedule', schedule)).stdout).toContain(
    'VIOLATION of rmpeer-once: ',
  );
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it.each([
  ['that the config has', '110s come-back h4'],
  ['that the config lacks', 'seen:calm#1 come-back h4'],
])('notices the planted fault quiet-return of a host %s', async (_, event) => {
  const schedule = `seed 1 peers 4 literal; 0s die h4; 70s remove-dead anna h4; ${event}`;
  expect((await simulate('--plant=quiet-return', '--schedule', schedule)).stdout).toContain(
    'VIOLATION of one-owner: ',
  );
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it('notices the planted fault failed-unit-ignored', async () => {
  const schedule = 'seed 1 peers 3; 0s replicas all; 1s break-app h1 900s; 70s restart-all anna';
  expect((await simulate('--plant=failed-unit-ignored', '--schedule', schedule)).stdout).toContain(
    'VIOLATION of service-kept: anna stopped weave on h2',
  );
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it.each([
  ['stays-drained', '70s restart anna h2; ran:unit-stop#1 crash anna'],
  [
    'quiet-debt',
    '1s break-after-start h2 200s; 70s restart anna h2; seen:hook-after-start#1+1s give-up anna',
  ],
])('notices the planted fault %s', async (plant, events) => {
  const schedule = `seed 1 peers 3; 0s hooks all; ${events}`;
  expect((await simulate(`--plant=${plant}`, '--schedule', schedule)).stdout).toContain(
    'VIOLATION of hook-owed: ',
  );
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it.each([
  ['always-calm', 'true-wait', 'never-return h2'],
  ['blind-wait', 'cause-named', 'return-rekeyed h2 100s'],
  ['hasty-alarm', 'no-alarm', 'return-booting h2 25s'],
])('notices the planted fault %s', async (plant, invariant, event) => {
  const schedule = `seed 1 peers 3 services returns; 20s maintain anna h2; 1s ${event}`;
  expect((await simulate(`--plant=${plant}`, '--schedule', schedule)).stdout).toContain(
    `VIOLATION of ${invariant}: `,
  );
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it.each([
  ['pause-ignored', 'put-back', 'maintain anna h1; seen:drain#1+0s pause anna'],
  ['return-asks', 'no-key', 'patch-day anna'],
  [
    'quiet-loss',
    'loss-named',
    'restart anna h1; 0s service kv:policy all; ran:unit-stop#1+0s crash-replica kv h1 900s',
  ],
])('notices the planted fault %s', async (plant, invariant, events) => {
  const schedule = `seed 1 peers 3 spares 0 services; 0s drains all 15s; 100s ${events}`;
  expect((await simulate(`--plant=${plant}`, '--schedule', schedule)).stdout).toContain(
    `VIOLATION of ${invariant}: `,
  );
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it('notices the planted fault no-time-to-start', async () => {
  const events = '0s service kv:majority:unit all; 19s hang-start kv h3 8s; 20s restart anna h2';
  const schedule = `seed 3 peers 3 spares 0 services; ${events}`;
  expect((await simulate('--plant=no-time-to-start', '--schedule', schedule)).stdout).toContain(
    'VIOLATION of no-needless-question: ',
  );
});

it.each([
  [
    'downtime-from-first-attempt',
    '0s service kv:unit all; 0s drains all 15s; 1s break-before-stop h2 200s; 100s restart anna h2',
    'was never away for more than',
  ],
  ['short-downtime', '0s service kv:check:policy all; 100s patch-day anna', 'was down or cut off for'],
])('notices the planted fault %s', async (plant, events, flaw) => {
  const { stdout } = await simulate(
    `--plant=${plant}`,
    '--schedule',
    `seed 1 peers 3 spares 0 services; ${events}`,
  );
  expect(stdout).toMatch(new RegExp(`VIOLATION of true-downtime: .*${flaw}`));
});

// Only a patient person sees a blocked step become ready, so a search would take long.
it('notices the planted fault rest-after-fault', async () => {
  const schedule = 'seed 3 peers 3 strict; 1s password anna; ran:write-environment#1 cut anna h2 2s';
  expect((await simulate('--plant=rest-after-fault', '--schedule', schedule)).stdout).toContain(
    'VIOLATION of confirmed: ',
  );
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it('notices the planted fault consent-outlives-failure', async () => {
  const schedule =
    'seed 141168 peers 4 hasty; 0s reinstall h2; 70s replace anna h2; sent:change#4 mute anna h3,h4 20s';
  expect((await simulate('--plant=consent-outlives-failure', '--schedule', schedule)).stdout).toContain(
    "VIOLATION of confirmed: anna's mark-reclaimed on h3",
  );
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it('notices the planted fault any-cause-accepted', async () => {
  const { stdout } = await simulate(
    '--plant=any-cause-accepted',
    '--schedule',
    'seed 1 peers 2; 70s restart-all anna',
  );
  expect(stdout).toContain('VIOLATION of checked: ');
});

it('notices the planted fault old-fault-blocks beside a path that could not be tested', async () => {
  const schedule =
    'seed 10002853 peers 3 encrypted names; 70s set-mtu anna; sent:write-environment#1 reboot h3 150s; sent:write-environment#1+80s resume ben; 300s kill h1 30s; 311s password ben';
  expect((await simulate('--plant=old-fault-blocks', '--schedule', schedule)).stdout).toContain(
    'VIOLATION of resumable: ',
  );
});

it.each([
  ['no-way-on', '0s die h3,h4,h5', 'has a wrong PEERS'],
  ['dead-end', '0s die h3; 70s remove-dead anna h3; sent:weave-rmpeer#1 die receiver', 'has a wrong PEERS'],
  [
    'removed-comes-back',
    '70s remove ben h3; ran:weave-reset#1+2s give-up ben',
    'h3 was removed, and is back',
  ],
])('notices the planted fault %s on a bad day, and prints the last screen', async (plant, events, flaw) => {
  const schedule = `seed 1 peers 5 literal; ${events}`;
  const { stdout } = await simulate(`--plant=${plant}`, '--schedule', schedule);
  expect(stdout).toMatch(new RegExp(`VIOLATION of way-out: .*${flaw}.*The last screen:\\n\\[dashboard`));
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it.each([
  [
    'always-stale',
    'seen:calm#1 die h3; seen:calm#2 reimage h3; seen:calm#2+20s hand-add h3',
    'is called stale',
  ],
  ['sync-brings-back', 'seen:calm#1 hand-remove h3; seen:calm#1+20s hand-reboot h3', 'brings the removed'],
])('notices the planted fault %s beside a colleague', async (plant, events, flaw) => {
  const schedule = `seed 1 peers 3 literal colleague; ${events}`;
  const { stdout } = await simulate(`--plant=${plant}`, '--schedule', schedule);
  expect(stdout).toMatch(new RegExp(`VIOLATION of true-advice: .*${flaw}`));
  expect((await playSchedule(parseSchedule(schedule))).violation).toBeNull();
});

it('prints a shorter schedule, and the command that repeats the failure', async () => {
  const { stdout } = await simulate('--plant=short-list', '--seed=86');
  const schedule = printedIn(stdout);
  const { seed, events } = parseSchedule(schedule);
  expect(events.length).toBeLessThan(generate(seed).events.length);
  expect(stdout).toContain(`npm run simulate -- --plant short-list --schedule '${schedule}'`);
  const again = await simulate('--plant', 'short-list', '--schedule', schedule);
  expect([again.code, again.stdout.split('\n').at(-2)]).toEqual([1, stdout.split('\n')[0]]);
});

it('goes on after a violation, and groups what it finds by invariant', async () => {
  const broken: Record<number, string> = { 2: 'way-out', 3: 'locked', 5: 'way-out' };
  const play = async ({ seed }: { seed: number }) => ({
    lines: [],
    counts: { runs: 1 },
    violation: broken[seed] ? { invariant: broken[seed], text: '' } : null,
  });
  const told: number[] = [];
  const { counts, groups } = await search(
    { seed: 1, runs: 6, draw: generate, stopsAtFirst: false, onViolation: (seed) => told.push(seed) },
    [play, play],
  );
  expect([counts, told]).toEqual([{ runs: 6 }, [2, 3, 5]]);
  expect(groups).toMatchObject([
    { invariant: 'way-out', seeds: [2, 5], example: { schedule: { seed: 2, events: [] } } },
    { invariant: 'locked', seeds: [3] },
  ]);
});

it('plays the same runs in its bundle, where pure functions remember their results', () =>
  withPlayers(1, undefined, async ([play]) => {
    for (let seed = 1; seed <= 20; seed += 1)
      expect((await play?.(generate(seed)))?.lines).toEqual((await playSchedule(generate(seed))).lines);
  }));

it('gets changes done, and into trouble', async () => {
  const { code, stdout } = await simulate('--runs=100');
  expect([code, stdout.split('\n').at(-2)]).toEqual([0, 'No violation in 100 schedules from seed 1.']);
  for (const [group, counted] of Object.entries({
    'changes finished': ['add-peer', 'remove-peer', 'reclaim-peer', 'align', 'restart-peer'],
    commands: ['lost before their end', 'lost after their end', 'stopped by the fence', 'rmpeer'],
    people: ['refused', 'resumed', 'retried', 'skipped', 'unlocked by force'],
    'findings demanded': ['no owner', 'two owners'],
    'resumed after the faults': ['finished'],
  }))
    for (const what of counted) expect(stdout).toMatch(new RegExp(`^${group}:.* [1-9]\\d* ${what}`, 'm'));
});

it.each([
  ['--runs=0', 'a whole number from 1'],
  ['--seed=1.5', 'a whole number from 0'],
  ['--plant=tree', 'Allowed choices are half-lock, '],
  ['--schedule=tonight', 'a schedule begins like'],
  ['--fast', 'unknown option'],
])('refuses %s', async (argument, why) =>
  expect(await simulate(argument)).toEqual({ code: 2, stdout: '', stderr: expect.stringContaining(why) }),
);
