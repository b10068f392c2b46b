import { describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../source/change/checks/check.ts';
import { needsNoAnswer } from '../../../source/change/checks/result.ts';
import { runChecks } from '../../../source/change/checks/run-checks.ts';
import { plannedState } from '../../../source/change/engine/open-run.ts';
import { resetPeer } from '../../../source/change/procedures/reset.ts';
import { FAILED, STOPPED, stampAt, state, unit } from '../../support/cluster/applications.ts';
import { container } from '../../support/cluster/containers.ts';
import { known, NO_HOOKS } from '../../support/cluster/host-facts.ts';
import { stepOf } from '../../support/cluster/world.ts';

import {
  contextAt,
  type Lines,
  objections,
  restart,
  shop,
  weave,
  withFacts,
} from '../../support/plans/applications.ts';
import { changeOf, five, maintenanceOf } from '../../support/plans/steps.ts';

type State = Parameters<typeof state>[1];

const member = (name: string, given?: State) =>
  state(name, { image: 'etcd', policy: 'always', health: 'healthy', checks: [1], ...given });
const onH2 = contextAt(0, [...shop(), member('store2')]);
/** h2 has a healthy member, and h1 these lines. */
const withH1 = (lines: Lines, others = onH2) => contextAt(5, [weave(), ...lines], 'h1', {}, others);
const inPlan = (context: CheckContext, change = restart) => objections(change, 'preflight', context, {});
const STOP = { status: 'exited 0' };
const CRASH = { status: 'exited 1', policy: 'no' };
const HANGING = 'ActiveState=activating;SubState=start-pre';
const JUST_BEGUN = `${HANGING};InactiveExitTimestamp=${stampAt(-10)}`;
const sick = member('store1', { health: 'unhealthy' });

describe('the plan of a stop on h2', () => {
  it.each<[string, Lines, string]>([
    ['an unhealthy container', [sick], 'store1 on h1 is unhealthy. It is named like store2 on h2.'],
    ['one that seems unrelated', [state('mail', { health: 'unhealthy' })], 'mail on h1 is unhealthy. If'],
    ['one that crashes', [state('mail', { status: 'restarting 1' })], 'mail on h1 keeps failing.'],
    ['one between two crashes', [state('mail', { restarts: 9, started: -20 })], 'mail on h1 keeps failing.'],
    ['one that is paused', [member('store1', { status: 'paused 0' })], 'store1 on h1 is paused.'],
    [
      'a stopped one with a restart policy and the same image',
      [member('kv', STOP)],
      'kv on h1 is not running (exit code 0). It has the same image as store2 on h2.',
    ],
    [
      'a stopped replica with only a health check',
      [member('store1', { ...STOP, policy: 'no' })],
      'store1 on h1 is not running (exit code 0).',
    ],
    [
      'one with neither',
      [member('store1', { ...STOP, policy: 'no', health: 'none' })],
      'store1 on h1 is not running (exit code 0).',
    ],
    [
      'a crashed one beside which another version has run',
      [member('store0', { ...CRASH, image: 'etcd:old', ended: -60 }), member('store1', { started: -600 })],
      'store0 on h1 is not running (exit code 1).',
    ],
    [
      'a stopped one beside which another version has run for long',
      [member('store0', { ...STOP, image: 'etcd:old', ended: -60 }), member('store1', { started: -3000 })],
      'store0 on h1 is not running (exit code 0).',
    ],
    [
      'a namesake of one at stake, although it has a successor',
      [member('store2', { ...STOP, image: 'etcd:old' }), member('store1', { started: -600 })],
      'store2 on h1 is not running (exit code 0).',
    ],
    [
      'a newer version that has crashed an hour ago',
      [member('store1', { ...CRASH, image: 'etcd:new' })],
      'store1 on h1 is not running (exit code 1).',
    ],
    [
      'one that has crashed under another name',
      [member('standby', CRASH)],
      'standby on h1 is not running (exit code 1). It has the same image as store2 on h2.',
    ],
    [
      'one of the same image that has ended with 0',
      [member('standby', { ...STOP, policy: 'no', ended: -600 })],
      'standby on h1 is not running (exit code 0).',
    ],
    [
      'one of the same name and another image',
      [member('store1', { ...CRASH, image: 'fork' })],
      'store1 on h1 is not running (exit code 1).',
    ],
    [
      'one that has ended with 0 beside an older one',
      ['store1', 'store0'].map((name) => member(name, { ...STOP, policy: 'no' })),
      'store1 on h1 is not running (exit code 0).',
    ],
    [
      'one that has crashed beside a sibling',
      [member('store1', CRASH), member('store3', { started: -600 })],
      'store1 on h1 is not running (exit code 1).',
    ],
    [
      'a young one with --rm that is paused',
      [state('store1', { status: 'paused 0', policy: 'rm', started: -60 })],
      'store1 on h1 is paused.',
    ],
    [
      'a failed unit that runs containers',
      [unit('kv.service', FAILED, 'RunsContainers=yes')],
      'kv.service on h1 has failed.',
    ],
    ['a stopped unit that runs on h2', shop(STOPPED), 'shop.service on h1 is not running.'],
    ['a unit that hangs in its start', shop(HANGING), 'shop.service on h1 is starting.'],
    ['one that hangs in its stop', shop('ActiveState=deactivating'), 'shop.service on h1 is still stopping.'],
    ['one whose start is only queued', shop(STOPPED, 'Job=7'), 'shop.service on h1 is starting.'],
    [
      'one in a state of which we know nothing',
      shop('ActiveState=odd'),
      'shop.service on h1 is in the state odd.',
    ],
    ...['created', 'removing', 'dead', 'odd'].map((status): [string, Lines, string] => [
      `a replica that is ${status}`,
      [
        member('store1', { status: `${status} 0`, policy: 'no' }),
        member('store0', { ...STOP, policy: 'no' }),
      ],
      `store1 on h1 is not running (${status}).`,
    ]),
    [
      'one whose first health check takes for ever',
      [member('store1', { health: 'starting' })],
      'store1 on h1 has started, and is not healthy yet.',
    ],
    [
      "a host that can't list its containers",
      ['! container-states failed docker'],
      'Which units and containers run on h1 is not known',
    ],
  ])('warns of %s', (_, lines, text) => expect(inPlan(withH1(lines))).toContain(`warn: ${text}`));

  it.each<[string, Lines]>([
    ['a stopped container of another image', [state('mail', { ...STOP, policy: 'always' })]],
    ['a short job of the same image', [member('backup', { ...STOP, policy: 'no' })]],
    [
      'a container of the same image, on a host that has started the service since',
      [member('migrate', CRASH), member('store1', { started: -600 })],
    ],
    [
      'an old version beside its successor',
      [member('store0', { ...STOP, image: 'etcd:old' }), member('store1', { started: -600 })],
    ],
    [
      'an old version that was stopped just after the start of its successor',
      [member('store0', { ...STOP, image: 'etcd:old', ended: -570 }), member('store1', { started: -600 })],
    ],
    ['a job that is at work', shop(HANGING, 'Type=oneshot')],
    ['a unit that reloads', shop('ActiveState=reloading')],
    ['a failed unit that has nothing to do with containers', [unit('logrotate.service', FAILED)]],
  ])("doesn't warn of %s", (_, lines) => expect(inPlan(withH1(lines))).toBe(''));

  it.each<[string, string, State, State, boolean]>([
    ['a job that has finished', 'run1', { policy: 'no' }, STOP, false],
    ['a job that a reboot has ended', 'run1', { policy: 'rm' }, { status: 'exited 143' }, false],
    ['one that has crashed', 'run1', { policy: 'rm' }, CRASH, true],
    ['one that had run for long', 'run1', { policy: 'rm' }, { ...STOP, ended: -9 }, true],
    ['one of the very same name', 'run2', { policy: 'no' }, STOP, true],
  ])('with a young container at stake, judges %s', (_, name, young, down, warns) => {
    const others = contextAt(0, [weave(), state('run2', { ...young, started: -20 })]);
    expect(inPlan(withH1([state(name, down)], others)).endsWith('docker rm ends this question.')).toBe(warns);
  });

  it.each<[string, typeof restart, CheckContext, boolean]>([
    ['a removal', changeOf('remove-peer', five, 'h2'), onH2, true],
    ['a maintenance', maintenanceOf(five, 'h2'), onH2, true],
    ['a restart of all, one by one', changeOf('restart-all', five), onH2, true],
    ['a peer without containers', restart, contextAt(0, [weave()]), false],
    ['the host that has the failure', changeOf('restart-peer', five, 'h1'), onH2, false],
    ['the reset of a stale peer', changeOf(resetPeer.kind, five, 'h2'), onH2, false],
    [
      'the start of a stopped peer',
      restart,
      withFacts(onH2, 'h2', { container: known({ status: 'exited', exitCode: 0, restartPolicy: 'no' }) }),
      false,
    ],
  ])('of %s', (_, change, others, warns) =>
    expect(inPlan(withH1([sick], others), change) !== '').toBe(warns),
  );

  it.each([
    ['a short start, but asks nothing', JUST_BEGUN, true],
    ['a long one, and asks', HANGING, false],
  ])('names %s', (_, properties, asksNothing) => {
    const guard = stepOf(restart, 'preflight').preconditions.filter(({ id }) => id === 'out-elsewhere');
    const results = runChecks(guard, withH1(shop(properties)));
    expect(results.map((one) => [one.level, needsNoAnswer(one)])).toEqual([['warn', asksNothing]]);
  });

  it.each<[string, string, State, string]>([
    ['a replica', 'store1', {}, 'warn: store1 on h1 runs without weave. It is named like store2 on h2.'],
    [
      'a replica that was restarted by hand',
      'store1',
      { policy: 'no', health: 'none', started: -60 },
      'warn: store1 on h1 runs without weave.',
    ],
    [
      'a replica that may yet be attached',
      'store1',
      { policy: 'no', health: 'none', started: 3 },
      'warn: store1 on h1 has started, and is not on the weave network yet. The change stops no other peer',
    ],
    ['a container that shares only the image', 'backup', {}, ''],
    ['one that shares only the name', 'store1', { image: 'nginx' }, ''],
  ])('off the weave network, judges %s', (_, name, given, text) => {
    const context = contextAt(5, [weave(), member(name, given)], 'h1', { attached: [] }, onH2);
    expect(inPlan(context).slice(0, text.length || undefined)).toBe(text);
  });

  it('warns of an active unit without the container that its replica has', () => {
    const running = shop('RunsContainers=yes');
    const keeping = [...running, state('web', { owner: 'shop.service' })];
    const others = contextAt(0, keeping);
    expect(inPlan(withH1(running, others))).toContain('warn: shop.service on h1 runs no container.');
    expect(inPlan(withH1(keeping, others))).toBe('');
  });

  it('names first what is connected, then what shares a name or an image', () => {
    const open = [
      {
        containerId: container('store2').id,
        address: '10.32.0.9',
        direction: 'incoming',
        protocol: 'tcp',
        port: 2380,
        count: 1,
      },
    ] as const;
    const unhealthy = { health: 'unhealthy' };
    const lines = [weave(), state('mail', unhealthy), member('kv', unhealthy), sick, state('web', unhealthy)];
    const attached = [container('web', { addresses: ['10.32.0.9/12'] })];
    const context = contextAt(
      5,
      lines,
      'h1',
      { attached },
      withFacts(onH2, 'h2', { sockets: known({ open: [...open], isWhole: true }) }),
    );
    expect(inPlan(context)).toMatch(/^warn: web .*connected to store2.* store1 .* kv .*out, too: mail on h1/);
  });
});

describe('the stop itself', () => {
  const well = member('store1');
  /** The first lines are those of the pre-check, whose warning was accepted. */
  function atStop(...readings: readonly Lines[]) {
    let saved = plannedState(restart, withH1(readings[0] ?? []));
    for (const lines of readings)
      saved = { ...saved, ...stepOf(restart, 'stop', saved).observe?.({ ...withH1(lines), saved }, 0) };
    return objections(restart, 'stop', withH1(readings.at(-1) ?? []), saved);
  }

  it('asks about a deletion even on a peer without containers, since the next stop would not know of it', () => {
    const empty = contextAt(0, [weave()]);
    const saved = plannedState(restart, withH1([well], empty));
    expect(objections(restart, 'stop', withH1([], empty), saved)).toMatch(/^warn: store1 on h1 was deleted/);
  });

  it.each([
    [
      'asks about a failure if the drain has stopped the replica here',
      { change: 'x', stoppedAt: null },
      true,
    ],
    ['but not if this host has nothing to lose', null, false],
  ])('%s', (_, drain, asks) => {
    const saved = plannedState(restart, withH1([well]));
    const emptied = withFacts(contextAt(0, [weave()]), 'h2', { hooks: known({ ...NO_HOOKS, drain }) });
    expect(objections(restart, 'stop', withH1([sick], emptied), saved).includes('store1 on h1')).toBe(asks);
  });

  it.each<[string, readonly Lines[], RegExp]>([
    ["doesn't ask about what was accepted", [[sick], [sick]], /^$/],
    ['nor if that fails in another way', [[sick], [member('store1', STOP)]], /^$/],
    [
      'asks only about a new failure',
      [[sick], [sick, state('mail', { health: 'unhealthy' })]],
      /^warn: mail on h1 is unhealthy. If/,
    ],
    ['asks about a failure since the pre-check', [[well], [sick]], /^warn: store1 on h1 is unhealthy/],
    ['asks anew about what had recovered', [[sick], [well], [sick]], /^warn: store1 on h1 is unhealthy/],
    [
      'asks about a replica that has left no trace',
      [[well], []],
      /^warn: store1 on h1 was deleted.*store2 on h2/,
    ],
    [
      'waits for a short start that the plan has named',
      [shop(JUST_BEGUN)],
      /^block: shop.service on h1 is starting/,
    ],
    [
      'and until the unit has run for a while',
      [shop(JUST_BEGUN), shop(`UnitFileState=enabled;ActiveEnterTimestamp=${stampAt(3)}`)],
      /^block: .*must keep running/,
    ],
    ['but no longer', [shop(JUST_BEGUN), shop()], /^$/],
    [
      'asks once that start hangs',
      [shop(JUST_BEGUN), shop(HANGING)],
      /^warn: shop.service on h1 is starting/,
    ],
    ["doesn't ask again about a start that hung in the plan", [shop(HANGING)], /^$/],
    [
      'waits for a replica that is starting',
      [[member('store1', { health: 'starting', started: -20 })]],
      /^block: .*not healthy yet/,
    ],
  ])('%s', (_, readings, text) => expect(atStop(...readings)).toMatch(text));
});

describe('a host that owes after-start, on a site without applications', () => {
  const afterStart = { name: 'after-start', digest: 'd', flaws: [] } as const;
  const site = (owes: boolean, on = 'h1') =>
    withFacts(contextAt(0, [weave()]), on, {
      hooks: known({ ...NO_HOOKS, hooks: [afterStart], debt: owes ? { failure: null } : null }),
    });
  const OWES = /^warn: h1 still owes its hook after-start/;

  it.each([restart, changeOf('remove-peer', five, 'h2'), changeOf('restart-all', five)])(
    'is out in the plan of $kind',
    (change) => expect(inPlan(site(true), change)).toMatch(OWES),
  );

  it('is not out for its own stop', () => expect(inPlan(site(true, 'h2'))).toBe(''));

  it.each<[string, readonly boolean[], RegExp]>([
    ['is out at the stop of another host', [false, true], OWES],
    ['unless that was accepted', [true, true], /^$/],
    ['which holds only until it has paid', [true, false, true], OWES],
  ])('%s', (_, [first = false, ...later], text) => {
    let saved = plannedState(restart, site(first));
    for (const owes of later)
      saved = { ...saved, ...stepOf(restart, 'stop', saved).observe?.({ ...site(owes), saved }, 0) };
    expect(objections(restart, 'stop', site(true), saved)).toMatch(text);
  });
});
