import { assert, describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../source/change/checks/check.ts';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { loggedJointOutages } from '../../../source/change/history/log-reader.ts';
import { planContent } from '../../../source/change/review/plan-content.ts';
import type { ActiveChange, ChangeRequest } from '../../../source/session/change/model.ts';
import { hookState, installHook } from '../../simulation/world/hook-scripts.ts';
import { withGoal } from '../../support/change/change-console.ts';
import { begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive, confirm, eventually } = memoryTest();

/** Opens a site whose first hosts have hooks, with drains of these lengths in seconds. */
async function open(drains: readonly number[], peers = 3) {
  const site = await openSite({ peers });
  const machines = site.demo.testbed.peers.slice(0, drains.length);
  for (const [at, machine] of machines.entries()) {
    installHook(machine, 'before-stop', `sleep ${drains[at]}`);
    installHook(machine, 'after-start');
  }
  const calls = () =>
    machines.map((one) =>
      hookState(one)
        .calls.map(({ name }) => name)
        .join(' '),
    );
  return { site, machines, calls };
}

function screenOf(change: ActiveChange): string {
  const { run, steps, now, log } = change.snapshot();
  const { title, lines, actions } = describeChange(run, steps, now, { log });
  return [title, ...lines.map(({ text }) => text), actions.map(({ action }) => action).join()].join('\n');
}

const untilShown = (change: ActiveChange, text: RegExp) =>
  eventually(() => expect(screenOf(change)).toMatch(text));

describe('the plan', () => {
  async function plan(kind: ChangeRequest['kind'], drains: readonly number[], peers: number) {
    await open(drains, peers);
    const { session, service } = openConsole();
    await eventually(() => expect(session.snapshot().view.reports).toHaveLength(peers));
    const started = service.plan(await withGoal(service, { kind, target: null, reason: '', args: {} }));
    assert(started.ok);
    await untilShown(started.maintenance, /^(?!checking)/);
    const { procedure, context } = started.maintenance.snapshot().run;
    const { warnings, outages } = planContent(procedure, context as CheckContext);
    return { warning: warnings.find((text) => text.includes('drain')), outage: outages[0] };
  }

  it.each([
    [
      'all peers',
      'restart-together',
      [1, 1, 1],
      3,
      /^All hosts .* Nothing serves from the first drain on, for at most 30 min\./,
    ],
    [
      'all that have the hook',
      'restart-together',
      [1, 1],
      3,
      /None of \S+ \S+ serves from the first drain on/,
    ],
    ['the only peer', 'restart-all', [1], 1, /Nothing serves/],
  ] as const)('warns of a drain of %s', async (_, kind, drains, peers, text) => {
    const { warning, outage } = await plan(kind, drains, peers);
    expect(warning).toMatch(text);
    expect([outage?.drain?.hosts.length, outage?.drain?.atMost]).toEqual([drains.length, 1800]);
    expect(outage?.lasts).toBeLessThanOrEqual(10);
  });

  it.each([
    ['one peer after the other', 'restart-all', [1, 1, 1]],
    ['one peer among others', 'restart-together', [1]],
  ] as const)('does not warn of a drain of %s', async (_, kind, drains) => {
    const { warning, outage } = await plan(kind, drains, 3);
    expect([warning, outage?.drain]).toEqual([undefined, undefined]);
  });
});

describe('a slow drain', () => {
  async function untilDraining(drains = [1, 400, 1]) {
    const opened = await open(drains);
    const change = await begin(openConsole(), { kind: 'restart-together', target: null, reason: '' });
    await confirm(change, 'restart');
    const recordedSeconds = () => loggedJointOutages(change.snapshot().log).map(({ seconds }) => seconds);
    return { ...opened, change, recordedSeconds };
  }
  const SLOW =
    /action needed\n▲ Nothing has served for 1\ds.*waits for before-stop on h2, .*\nstop-waiting,pause/s;
  const ONCE_EACH = Array(3).fill('before-stop after-start');

  it('is counted on the screen and in the record', async () => {
    const { change, recordedSeconds } = await untilDraining([1, 60, 1]);
    await untilShown(change, SLOW);
    await drive(change);
    expect(screenOf(change)).toMatch(
      /^done.*Outage +Nothing served for 6\d s \(announced: at most 30 min\)/s,
    );
    expect(recordedSeconds()).toHaveLength(1);
  });

  it('ends when a person goes on, without another question', async () => {
    const { change, calls, recordedSeconds } = await untilDraining();
    await untilShown(change, SLOW);
    change.send({ kind: 'stop-waiting' });
    await untilShown(change, /^done.*still ran on h2 after 1\ds\. A person decided/s);
    expect(calls()).toEqual(ONCE_EACH);
    expect(recordedSeconds()[0]).toBeLessThan(30);
  });

  it('ends when a person puts all back, and no weave stops', async () => {
    const { change, site, calls, recordedSeconds } = await untilDraining();
    await untilShown(change, SLOW);
    change.send({ kind: 'pause' });
    await change.ended;
    expect([site.done, calls()]).toEqual([[], ONCE_EACH]);
    expect(recordedSeconds()[0]).toBeLessThan(20);
  });

  it('ends when the drain of another host fails, which alone is blamed', async () => {
    const { site, machines, calls } = await open([1, 400, 1]);
    installHook(machines[0] ?? assert.fail(), 'before-stop', 'sleep 5', 'exit 3');
    const change = await begin(openConsole(), { kind: 'restart-together', target: null, reason: '' });
    await confirm(change, 'restart');
    await untilShown(
      change,
      /^failed(?!.*has served).*before-stop on h1 has not passed(?!.*before-stop on h2)/s,
    );
    expect([site.done, calls()]).toEqual([[], ONCE_EACH]);
  });
});
