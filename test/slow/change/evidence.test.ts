import { describe, expect, it } from 'vitest';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import type { Run } from '../../../source/change/engine/run.ts';
import { currentDetour, currentStep } from '../../../source/change/engine/run-update.ts';
import type { ActiveChange, ChangeRequest } from '../../../source/session/change/model.ts';
import { waitUntil } from '../../../source/session/emitter.ts';
import { installHook } from '../../simulation/world/hook-scripts.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { textOf } from '../../support/plans/messages.ts';

const { openSite, openConsole, asked, confirm, drive } = memoryTest();
const [h1, h2 = '', h3] = addresses(3);

const until = (change: ActiveChange, holds: (run: Run) => unknown) =>
  waitUntil(change, () => (holds(change.snapshot().run) ? change.snapshot().run : null));

async function open(kind: ChangeRequest['kind'], target: string | null, drains?: string) {
  const site = await openSite({ peers: 3 });
  if (drains)
    for (const name of ['before-stop', 'after-start'] as const)
      installHook(site.demo.testbed.machine(drains), name, 'sleep 3');
  const change = await begin(openConsole(), { kind, target, reason: '' });
  const pass = (time: number) => new Promise<void>((resolve) => site.world.after(time, resolve));
  /** Resolves with what holds the change back, or with the `command` if that runs first. */
  const blockedBefore = async (command: string) => {
    const hasRun = () => site.done.some((line) => line.startsWith(command));
    const run = await until(
      change,
      (one) => hasRun() || one.ended || currentUnresolvedChecks(one).length > 0,
    );
    return hasRun()
      ? command
      : currentUnresolvedChecks(run)
          .map(({ because }) => textOf(because))
          .join(' ');
  };
  return { site, change, pass, blockedBefore };
}
type Opened = Awaited<ReturnType<typeof open>>;

const inWatch =
  (time: number) =>
  async ({ change, pass }: Opened) => {
    await until(
      change,
      ({ phases, at }) =>
        phases[at]?.phase === 'verifying' &&
        phases[at].heldSince !== null &&
        phases[at].readAhead === undefined &&
        currentStep(change.snapshot().run)?.id.startsWith('start'),
    );
    await pass(time);
  };

describe('a host that is cut off after its restart', () => {
  const stopOfH3 = `${h3} systemctl stop`;

  it.each([2_000, 4_500])('keeps the next one running, %i ms into its watch', async (time) => {
    const opened = await open('restart-all', null);
    await confirm(opened.change, `stop:${h1}`, { group: true });
    await confirm(opened.change, `stop:${h2}`, { rest: true });
    await inWatch(time)(opened);
    await opened.site.demo.faults.run('udp h2');
    expect(await opened.blockedBefore(stopOfH3)).toContain(h2);
  });

  it('keeps the next one running, while its question is open', async () => {
    const { site, change, blockedBefore } = await open('restart-all', null);
    for (const id of [h1, h2]) await confirm(change, `stop:${id}`, { group: true });
    await asked(change, `stop:${h3}`);
    await site.demo.faults.run('udp h2');
    await confirm(change, `stop:${h3}`, { group: true });
    expect(await blockedBefore(stopOfH3)).toContain(h2);
  });

  it('keeps the next one running, while that drains', async () => {
    const { site, change, blockedBefore } = await open('restart-all', null, 'h3');
    for (const id of [h1, h2, h3]) await confirm(change, `stop:${id}`, { group: true });
    await until(change, currentDetour);
    await site.demo.faults.run('udp h2');
    expect(await blockedBefore(stopOfH3)).toContain(h2);
  });

  it('is not done, if it is the last one', async () => {
    const opened = await open('restart-peer', h2);
    await confirm(opened.change, 'stop', { group: true });
    await inWatch(2_000)(opened);
    await opened.site.demo.faults.run('udp h2');
    expect(await opened.blockedBefore('nothing')).toContain(h2);
  });
});

it('a calm rolling restart has one traffic test before it, and one for each turn', async () => {
  const { change } = await open('restart-all', null);
  const tests = new Set<unknown>();
  change.subscribe(() => tests.add(change.snapshot().run.context?.traffic?.test));
  await confirm(change, `stop:${h1}`, { group: true });
  await confirm(change, `stop:${h2}`, { rest: true });
  await change.ended;
  tests.delete(undefined);
  // The question about h2 was answered on time, which costs one more.
  expect(tests.size).toBe(5);
});

describe('a host that leaves', () => {
  const reset = `${h2} weave reset`;
  const cuts: Record<string, (opened: Opened) => unknown> = {
    'is cut off': ({ site }) => site.world.cut(['h2'], ['h1', 'h3']),
    'loses UDP': ({ site }) => site.demo.faults.run('udp h2'),
  };

  describe.each(Object.entries(cuts))('is not reset if it %s', (_, cut) => {
    it('while the question is open', async () => {
      const opened = await open('remove-peer', h2);
      await asked(opened.change, 'disable');
      await cut(opened);
      await confirm(opened.change, 'disable', { group: true, typed: 'h2' });
      expect(await opened.blockedBefore(reset)).toContain(`Packets of ${h2} don't reach ${h1} ${h3}.`);
    });

    it('while it drains', async () => {
      const opened = await open('remove-peer', h2, 'h2');
      await asked(opened.change, 'disable');
      await confirm(opened.change, 'disable', { group: true, typed: 'h2' });
      await until(opened.change, currentDetour);
      await cut(opened);
      expect(await opened.blockedBefore(reset)).toContain(`Packets of ${h2} don't reach ${h1} ${h3}.`);
    });
  });

  it('is reset although its firewall drops the packets of its containers', async () => {
    const { site, change } = await open('remove-peer', h2);
    await site.demo.faults.run('drop-rule h2');
    await drive(change, { expects: ['*'], confirmsGroups: true });
    expect(site.done).toContain(reset);
  });
});
