import { describe, expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import type { Run } from '../../../source/change/engine/run.ts';
import { currentStep } from '../../../source/change/engine/run-update.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { runContainer } from '../../../source/demo/world/containers.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import { waitUntil } from '../../../source/session/emitter.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, asked, confirm } = memoryTest();
const [h1, h2, h3] = addresses(3);

const until = (change: ActiveChange, holds: (run: Run) => unknown) =>
  waitUntil(change, () => (holds(change.snapshot().run) ? change.snapshot().run : null));

async function restartAll(scenario: ScenarioName) {
  const site = await openSite({ peers: 3, scenario });
  const hostOf = (id: string) => site.demo.testbed.machine(id).host;
  const start = (id: string, name: string) =>
    runContainer(site.world, hostOf(id), { name, method: 'proxy', restartPolicy: 'no' });
  const remove = (id: string) => hostOf(id).containers.pop();
  const change = await begin(openConsole(), { kind: 'restart-all', target: null, reason: '' });
  const wasStopped = (address = '') => site.done.some((line) => line.startsWith(`${address} systemctl stop`));
  /** Resolves with `stopped`, or with the warning of the question that comes first. */
  const outcomeOn = async (address = '') => {
    const isAsked = (run: Run) =>
      currentStep(run)?.id === `stop:${address}` && run.phases[run.at]?.phase === 'ready';
    await until(change, (run) => wasStopped(address) || isAsked(run));
    const { run, steps, now } = change.snapshot();
    return wasStopped(address)
      ? 'stopped'
      : describeChange(run, steps, now).lines.find(({ label }) => label?.includes('▲'))?.text;
  };
  return { site, change, start, remove, outcomeOn };
}
type Restart = Awaited<ReturnType<typeof restartAll>>;

/** Each way to confirm the stop of a host. It calls `meanwhile` after the person has read the question. */
const answers: Record<string, [string, (restart: Restart, meanwhile: () => unknown) => Promise<unknown>]> = {
  'on time': [
    'h1',
    async ({ change }, meanwhile) => {
      await asked(change, `stop:${h1}`);
      meanwhile();
      await confirm(change, `stop:${h1}`, { group: true });
    },
  ],
  early: [
    'h1',
    async ({ change }, meanwhile) => {
      const { ahead } = await until(
        change,
        (run) => run.ahead && currentStep(run.ahead)?.id === `stop:${h1}`,
      );
      const phase = ahead?.phases[ahead.at];
      change.send({
        kind: 'confirmed',
        confirmationId: phase?.phase === 'ready' ? phase.confirmationId : 0,
        group: true,
      });
      meanwhile();
    },
  ],
  'for all the rest': [
    'h3',
    async ({ change }, meanwhile) => {
      await confirm(change, `stop:${h1}`, { group: true });
      await confirm(change, `stop:${h2}`, { rest: true });
      meanwhile();
    },
  ],
};
const addressOf = (id: string) => ({ h1, h2, h3 })[id];

describe.each(Object.entries(answers))('an answer %s', (_, [id, answer]) => {
  it.each(['applications', 'healthy'] as const)(
    'does not cover a new container, in the scenario %s',
    async (scenario) => {
      const restart = await restartAll(scenario);
      await answer(restart, () => restart.start(id, 'payments'));
      expect(await restart.outcomeOn(addressOf(id))).toContain('payments');
    },
  );

  it.each<[string, ScenarioName, (restart: Restart) => unknown]>([
    ['nothing happens', 'healthy', () => {}],
    ['nothing happens to the applications', 'applications', () => {}],
    ['a container has gone', 'healthy', ({ remove }) => remove(id)],
    ['a job came and went', 'healthy', ({ start, remove }) => [start(id, 'job'), remove(id)]],
  ])('holds if %s', async (_, scenario, happen) => {
    const restart = await restartAll(scenario);
    await answer(restart, () => happen(restart));
    expect(await restart.outcomeOn(addressOf(id))).toBe('stopped');
  });
});

it('an open question gets a new id for a new container, and keeps it when that goes and returns', async () => {
  const { change, start, remove } = await restartAll('healthy');
  const idAfter = async (happen: () => unknown) => {
    const since = change.snapshot().now;
    happen();
    await until(change, ({ context }) => (context?.readings.get(h1 ?? '')?.at ?? 0) > since);
    return asked(change, `stop:${h1}`);
  };
  const first = await asked(change, `stop:${h1}`);
  const second = await idAfter(() => start('h1', 'job'));
  expect(second).toBeGreaterThan(first);
  expect([await idAfter(() => remove('h1')), await idAfter(() => start('h1', 'job'))]).toEqual([
    second,
    second,
  ]);
});
