import { describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../source/change/checks/check.ts';
import { plannedState } from '../../../source/change/engine/open-run.ts';
import { resetPeer } from '../../../source/change/procedures/reset.ts';
import { FAILED, STOPPED, state, unit } from '../../support/cluster/applications.ts';
import { container } from '../../support/cluster/containers.ts';
import { known } from '../../support/cluster/host-facts.ts';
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
      'kv on h1 is not running. It has the same image as store2 on h2.',
    ],
    [
      'a stopped replica with only a health check',
      [member('store1', { ...STOP, policy: 'no' })],
      'store1 on h1 is not running.',
    ],
    [
      'one with neither',
      [member('store1', { ...STOP, policy: 'no', health: 'none' })],
      'store1 on h1 is not running.',
    ],
    [
      'a failed unit that runs containers',
      [unit('kv.service', FAILED, 'RunsContainers=yes')],
      'kv.service on h1 has failed.',
    ],
    ['a stopped unit that runs on h2', shop(STOPPED), 'shop.service on h1 is not running.'],
    [
      "a host that can't list its containers",
      ['! container-states failed docker'],
      'Which units and containers run on h1 is not known',
    ],
  ])('warns of %s', (_, lines, text) => expect(inPlan(withH1(lines))).toContain(`warn: ${text}`));

  it.each<[string, Lines]>([
    ['a stopped container of another image', [state('mail', { ...STOP, policy: 'always' })]],
    ['a finished job of the same image', [member('backup', { ...STOP, policy: 'no' })]],
    [
      'an old version beside its successor',
      [member('store0', { ...STOP, image: 'etcd:old' }), member('store1', { started: -600 })],
    ],
    ['a failed unit that has nothing to do with containers', [unit('logrotate.service', FAILED)]],
  ])("doesn't warn of %s", (_, lines) => expect(inPlan(withH1(lines))).toBe(''));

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
      'waits for a replica that is starting',
      [[member('store1', { health: 'starting' })]],
      /^block: .*not healthy yet/,
    ],
  ])('%s', (_, readings, text) => expect(atStop(...readings)).toMatch(text));
});
