import { describe, expect, it } from 'vitest';
import { buildProcedure } from '../../../source/change/build-procedure.ts';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { defineProcedure } from '../../../source/change/procedure.ts';
import { type CommandAction, commandAction } from '../../../source/change/steps/action.ts';
import { finalCheck, preCheck, step } from '../../../source/change/steps/builders.ts';
import { preparationOf } from '../../../source/change/steps/step.ts';
import type { ChecklistItem } from '../../../source/change/steps/turn.ts';
import { nothingToUndo } from '../../../source/change/steps/undo.ts';
import { hookPath } from '../../../source/host/hooks.ts';
import { hookState, installHook } from '../../simulation/world/hook-scripts.ts';
import { begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { host, peer } from '../../support/cluster/world.ts';
import { changeOf, five } from '../../support/plans/steps.ts';

describe('a step that touches weave', () => {
  const stepThat = (weave: NonNullable<CommandAction['weave']>) =>
    step({
      id: weave,
      title: '',
      why: '',
      on: host('h1'),
      action: commandAction(() => null, { weave }),
      undo: nothingToUndo(),
    });
  const [stop, start, reset] = [stepThat('stops'), stepThat('starts'), stepThat('resets')];
  const build = (items: readonly ChecklistItem[], skipsTurnSafeguards?: true) => () => {
    const steps = () => [
      preCheck({ why: '', preconditions: [] }),
      ...items,
      finalCheck({ preconditions: [] }),
    ];
    const spec = defineProcedure({
      kind: 'trial',
      command: 'trial',
      description: '',
      scope: 'cluster',
      skipsTurnSafeguards,
      build: () => ({ title: '', steps }),
    });
    return buildProcedure(spec, [peer('h1')], null, 'r1');
  };

  it.each([
    ['a plain stop', [stop, { start }], 'stops'],
    ['a plain start', [{ stop }, start], 'starts'],
    ['a plain reset', [reset], 'resets'],
    ['a plain restart', [stepThat('restarts')], 'restarts'],
    ['a stop among the edits', [{ edits: [stop], start }], 'stops'],
    ['a stop as the work', [{ work: [stop], start }], 'stops'],
    ['a reset as the work without a stop', [{ work: [reset], start }], 'resets'],
    ['a start and a stop that are swapped', [{ stop: start, start: stop }], 'starts'],
    ['a stop as the work of a lockstep', [{ lockstep: [{ work: [stop], start }] }], 'stops'],
  ])('is refused as %s', (_, items, effect) => {
    expect(build(items)).toThrow(
      `The step ${effect} of trial ${effect} weave without the safeguards of a turn.`,
    );
  });

  it('is accepted in its place, unless the procedure skips the safeguards', () => {
    const turn = { stop, work: [reset], start };
    expect(build([turn])).not.toThrow();
    expect(build([turn], true)).toThrow('Remove skipsTurnSafeguards');
  });
});

it.each([
  ['restart-peer', 'h2', 1],
  ['restart-all', null, 5],
  ['restart-together', null, 1],
  ['remove-peer', 'h2', 2],
] as const)('%s builds its drains, and guards each', (kind, target, count) => {
  const steps = changeOf(kind, five, target).steps({ 'hook-before-stop': five.map(host) });
  const draining = steps.filter((one) => preparationOf(steps, one)?.stage === 'drain');
  expect(draining.map(({ preconditions }) => preconditions.some(({ id }) => id === 'newly-out'))).toEqual(
    Array(count).fill(true),
  );
});

describe('one turn', () => {
  const { openSite, openConsole, confirm, drive, eventually } = memoryTest();

  it('guards, drains, guards again, restarts and puts back, and then waits for what its drain has stopped', async () => {
    const site = await openSite({ scenario: 'applications', peers: 3 });
    const [other, own] = [site.demo.testbed.machine('h1'), site.demo.testbed.machine('h2')];
    installHook(other, 'ready');
    own.files.remove(hookPath('ready'));
    installHook(own, 'before-stop', 'sleep 30');
    installHook(own, 'after-start');
    site.onRunning.add((_, command) => command === 'hook-drain' && own.services[0]?.stop());
    const noteHooks = () => {
      for (const machine of [own, other])
        site.done.push(
          ...hookState(machine)
            .calls.splice(0)
            .map(({ name }) => `${machine.host.address} ${name}`),
        );
      site.world.after(20, noteHooks);
    };
    noteHooks();
    const change = await begin(openConsole(), { kind: 'restart-peer', target: own.host.address, reason: '' });
    const screen = () => {
      const { run, steps, now } = change.snapshot();
      return describeChange(run, steps, now).lines.map(({ text }) => text);
    };

    await confirm(change, 'stop');
    await eventually(() => expect(screen().join('\n')).toMatch(/shop.service on h2 is not running/));
    own.services[0]?.start();
    expect((await drive(change)).how).toBe('finished');

    const events = site.done
      .map((line) => line.replace(other.host.address, 'h1').replace(own.host.address, 'h2'))
      .filter((line, at, all) => line !== all[at - 1]);
    expect(events).toEqual([
      'h1 ready',
      'h2 before-stop',
      'h1 ready',
      'h2 systemctl stop -- weave.service',
      'h2 systemctl start -- weave.service',
      'h2 after-start',
      'h1 ready',
    ]);
  });
});
