import { describe, expect, it } from 'vitest';
import { currentDowntimes } from '../../../source/change/applications/downtimes.ts';
import { type CheckContext, resultTexts, runChecks } from '../../../source/change/checks/check.ts';
import { planPage } from '../../../source/change/describe/plan.ts';
import { describeStoppedContainers } from '../../../source/change/describe/risks.ts';
import { plannedState } from '../../../source/change/engine/open-run.ts';
import { planContent } from '../../../source/change/review/plan-content.ts';
import { planDifferences } from '../../../source/change/review/plan-differences.ts';
import { commandOf, stepCommands } from '../../../source/change/steps/step.ts';
import type { HostContainers } from '../../../source/host/containers.ts';
import { boundedNotes } from '../../../source/lock/record.ts';
import { unitStop } from '../../../source/remote/unit.ts';
import {
  applicationsOf,
  FAILED,
  isoAt,
  STOPPED,
  stampAt,
  state,
  timeAt,
  unit,
} from '../../support/cluster/applications.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { host, peer, stepOf } from '../../support/cluster/world.ts';
import { textOf } from '../../support/plans/messages.ts';
import { changeOf, five, maintenanceOf, worldAt } from '../../support/plans/steps.ts';

const h2 = host('h2');
const healthy = worldAt('18-golden-add/0-before')();
const restart = changeOf('restart-peer', five, 'h2');
type Lines = readonly string[];

/** The cluster at this time, where one host has these lines. Its running containers are attached. Weave starts at second 5. */
function contextAt(
  seconds: number,
  lines: Lines,
  on = 'h2',
  more: Partial<HostContainers> = {},
): CheckContext {
  const applications = applicationsOf(...lines);
  const states = applications.containers.known ? applications.containers.value : [];
  const { running = [], exited = [] } = Object.groupBy(states, ({ status }) => status);
  const attached = running.map(({ name, id }) => container(name, { id }));
  const facts = {
    applications: known(applications),
    clock: known(timeAt(seconds)),
    container: known({
      status: 'running',
      exitCode: 0,
      restartPolicy: 'no',
      startedAt: isoAt(seconds > 0 ? 5 : -7200),
    }),
    containers: containersOf(attached, { stoppedIds: exited.map(({ id }) => id), dnsEntries: [], ...more }),
  };
  const readings = new Map(healthy.readings);
  const reading = readings.get(host(on));
  if (reading?.kind === 'facts')
    readings.set(host(on), { ...reading, facts: { ...reading.facts, ...facts } });
  return { ...healthy, readings };
}

const weave = (...properties: Lines) => unit('weave.service', ...properties);
const shop = (...properties: Lines) => [
  weave('RequiredBy=shop.service'),
  unit('shop.service', ...properties),
];
const FINISHED = 'Type=oneshot;RemainAfterExit=yes;SubState=exited;TriggeredBy=shop.timer';

describe('before the stop', () => {
  it.each<[string, Lines, Lines]>([
    ['a unit that requires weave', shop(), ['if-active shop.service']],
    [
      'the parts of a target, in the order of After=',
      [
        weave('BoundBy=all.target'),
        unit('all.target', 'ConsistsOf=api.service db.service;After=api.service'),
        unit('api.service', 'After=db.service'),
        unit('db.service'),
      ],
      ['if-active db.service', 'if-active api.service', 'if-active all.target'],
    ],
    [
      'a mount whose name systemctl has quoted',
      [weave('RequiredBy="srv-a\\\\x2db.mount"'), unit('srv-a\\x2db.mount')],
      ['if-active srv-a\\x2db.mount'],
    ],
    [
      'the short job that a service needs at each start, but not that of a timer',
      [
        ...shop('Requires=config.service backup.service'),
        unit('config.service', STOPPED, 'Type=oneshot'),
        unit('backup.service', STOPPED, 'Type=oneshot;TriggeredBy=backup.timer'),
      ],
      ['if-active shop.service config.service'],
    ],
    [
      'a unit that stops when it is not needed, last',
      [...shop('Wants=a.service'), unit('a.service', 'StopWhenUnneeded=yes')],
      ['if-active shop.service', 'if-active a.service'],
    ],
    [
      'a client of the proxy',
      [weave(), unit('till.service'), 'proxy-client till.service 7 docker'],
      ['if-active till.service'],
    ],
    [
      'a client that would start weave too early',
      [
        weave('WantedBy=till.service'),
        unit('till.service', 'Restart=always'),
        'proxy-client till.service 7 docker',
      ],
      ['stop-first till.service'],
    ],
    ["a timer's work that its stop undoes", shop(FINISHED, 'HasStop=yes'), ['if-active shop.service']],
    [
      'a unit that has failed after an earlier start of this change',
      [...shop(FAILED), 'kept-unit change r1', 'kept-unit started shop.service'],
      ['stopped shop.service'],
    ],
    ["nothing for a timer's finished work", shop(FINISHED), []],
    ['nothing for a unit that is stopped', shop(STOPPED), []],
    ['nothing for a unit that only wants weave', [weave('WantedBy=shop.service'), unit('shop.service')], []],
    [
      'nothing of another change, after which weave was started by hand',
      [...shop(STOPPED), 'kept-unit change old', 'kept-unit stopped shop.service'],
      [],
    ],
  ])('the host is told to note %s', (_, lines, expected) => {
    const sent = commandOf(stepOf(restart, 'stop'))?.saveOnHost?.(
      { on: h2, command: unitStop(peer('h2')) },
      contextAt(0, lines),
    );
    expect(sent?.input?.reveal().split('\n').slice(1, -2) ?? []).toEqual(expected);
  });

  it.each<[string, Lines, string]>([
    ['systemctl restart as a rule', shop(), 'unit-restart'],
    ["a stop and a start if systemd would repeat a timer's work", shop(FINISHED), 'weave-restart'],
    [
      'the same if it would start a stopped unit',
      [...shop('Wants=a.service'), unit('a.service', STOPPED)],
      'weave-restart',
    ],
  ])('a restart of all at once uses %s', (_, lines, name) => {
    const commands = stepCommands(stepOf(changeOf('restart-together', five), 'restart'), contextAt(0, lines));
    expect(commands.find(({ on }) => on === h2)?.command.name).toBe(name);
  });
});

describe('the plan', () => {
  const [remove, maintain] = [changeOf('remove-peer', five, 'h2'), maintenanceOf(five, 'h2')];
  const timer = [...shop(STOPPED, 'TriggeredBy=shop.timer'), unit('shop.timer', 'UnitFileState=enabled')];
  const target = [weave('RequiredBy=site.target'), unit('site.target', 'UnitFileState=enabled')];
  const page = (change: typeof restart, lines: Lines) => planPage(change, contextAt(0, lines)).join('\n');

  it.each<[string, typeof restart, Lines, RegExp]>([
    [
      'the units that stop',
      restart,
      shop(),
      /stop with weave, and this change starts them again: shop.service/,
    ],
    [
      'a program at the proxy',
      restart,
      [weave(), 'proxy-client - 42 compose'],
      /proxy on h2 lose their connection.*compose \(pid 42\)/,
    ],
    ['what fails already', restart, shop(FAILED), /fail already.*shop.service/],
    ['a transient unit', restart, shop('Transient=yes'), /warning: systemd deletes these transient units/],
    [
      'units that could not be read',
      restart,
      ['! related-units show-failed 1'],
      /warning: Which units on h2 stop with weave is not known/,
    ],
    [
      'clients that could not be read',
      restart,
      [weave(), '! proxy-clients no-tool ss'],
      /Not checked on h2: clients of weave's proxy/,
    ],
    [
      'a target that starts a removed peer',
      remove,
      target,
      /site.target at the next boot.*systemctl disable site.target/s,
    ],
    ['a timer that does', remove, timer, /systemctl disable --now shop.timer/],
    [
      'a service that restarts',
      remove,
      shop('Restart=always'),
      /shop.service when it restarts.*systemctl stop shop.service/s,
    ],
    [
      'Docker, without the advice to disable it',
      remove,
      [
        weave('WantedBy=docker.service;Requires=docker.service'),
        unit('docker.service', 'UnitFileState=enabled'),
      ],
      /delete the dependency.*systemctl cat docker.service/s,
    ],
    [
      'a timer that ends a maintenance',
      maintain,
      timer,
      /before the work is done.*systemctl stop shop.timer/s,
    ],
    [
      'a unit that upholds weave',
      maintain,
      [weave('UpheldBy=site.target'), unit('site.target')],
      /site.target at once/,
    ],
  ])('names %s', (_, change, lines, text) => expect(page(change, lines)).toMatch(text));

  it.each<[string, typeof restart, Lines]>([
    [
      'the link that the removal disables',
      remove,
      [weave('WantedBy=multi-user.target'), 'enabled-by multi-user.target'],
    ],
    [
      'a target that was disabled, as advised',
      remove,
      [weave('RequiredBy=site.target'), unit('site.target')],
    ],
    ['a start at boot during a maintenance', maintain, target],
    ['a service that stops with weave', maintain, shop('Restart=always')],
    ['a timer during a plain restart', restart, timer],
  ])("doesn't warn of %s", (_, change, lines) =>
    expect(page(change, lines)).not.toContain('would be started again'),
  );

  it('is remembered by a removal, whose failure then names the unit that has started weave again', () => {
    const context = contextAt(0, shop('Restart=always'));
    const saved = plannedState(remove, context);
    const results = runChecks(stepOf(remove, 'reset').postconditions, { ...context, saved });
    expect(results.map(({ because }) => textOf(because)).join()).toContain(
      'shop.service may have started it again. Run systemctl stop shop.service there',
    );
  });

  it.each<[string, string, string | null]>([
    [
      'stops with its unit',
      'shop.service',
      'db also stops with its unit, and stays down until the unit is started again.',
    ],
    ['has no unit', '-', null],
  ])('tells the question of a restart whether a container %s', (_, owner, text) => {
    const context = contextAt(0, [...shop(), state('db', { owner })]);
    expect(describeStoppedContainers(context, restart.steps(plannedState(restart, context)))).toBe(text);
  });

  it.each([restart, maintain, remove])(
    'of $kind stays valid if units have come since its review',
    (change) => {
      const planOf = (lines: Lines) => planContent(change, contextAt(0, lines));
      expect(planDifferences(planOf([weave()]), planOf(shop('Restart=always')))).toEqual([]);
    },
  );
});

/** Returns what the lock record has after the stop. */
function savedAtStop(before: CheckContext, change = restart) {
  const saved = plannedState(change, before);
  return boundedNotes({
    ...saved,
    ...commandOf(stepOf(change, 'stop', saved))?.saveBefore?.({ ...before, saved }),
  });
}

/** Weave is proved back at second 10, and the host is judged at second 60. */
function afterStart(before: Lines, after: Lines, { on = 'h2', change = restart } = {}) {
  let saved = savedAtStop(contextAt(0, before, on), change);
  const step = () => stepOf(change, `traffic:${h2}`, saved);
  saved = {
    ...saved,
    ...step().observe?.({ ...contextAt(10, before, on), saved }, Number.POSITIVE_INFINITY),
  };
  saved = { ...saved, ...step().observe?.({ ...contextAt(60, after, on), saved }, 0) };
  const checks = step().preconditions.filter(({ id }) => id.endsWith('-back'));
  const open = runChecks(checks, { ...contextAt(60, after, on), saved }).filter(
    ({ level }) => level !== 'pass',
  );
  return {
    saved,
    text: open.map((result) => `${result.level}: ${resultTexts(result).map(textOf).join(' ')}`).join('\n'),
  };
}

describe('after the start', () => {
  const STARTED = 'kept-unit started shop.service';
  const db = (given?: Parameters<typeof state>[1]) => [weave(), state('db', given)];
  const well = db({ health: 'healthy' });
  const owned = (given?: Parameters<typeof state>[1]) => state('db', { owner: 'shop.service', ...given });
  const since = (seconds: number) => `ActiveEnterTimestamp=${stampAt(seconds)}`;
  const until = (seconds: number) => `${STOPPED};InactiveEnterTimestamp=${stampAt(seconds)}`;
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
    ['a healthy container that has vanished', well, [weave()], /no longer exists/],
    [
      'a plain container that has crashed',
      db(),
      db({ status: 'exited 1', ended: 3 }),
      /exit code 1.*docker start db\s*$/s,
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
    ['a container that has passed a new check', well, db({ health: 'healthy', checks: [-9, 12] })],
    ['a unit whose start was hanging before', shop('ActiveState=activating'), shop('ActiveState=activating')],
    ['a unit that failed before', shop(FAILED), shop(FAILED)],
    ['one that was caught between two failures', shop('NRestarts=9', since(-1)), shop(FAILED)],
    ['a container that was unhealthy before', db({ health: 'unhealthy' }), db({ health: 'unhealthy' })],
    [
      'one that kept restarting before',
      db({ restarts: 3, started: -1 }),
      db({ status: 'restarting 1', restarts: 4 }),
    ],
    ['a unit that a colleague stopped just before weave', shop(), shop(until(-5))],
    ['a short job', shop('Type=oneshot;ActiveState=activating'), shop(STOPPED, 'Type=oneshot')],
    ['a service that has finished its work', shop(), [...shop(until(30)), STARTED]],
    ['a container that has finished its work', well, db({ status: 'exited 0', ended: 3 })],
    [
      'one that Docker has deleted since',
      db(),
      [weave(), `container-exit ${container('db').id} 0 ${timeAt(3) / 1000}`],
    ],
  ])('nothing is held up by %s', (_, before, after) => expect(afterStart(before, after).text).toBe(''));

  it('the change waits for a container on another host', () => {
    expect(afterStart(well, db({ health: 'unhealthy' }), { on: 'h4' }).text).toContain(
      `db on ${host('h4')} is unhealthy`,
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

  it('a console says so if the lock had no room for the applications', () => {
    const many = [weave(), ...Array.from({ length: 600 }, (_, at) => state(`c${at}`, { health: 'healthy' }))];
    expect(afterStart(many, many).text).toContain('unknown: The lock had no room');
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
