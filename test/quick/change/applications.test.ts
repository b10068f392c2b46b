import { describe, expect, it } from 'vitest';
import { runChecks } from '../../../source/change/checks/run-checks.ts';
import { planPage } from '../../../source/change/describe/plan.ts';
import { describeRisks } from '../../../source/change/describe/risks.ts';
import { plannedState } from '../../../source/change/engine/open-run.ts';
import { risksOf } from '../../../source/change/engine/risks.ts';
import type { Run } from '../../../source/change/engine/run.ts';
import { planContent } from '../../../source/change/review/plan-content.ts';
import { planDifferences } from '../../../source/change/review/plan-differences.ts';
import { commandOf, stepCommands } from '../../../source/change/steps/step.ts';
import { UNREPORTED } from '../../../source/host/facts/known.ts';
import { unitStop } from '../../../source/remote/unit.ts';
import { FAILED, STOPPED, state, unit } from '../../support/cluster/applications.ts';
import { container } from '../../support/cluster/containers.ts';
import { peer, stepOf } from '../../support/cluster/world.ts';
import {
  contextAt,
  h2,
  type Lines,
  restart,
  shop,
  weave,
  withFacts,
} from '../../support/plans/applications.ts';
import { textOf } from '../../support/plans/messages.ts';
import { changeOf, five, maintenanceOf } from '../../support/plans/steps.ts';

const FINISHED = 'Type=oneshot;RemainAfterExit=yes;SubState=exited;TriggeredBy=shop.timer';

describe('before the stop', () => {
  it('the question gets the start of a unit that was stopped at the pre-check', () => {
    const saved = plannedState(restart, contextAt(0, [...shop(STOPPED), state('db')]));
    const observed = stepOf(restart, 'stop', saved).observe?.({ ...contextAt(0, shop()), saved }, 0);
    const restores = [saved, { ...saved, ...observed }].map((one) =>
      restart.steps(one).some(({ stage }) => stage === 'restore'),
    );
    expect(restores).toEqual([false, true]);
  });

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

  it.each([
    [219, true],
    [237, false],
  ])('with systemd %i, warns of a unit that refuses a manual start: %s', (value, warns) => {
    const context = withFacts(contextAt(0, shop('RefuseManualStart=yes')), 'h2', {
      systemd: { known: true, value },
    });
    expect(/warning: .*stay stopped.*shop.service/.test(planPage(restart, context).join('\n'))).toBe(warns);
  });

  it.each<[string, typeof restart, Lines, RegExp]>([
    ['the units that stop', restart, shop(), /Restarts +shop.service/],
    [
      'a program at the proxy',
      restart,
      [weave(), 'proxy-client - 42 compose'],
      /Disconnects compose \(pid 42\) from weave's proxy/,
    ],
    ['what fails already', restart, shop(FAILED), /Not awaited shop.service/],
    [
      'a health check with a long interval',
      restart,
      [weave(), state('reports', { health: 'healthy', interval: 3600 })],
      /health check of reports on h2 \(every 1h\)/,
    ],
    ['a transient unit', restart, shop('Transient=yes'), /warning: systemd deletes these transient units/],
    [
      'units that could not be read',
      restart,
      ['! related-units show-failed 1'],
      /warning: Which units and containers run on h2 is not known/,
    ],
    [
      'clients that could not be read',
      restart,
      [weave(), '! proxy-clients no-tool ss'],
      /warning: Which programs use weave's proxy on h2 is not known, because this host has no ss/,
    ],
    [
      'the likely clients, and that there may be others',
      restart,
      [
        weave(),
        unit('till.service'),
        '! proxy-clients would-load unix_diag',
        'likely-proxy-client till.service 7 docker',
      ],
      /Not checked on h2: clients of weave's proxy.*Disconnects till.service/s,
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

  it.each([
    ['blocks a removal', remove, timer, 'block'],
    ['but not if a drain may stop it', remove, shop('Restart=always'), 'warn'],
    ['only warns before a maintenance', maintain, timer, 'warn'],
  ])('a unit that would start weave %s', (_, change, lines, level) => {
    const check = stepOf(change, 'preflight').preconditions.find(({ id }) => id === 'starters');
    expect(check?.run(contextAt(0, lines)).level).toBe(level);
  });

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

  it('warns, and names the gap, if nothing is known of the applications', () => {
    const text = planPage(restart, withFacts(contextAt(0, shop()), 'h2', { applications: UNREPORTED })).join(
      '\n',
    );
    expect(text).toContain('warning: Which units and containers run on h2 is not known');
    expect(text).toMatch(/Not checked on h2: .*units that depend on weave/);
  });

  it('offers to bring back what no unit starts after a reboot, and warns only of what it cannot', () => {
    const attached = ['db', 'cache', 'unread'].map((name) => container(name, { restartPolicy: 'no' }));
    const context = contextAt(0, [...shop(), state('db', { owner: 'shop.service' }), state('cache')], 'h2', {
      attached,
    });
    expect(planPage(maintain, context).join()).toMatch(
      /1 container won't come back without help: unread.*Brings back cache after a reboot/,
    );
  });

  const stoppedUnit = (...properties: readonly string[]) =>
    unit('old.service', STOPPED, 'UnitFileState=enabled;RunsContainers=yes', ...properties);
  const old = (policy: string, status = 'exited 137', restarts = 0) =>
    state('old', { policy, status, restarts });

  it.each([
    ['the policy always', old('always', 'exited 0'), 'docker update --restart no old'],
    ['on-failure, after a stop by a signal', old('on-failure:0'), 'docker update --restart no old'],
    ['on-failure, with retries left', old('on-failure:3', 'exited 1', 2), 'docker update --restart no old'],
    ['on-failure, without retries left', old('on-failure:3', 'exited 1', 3), undefined],
    ['on-failure, after a clean exit', old('on-failure:0', 'exited 0'), undefined],
    ['unless-stopped', old('unless-stopped'), undefined],
    ['no policy', old('no'), undefined],
    ['no first start yet', old('always', 'created 0'), undefined],
    ['an enabled unit', stoppedUnit(), 'systemctl disable old.service'],
    ['a disabled unit', stoppedUnit('UnitFileState=disabled'), undefined],
    ['a unit that is a job', stoppedUnit('Type=oneshot'), undefined],
  ])('tells whether a reboot starts what is stopped, and has %s', (_, line, remedy) => {
    const remedyIn = (change: typeof maintain) =>
      /A reboot of h2.* starts .*run there:\s+(.*)/.exec(
        planPage(change, contextAt(0, [weave(), line])).join('\n'),
      )?.[1];
    expect([remedyIn(maintain), remedyIn(restart)]).toEqual([remedy, undefined]);
  });

  it("offers that also for a container off the weave network, but not for a scheduler's task", () => {
    const lines = [
      weave(),
      state('nginx'),
      state('agent', { policy: 'always' }),
      state('api', { policy: 'task' }),
    ];
    const attached = [container('api', { restartPolicy: 'no' })];
    expect(planPage(maintain, contextAt(0, lines, 'h2', { attached })).join()).toMatch(
      /Brings back nginx after/,
    );
  });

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
    const run = { procedure: restart, context, saved: plannedState(restart, context) } as Run;
    const { stopped } = risksOf(run, context, restart.steps(run.saved));
    const risks = { drain: null, losses: [], stopped, unfinished: [], silent: [] };
    expect(describeRisks(run, context, risks)).toEqual(text ? [text] : []);
  });

  it.each([restart, maintain, remove])(
    'of $kind stays valid if units have come since its review',
    (change) => {
      const planOf = (lines: Lines) => planContent(change, contextAt(0, lines));
      expect(planDifferences(planOf([weave()]), planOf(shop('Restart=always')))).toEqual([]);
    },
  );
});
