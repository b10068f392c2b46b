import { describe, expect, it } from 'vitest';
import { currentDowntimes } from '../../../source/change/applications/downtimes.ts';
import { describeEnded } from '../../../source/change/applications/ended.ts';
import { judgeHealth } from '../../../source/change/applications/health.ts';
import {
  describeMissingApplications,
  describeUncompared,
} from '../../../source/change/applications/problems.ts';
import { waiveAwaited } from '../../../source/change/decisions.ts';
import { commandOf } from '../../../source/change/steps/step.ts';
import { knownValue } from '../../../source/host/facts/known.ts';
import { migrateRecord } from '../../../source/lock/migrate.ts';
import {
  applicationsOf,
  exitEvent,
  FAILED,
  NEVER,
  STOPPED,
  stampAt,
  state,
  timeAt,
} from '../../support/cluster/applications.ts';
import { container } from '../../support/cluster/containers.ts';
import { host, stepOf } from '../../support/cluster/world.ts';
import {
  afterStart,
  contextAt,
  h2,
  type Lines,
  objections,
  restart,
  savedAtStop,
  shop,
  type TurnOptions,
  weave,
} from '../../support/plans/applications.ts';
import { textOf } from '../../support/plans/messages.ts';
import { lockRecord } from '../../support/plans/played-change.ts';
import { five, maintenanceOf } from '../../support/plans/steps.ts';

describe('after the start', () => {
  const STARTED = 'kept-unit started shop.service';
  const db = (given?: Parameters<typeof state>[1]) => [weave(), state('db', given)];
  const well = db({ health: 'healthy' });
  const owned = (given?: Parameters<typeof state>[1]) => state('db', { owner: 'shop.service', ...given });
  const since = (seconds: number) => `ActiveEnterTimestamp=${stampAt(seconds)}`;
  const until = (seconds: number) => `${STOPPED};InactiveEnterTimestamp=${stampAt(seconds)}`;
  const young = { started: -20 };
  const finished = (name: string) => [1, 2].map((n) => exitEvent(`${name}${n}`, 0, -30 * n, 'db'));
  const anew = { id: 'f'.repeat(12), started: 8 };

  it.each<[string, Lines, Lines, RegExp]>([
    [
      'a unit that is still stopped',
      shop(),
      [...shop(until(1)), STARTED],
      /is not running.*systemctl start shop.service/s,
    ],
    ['a unit that has only just started', shop(), shop(since(55)), /must keep running for 10s/],
    [
      'a unit that has failed, with its error',
      shop(),
      [...shop(FAILED), STARTED, 'unit-error shop.service bind: address already in use'],
      /has failed \(exit code 3\): bind: address already in use/,
    ],
    [
      'the same, without a secret',
      shop(),
      [...shop(FAILED), STARTED, 'unit-error shop.service invalid password=hunter2'],
      /password=\(removed\)/,
    ],
    [
      'a unit that systemd keeps restarting',
      shop(),
      shop(FAILED, 'ActiveState=activating;SubState=auto-restart'),
      /keeps failing/,
    ],
    [
      "a unit's container, without docker start",
      [...shop(), owned()],
      [...shop(since(8)), owned({ status: 'exited 0', ended: 1 })],
      /It belongs to shop.service\.$/,
    ],
    [
      'one whose error quotes its command',
      shop(),
      [...shop(FAILED), STARTED, 'unit-error shop.service docker: Error response from daemon: exec: hunter2'],
      /exec: \(removed\)/,
    ],
    ['an unhealthy container', well, db({ health: 'unhealthy' }), /is unhealthy/],
    [
      'a health check from after the start',
      well,
      db({ health: 'healthy', checks: [7] }),
      /no health check since weave is back/,
    ],
    [
      'a container that Docker calls healthy after a failed check',
      well,
      db({ health: 'healthy', checks: [20, -50] }),
      /failed its last health check/,
    ],
    [
      'a healthy container that exits with 0',
      well,
      db({ status: 'exited 0', ended: 3 }),
      /is not running \(exit code 0\)/,
    ],
    [
      'a young one with --rm, beside jobs of its image',
      [...db({ ...young, policy: 'rm', health: 'healthy' }), ...finished('job')],
      [weave(), exitEvent('db', 0, 3)],
      /no longer exists/,
    ],
    [
      'one that a job is taken to own',
      [...shop(STOPPED, 'Type=oneshot'), owned({ health: 'healthy' })],
      [...shop(STOPPED, 'Type=oneshot'), owned({ status: 'exited 0' })],
      /docker start db$/,
    ],
    [
      'one that was still starting',
      db({ ...young, health: 'starting' }),
      db({ ...young, health: 'starting' }),
      /is not healthy yet/,
    ],
    [
      'one that was still starting, and exits with 0',
      db({ ...young, health: 'starting' }),
      db({ status: 'exited 0', ended: 3 }),
      /is not running/,
    ],
    [
      'one that has passed only once since it failed',
      well,
      db({ health: 'healthy', checks: [-20, 55] }),
      /must keep passing/,
    ],
    [
      'a service that has started since',
      [weave(), state('web')],
      [...db({ started: 50, health: 'starting' }), state('web')],
      /is not healthy yet/,
    ],
    [
      'a container without a check that had run for long',
      db(),
      db({ status: 'exited 0', ended: 3 }),
      /is not running/,
    ],
    [
      'a young one with a restart policy',
      db({ ...young, policy: 'on-failure' }),
      db({ status: 'exited 0', ended: 3 }),
      /is not running/,
    ],
    [
      'a unit that had run for long, and ends in order',
      shop(),
      [...shop(until(30)), STARTED],
      /is not running/,
    ],
    ['a healthy container that has vanished', well, [weave()], /no longer exists/],
    [
      'a young container that has crashed',
      db(young),
      db({ status: 'exited 1', ended: 3 }),
      /exit code 1.*docker start db\s*$/s,
    ],
    [
      'a young one with --rm that has crashed',
      db({ ...young, policy: 'rm' }),
      [weave(), exitEvent('db', 1, 3)],
      /no longer exists/,
    ],
    [
      'one that was killed',
      db({ ...young, policy: 'rm' }),
      [weave(), exitEvent('db', 137, 3)],
      /no longer exists/,
    ],
    [
      'one that has crashed among finished jobs of its kind',
      [...db(young), ...finished('db')],
      [...db({ status: 'exited 1', ended: 3 }), ...finished('db')],
      /exit code 1/,
    ],
    [
      'a young unit that has not run since the stop',
      shop(since(-30)),
      [...shop(until(1)), STARTED],
      /is not running/,
    ],
    [
      'a young unit that has ended with an error',
      shop(since(-30)),
      [...shop(until(30), 'ExecMainStatus=1'), STARTED],
      /is not running/,
    ],
    ['one that Docker keeps restarting', db(), db({ status: 'restarting 1', restarts: 4 }), /keeps failing/],
  ])('the change waits for %s', (_, before, after, text) => {
    expect(afterStart(before, after).text).toMatch(new RegExp(`^block: .*${text.source}`, 's'));
  });

  it.each<[string, Lines, Lines]>([
    ['a unit that has made its container anew', [...shop(), owned()], [...shop(since(8)), owned(anew)]],
    [
      'one that gives it no name',
      [...shop(), state('sad_bohr', { owner: '~shop.service' })],
      [...shop(since(8)), state('calm_wu', { owner: '~shop.service', started: 8 })],
    ],
    ['a container that has passed a new check', well, db({ health: 'healthy', checks: [-9, 12, 42] })],
    ['a unit whose start was hanging before', shop('ActiveState=activating'), shop('ActiveState=activating')],
    ['a unit that failed before', shop(FAILED), shop(FAILED)],
    ['one that was caught between two failures', shop('NRestarts=9', since(-1)), shop(FAILED)],
    ['a container that was unhealthy before', db({ health: 'unhealthy' }), db({ health: 'unhealthy' })],
    [
      'one that kept restarting before',
      db({ restarts: 3, started: -1 }),
      db({ status: 'restarting 1', restarts: 4 }),
    ],
    ['a short job', shop('Type=oneshot;ActiveState=activating'), shop(STOPPED, 'Type=oneshot')],
    ['a young unit that has finished its work', shop(since(-30)), [...shop(until(30)), STARTED]],
    ['a unit that its socket starts again', shop('TriggeredBy=shop.socket'), shop(until(30))],
    ['a young container that has finished its work', db(young), db({ status: 'exited 0', ended: 3 })],
    ['a short job with --rm', db({ ...young, policy: 'rm' }), [weave(), exitEvent('db', 0, 3)]],
    ['one whose end Docker has forgotten', db({ ...young, policy: 'rm' }), [weave()]],
    ['one with a check that it never passed', db({ ...young, policy: 'rm', health: 'starting' }), [weave()]],
    [
      'a healthy job, the likes of which finish all the time',
      [...db({ ...young, health: 'healthy' }), ...finished('db')],
      [weave()],
    ],
    [
      'the job of a unit that starts one after the other',
      [...shop(), owned({ ...young, policy: 'rm' })],
      shop(since(8)),
    ],
  ])('nothing is held up by %s', (_, before, after) => expect(afterStart(before, after).text).toBe(''));

  const api = (name: string, given?: Parameters<typeof state>[1]) =>
    state(name, { health: 'healthy', service: 'shop/api', checks: [20, 50], ...given });
  const named = (name: string) => container(name, { dnsNames: ['api.weave.local'] });
  const elsewhere = { on: 'h4' };
  const twin = [weave(), state('db1')];
  const youngTwin = (name: string) => [weave(), state(name, { ...young, policy: 'rm' })];
  const beside = (lines: Lines): TurnOptions => ({ onH1: [lines, lines] });
  const offWeave: TurnOptions = { links: [[], []] };

  it.each<[string, Lines, Lines, TurnOptions, string]>([
    [
      'a failure on another host is awaited',
      well,
      db({ health: 'unhealthy' }),
      elsewhere,
      'block: The container db on h4 is unhealthy.',
    ],
    [
      "so is a healthy container on the host's network that crashes",
      well,
      db({ status: 'exited 1' }),
      offWeave,
      'block: The container db on h2 is not running (exit code 1). Run on h2: docker start db',
    ],
    [
      'one without a check or weave may end',
      db({ policy: 'always' }),
      db({ status: 'exited 1' }),
      offWeave,
      '',
    ],
    [
      'but not if it is named like a service on another peer',
      db(),
      db({ status: 'exited 1' }),
      { ...offWeave, onH1: [twin, twin] },
      'block: The container db on h2 is not running (exit code 1). Run on h2: docker start db',
    ],
    ...['redis_master', 'etcd_node1'].map((name): [string, Lines, Lines, TurnOptions, string] => [
      `also if ${name} looks like a name that Docker has made up`,
      [weave(), state(name)],
      [weave(), state(name, { status: 'exited 1' })],
      { ...offWeave, ...beside([weave(), state(name.replace('1', '2'))]) },
      `block: The container ${name} on h2 is not running (exit code 1). Run on h2: docker start ${name}`,
    ]),
    [
      'a young replica among young ones is lost if it ends with its weave',
      youngTwin('db'),
      [weave(), exitEvent('db', 0, 3)],
      beside(youngTwin('db1')),
      'block: The container db on h2 no longer exists.',
    ],
    [
      'or crashes on another host',
      youngTwin('db'),
      [weave(), exitEvent('db', 1, 3)],
      { ...elsewhere, ...beside(youngTwin('db1')) },
      'block: The container db on h4 no longer exists.',
    ],
    [
      'or is gone after a reboot',
      youngTwin('db'),
      [weave()],
      { change: maintenanceOf(five, 'h2'), ...beside(youngTwin('db1')) },
      'warn: 1 container on h2 did not come back. db no longer exists.',
    ],
    [
      'but it may finish later',
      youngTwin('db'),
      [weave(), exitEvent('db', 0, 40)],
      beside(youngTwin('db1')),
      '',
    ],
    [
      'unless the other has the very same name',
      youngTwin('db'),
      [weave(), exitEvent('db', 0, 40)],
      beside(youngTwin('db')),
      'block: The container db on h2 no longer exists.',
    ],
    [
      'a replica is no job, even if it is young and has --rm',
      db({ ...young, policy: 'rm' }),
      [weave()],
      { onH1: [twin, twin] },
      'block: The container db on h2 no longer exists.',
    ],
    [
      'nor if it has just replaced an older version',
      [...db({ ...young, policy: 'rm' }), exitEvent('db1', 0, -30, 'db')],
      [weave(), exitEvent('db1', 0, -30, 'db')],
      { onH1: [twin, twin] },
      'block: The container db on h2 no longer exists.',
    ],
    [
      'unless its likes keep ending',
      [...db({ ...young, policy: 'rm' }), ...finished('db')],
      [weave(), ...finished('db')],
      { onH1: [twin, twin] },
      '',
    ],
    [
      'but not by a crash at the restart',
      db(),
      db({ status: 'exited 1', ended: 3 }),
      offWeave,
      'block: The container db on h2 is not running (exit code 1). Run on h2: docker start db',
    ],
    [
      'a new container with the service label is a replacement',
      [weave(), api('v1')],
      [weave(), api('v2', { started: 8 })],
      elsewhere,
      '',
    ],
    [
      'also if a scheduler has only stopped the old one',
      [weave(), api('v1')],
      [weave(), api('v1', { status: 'exited 137' }), api('v2', { started: 8 })],
      {},
      '',
    ],
    [
      'so is one with the DNS name',
      [weave(), state('blue')],
      [weave(), state('green', { started: 8 })],
      { links: [[named('blue')], [named('green')]] },
      '',
    ],
    [
      'a replacement is awaited until it is well',
      [weave(), api('v1')],
      [weave(), api('v2', { started: 55, health: 'starting' })],
      elsewhere,
      'block: The container v1 on h4, now v2, has started, and is not healthy yet.',
    ],
    [
      'one new container replaces only one',
      [weave(), api('a'), api('b')],
      [weave(), api('c', { started: 8 })],
      {},
      'block: The container b on h2 no longer exists.',
    ],
    [
      'a deletion on another host is a question',
      [weave(), api('a'), api('b')],
      [weave(), api('a')],
      elsewhere,
      'warn: b on h4 was deleted, but not by this change. Under the same name or service, these still serve: a on h4. Accept if that was intended.',
    ],
    [
      'a crash with --rm is no deletion',
      well,
      [weave(), exitEvent('db', 1, 3)],
      elsewhere,
      'block: The container db on h4 no longer exists.',
    ],
  ])('%s', (_, before, after, turn, text) => expect(afterStart(before, after, turn).text).toBe(text));

  it('a deletion is asked about once, is no problem at the end, and is named there like a job that has ended', () => {
    const { settled, context } = afterStart([...well, state('job', young)], [weave()], elsewhere);
    expect(objections(restart, `traffic:${h2}`, context, settled)).toBe('');
    expect(describeMissingApplications({ ...context, saved: settled }, host('h4'), [])).toEqual([]);
    expect(textOf(describeEnded(settled, [host('h4')]) ?? '')).toBe(
      `db on ${host('h4')}, job on ${host('h4')}`,
    );
  });

  it('the end names a container that was replaced on another host', () => {
    const { settled, text } = afterStart([weave(), api('v1')], [weave()], {
      onH1: [twin, [...twin, api('v2', { started: 8, ended: NEVER })]],
    });
    expect([text, textOf(describeEnded(settled, [h2]) ?? '')]).toEqual(['', `v1 on ${h2}`]);
  });

  it('a replica that was down before the change replaces none on another host', () => {
    const { text } = afterStart([weave(), api('v1')], [weave()], {
      onH1: [twin, [...twin, api('v2', { started: 8, ended: -600 })]],
    });
    expect(text).toBe('block: The container v1 on h2 no longer exists.');
  });

  it('the replacement of a service is no job under its new name', () => {
    const version = (name: string, started: number) => [
      weave(),
      state(name, { service: 'shop/api', policy: 'rm', started }),
    ];
    const { settled } = afterStart(version('blue', -3600), version('green', 8));
    expect(objections(restart, `traffic:${h2}`, contextAt(90, [weave()]), settled)).toContain(
      'green on h2 was deleted',
    );
  });

  it('a relapse counts, although the container was back and Docker still calls it healthy', () => {
    const { settled, text } = afterStart(well, db({ health: 'healthy', checks: [20, 50] }));
    const relapsed = contextAt(90, db({ health: 'healthy', checks: [20, 50, -70, -80] }));
    expect([text, objections(restart, 'summary', relapsed, settled)]).toEqual([
      '',
      'block: The container db on h2 has failed its last health check.',
    ]);
  });

  it('one application can be left out without the others, and is no problem at the end while it seems well', () => {
    const both = [weave(), api('a', { checks: [1] }), api('b', { checks: [1] })];
    const { saved: before, context } = afterStart(both, both);
    const saved = {
      ...before,
      ...waiveAwaited(before, [{ host: h2, name: 'a', hasFailed: false, seemsWell: true }]),
    };
    expect(objections(restart, 'summary', context, saved)).toBe(
      'block: The container b on h2 has had no health check since weave is back.',
    );
    expect(describeMissingApplications({ ...context, saved }, h2, [])).toHaveLength(1);
  });

  const maintain = maintenanceOf(five, 'h2');
  const rebooted = db({ status: 'exited 0', ended: 3 });
  const byHand = container('db', { method: 'attach' });

  it.each<[string, Lines, Lines, TurnOptions['links'], string]>([
    ['is stopped', db(), rebooted, undefined, 'is not running. Run on h2: docker start db'],
    [
      'is stopped, however young it was',
      db(young),
      rebooted,
      undefined,
      'is not running. Run on h2: docker start db',
    ],
    [
      'runs without weave',
      db(),
      db(),
      [[byHand], []],
      'runs without weave. Run on h2: weave attach 10.32.0.7/12 db',
    ],
    [
      'does so, and was unhealthy before',
      db({ health: 'unhealthy' }),
      db({ health: 'unhealthy' }),
      [[byHand], []],
      'runs without weave. Run on h2: weave attach 10.32.0.7/12 db',
    ],
    [
      'had an address of its own',
      db(),
      rebooted,
      [[{ ...byHand, addresses: ['10.2.1.1/24'] }], []],
      'is not running. Run on h2: docker start db; weave attach 10.2.1.1/24 db',
    ],
    [
      'has missed the plugin',
      db(),
      rebooted,
      [[{ ...byHand, method: 'plugin' }], []],
      'is not running. Run on h2: docker start db',
    ],
    [
      'has lost the bridge',
      db(),
      db(),
      [[byHand], [{ ...byHand, brokenLink: { name: 'vethwepl9', fault: 'off-bridge' } }]],
      'is cut off from the bridge. Run on h2: ip link set vethwepl9 master weave up',
    ],
    [
      'is stopped, and never was on the weave network',
      db(),
      rebooted,
      [[], []],
      'is not running. Run on h2: docker start db',
    ],
    ['is gone', db(), [weave()], undefined, 'no longer exists.'],
  ])('after a reboot, one question and the end name a container that %s', (_, before, after, links, says) => {
    const { text, settled: saved, context } = afterStart(before, after, { change: maintain, links });
    expect(text).toBe(`warn: 1 container on h2 did not come back. db ${says}`);
    expect(objections(maintain, `traffic:${h2}`, context, saved)).toBe('');
    expect(describeMissingApplications({ ...context, saved }, h2, []).map(textOf)[1]).toContain(
      `db ${says.split('.')[0]}`,
    );
    expect(describeMissingApplications({ ...contextAt(90, before), saved }, h2, [])).toEqual([]);
  });

  it("a scheduler's task is awaited after a reboot, and never started", () => {
    const task = db({ policy: 'task', status: 'exited 0', ended: 3 });
    const { text, saved, context } = afterStart(db({ policy: 'task' }), task, { change: maintain });
    expect(text).toBe('block: The container db on h2 is not running, and its scheduler has not replaced it.');
    const revival = stepOf(maintain, `containers:${h2}`, { ...saved, [`revive:${h2}`]: ['yes'] });
    expect(commandOf(revival)?.command({ ...context, saved })).toBeNull();
  });

  it('a health check is due by its start interval while it is in its start period', () => {
    const [line = '', traits = ''] = state('db', { health: 'starting', started: 58, interval: 30 }).split(
      '\n',
    );
    const { containers } = applicationsOf(line, traits.replace(/30000000000/, '$&,60000000000,5000000000'));
    const verdicts = (knownValue(containers) ?? []).map((one) =>
      judgeHealth(one, { stoppedAt: 0, backAt: 0 }, timeAt(60)),
    );
    expect(verdicts).toMatchObject([{ dueIn: 3_000 }]);
  });

  it('the two lists of a record of format 2 are read as one, with its decisions', () => {
    const [a, b, c] = ['a', 'b', 'c'].map((name) => `${container(name).id} ${name}`);
    const notes = {
      'application-hosts': [h2],
      [`baseline:${h2}`]: ['open', `${timeAt(0)}`, `${timeAt(10)}`],
      [`applications:${h2}`]: ['back shop.service', `expected ${a} - ha`, `waived ${b} - h-`],
      [`attached:${h2}`]: [`${a} attach 10.32.0.7/12`, `${c} proxy 10.32.0.8/12`],
      [`attached-count:${h2}`]: ['2'],
    };
    const step = lockRecord.step && { ...lockRecord.step, notes };
    const saved = migrateRecord({ ...lockRecord, step }, 2).step?.notes ?? {};
    const context = contextAt(60, [...shop(), state('a', { status: 'exited 0' })]);
    expect(objections(maintain, `traffic:${h2}`, context, saved)).toBe(
      'block: The container a on h2 is not running (exit code 0). Run on h2: docker start a; weave attach 10.32.0.7/12 a\nwarn: 1 container on h2 did not come back. c no longer exists.',
    );
  });

  it("a container that a reboot has ended doesn't pass for a finished job", () => {
    expect(
      afterStart(well, db({ status: 'exited 0', ended: 3 }), { change: maintenanceOf(five, 'h2') }).text,
    ).toContain('is not running');
  });

  it("a host that can't list its containers is neither failed nor fine", () => {
    expect(afterStart(well, [weave(), '! container-states failed docker']).text).toMatch(/^unknown: /);
  });

  it.each<[string, Lines]>([
    ['their list was lost', [weave(), ...Array.from({ length: 600 }, (_, at) => state(`c${at}`))]],
    ['Docker did not list them at the stop', [weave(), '! container-states failed docker']],
  ])('the containers stay not known up to the end if %s', (_, before) => {
    const { text, settled, context } = afterStart(before, [weave()]);
    expect(text).toBe(
      'warn: Whether the containers on h2 came back is not known. Check with weave ps there.',
    );
    expect(describeUncompared({ ...context, saved: settled }, h2)).toHaveLength(1);
  });

  it.each<[string, Lines, Lines, object[]]>([
    ['a unit until its start', shop(), shop(since(8)), [{ seconds: 8 }]],
    [
      'a container until its first good check',
      well,
      db({ health: 'healthy', checks: [-30, 40, 50] }),
      [{ seconds: 40 }],
    ],
    [
      'an upper bound if Docker has forgotten that check',
      well,
      db({ health: 'healthy', checks: [51, 53, 55, 57, 59] }),
      [{ seconds: 51, isUpperBound: true }],
    ],
    ['no time for one that is still away', well, db({ health: 'unhealthy' }), [{ seconds: null }]],
    ['nothing for one that never failed', well, db({ health: 'healthy', checks: [2, 32] }), []],
  ])('the record counts %s', (_, before, after, downtimes) => {
    expect(currentDowntimes(afterStart(before, after).saved, [h2])).toMatchObject(downtimes);
  });

  it.each<[string, Lines, TurnOptions, object]>([
    [
      'until weave is back, if Docker has started it before',
      db({ started: 2 }),
      { change: maintain },
      { seconds: 5 },
    ],
    ['only from its own end on another host', db({ ended: 30, started: 33 }), elsewhere, { seconds: 3 }],
  ])('a container was away %s', (_, after, turn, downtime) =>
    expect(currentDowntimes(afterStart(db(), after, turn).saved, [h2, host('h4')])).toMatchObject([downtime]),
  );

  it('a deployment is no downtime, also once it has joined the list', () => {
    const deployed = [weave(), api('v2', { started: 8 })];
    const { settled } = afterStart([weave(), api('v1')], deployed, elsewhere);
    const later = { ...contextAt(90, deployed, 'h4'), saved: settled };
    const saved = { ...settled, ...stepOf(restart, 'summary', settled).observe?.(later, 0) };
    expect(currentDowntimes(saved, [host('h4')])).toEqual([]);
  });

  it('the question about a deletion names a successor that ran before, even if it is not healthy yet', () => {
    const next = state('web-8-v2', { health: 'starting' });
    expect(afterStart([weave(), state('web-8'), next], [weave(), next], elsewhere).text).toContain(
      'these still serve: web-8-v2 on h4 (not healthy yet).',
    );
  });

  it('an added name follows the container that a unit makes anew, by the host or by the console', () => {
    const { id } = container('db');
    const before = contextAt(0, [...shop(), owned()], 'h2', {
      dnsEntries: [{ owner: id, address: '10.32.0.7', name: 'sql.weave.local' }],
    });
    const saved = savedAtStop(before);
    const restore = commandOf(stepOf(restart, 'names-after-start', saved));
    expect(restore?.inJob?.(h2, before)?.input?.reveal()).toBe(
      'await\nunits\nfollow 10.32.0.7 db sql.weave.local shop.service\n',
    );
    const attached = [container('db', { id: anew.id, addresses: ['10.32.0.8/12'] })];
    const after = contextAt(60, [...shop(), owned(anew), `kept-unit container ${id} db shop.service`], 'h2', {
      attached,
    });
    expect(restore?.command({ ...after, saved })?.input?.reveal()).toBe(
      `name 10.32.0.8 ${anew.id} sql.weave.local\n`,
    );
  });
});
