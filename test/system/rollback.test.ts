import { describe, expect, it } from 'vitest';
import { currentUnresolvedChecks } from '../../source/change/engine/preconditions.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import type { ActiveChange } from '../../source/session/change/model.ts';
import { RESTART_HOOKS } from '../simulation/hooks/generate.ts';
import { hookState, installHook } from '../simulation/world/hook-scripts.ts';
import { addresses, begin, resume, unfinished } from '../support/change/change-test.ts';
import type { MemorySite } from '../support/change/memory-site.ts';
import { memoryTest } from '../support/change/memory-test.ts';
import { editAll, files, machines, request, restarts, running } from '../support/change/settings.ts';
import { textOf } from '../support/plans/messages.ts';

const { openSite, openConsole, drive, asked, confirm, eventually } = memoryTest();
const [h1 = '', h2 = '', h3 = ''] = addresses(3);
const debug = request('set', { settings: ['WEAVE_DEBUG=1'] });
const BROKEN = 'WEAVE_DOCKER_ARGS="--memory 512m"\n';

/** Accepts no warning, and waives nothing. */
const careful = { confirmsGroups: true };

const machine = (site: MemorySite, name: string) => site.demo.testbed.machine(name);
const hasValue = (site: MemorySite, name: string) =>
  machine(site, name).host.weaver?.options.variables?.WEAVE_DEBUG === '1';

/** Runs a rolling change up to the question about h3. */
async function setOnTwo(scenario: ScenarioName = 'healthy', prepare = (_: MemorySite) => {}, wish = debug) {
  const site = await openSite({ scenario, peers: 3 });
  prepare(site);
  const oldFiles = files(site);
  const change = await begin(openConsole(), wish);
  for (const id of [h1, h2]) await confirm(change, `set:${id}`, { group: true });
  await asked(change, `set:${h3}`);
  return { site, change, oldFiles };
}

/** Rolls a change back, and returns the hosts that were restarted for it, in their order. */
async function rollBack(site: MemorySite, change: ActiveChange, expects: readonly string[] = []) {
  const before = restarts(site).length;
  change.send({ kind: 'roll-back' });
  expect((await drive(change, { ...careful, expects })).how).toBe('finished');
  return restarts(site).slice(before);
}

const untilBlocked = (change: ActiveChange, step: string, text: RegExp) =>
  eventually(() => {
    const { run, steps } = change.snapshot();
    const reasons = currentUnresolvedChecks(run).map(({ because }) => textOf(because));
    expect([steps[run.at]?.id, reasons.join(' ')]).toEqual([step, expect.stringMatching(text)]);
  });

const withHooks = (site: MemorySite) => {
  for (const peer of machines(site)) for (const name of RESTART_HOOKS) installHook(peer, name);
};

describe('the rollback of a rolling change', () => {
  it('has one replica away at most, and leaves the peer alone that the change never reached', async () => {
    const { site, change, oldFiles } = await setOnTwo('applications');
    const counts = new Set<number>();
    change.subscribe(() => counts.add(machines(site).filter(({ services }) => services[0]?.serves()).length));
    expect(await rollBack(site, change, ['*'])).toEqual([h2, h1]);
    expect([[...counts].sort(), files(site)]).toEqual([[2, 3], oldFiles]);
    expect([hasValue(site, 'h1'), hasValue(site, 'h2')]).toEqual([false, false]);
  });

  it.each([
    ['the first peer', ['h1'], [h1, h2]],
    ['the last peer', ['h2'], [h2, h1]],
    ['both peers', ['h1', 'h2'], [h1, h2]],
  ])('first starts %s that went down', async (_, down, order) => {
    const { site, change, oldFiles } = await setOnTwo('applications', withHooks);
    for (const name of down) await site.demo.faults.run(`stop ${name}`);
    const restarted = await rollBack(site, change);
    expect(down.length > 1 ? restarted.toSorted() : restarted).toEqual(order);
    expect([files(site), machines(site).map(({ services }) => services[0]?.serves())]).toEqual([
      oldFiles,
      [true, true, true],
    ]);
  });

  it.each([
    ['the first peer', ['h1'], [h1, h2]],
    ['both peers', ['h1', 'h2'], [h2, h1]],
  ])('is not held up by a ready that fails on %s because of the value', async (_, sick, order) => {
    const { site, change } = await setOnTwo('healthy', withHooks);
    const followValue = () => {
      for (const name of sick)
        installHook(machine(site, name), 'ready', `exit ${Number(hasValue(site, name))}`);
    };
    followValue();
    change.subscribe(followValue);
    expect(await rollBack(site, change)).toEqual(order);
  });

  it('is not held up by what has failed elsewhere in the turn that it interrupts', async () => {
    const site = await openSite({ peers: 3 });
    installHook(machine(site, 'h3'), 'ready');
    const change = await begin(openConsole(), debug);
    change.subscribe(() => installHook(machine(site, 'h3'), 'ready', `exit ${Number(hasValue(site, 'h1'))}`));
    await confirm(change, `set:${h1}`, { group: true });
    await untilBlocked(change, `traffic:${h1}`, /hook ready/);
    expect(await rollBack(site, change)).toEqual([h1]);
  });

  it('begins with a peer that the value has cut off', async () => {
    const { site, change } = await setOnTwo();
    const { world, host } = machine(site, 'h1');
    world.cut([host.id], [machine(site, 'h2').host.id, machine(site, 'h3').host.id]);
    change.subscribe(() => hasValue(site, 'h1') || world.heal());
    expect(await rollBack(site, change)).toEqual([h1, h2]);
  });

  it('drains each peer, and waits for ready between them', async () => {
    const { site, change } = await setOnTwo('healthy', withHooks);
    const calls = (name: string) =>
      hookState(machine(site, name)).calls.flatMap((call) => (call.name === 'ready' ? [] : call.name));
    change.send({ kind: 'roll-back' });
    await confirm(change, `set-back:${h2}`, { group: true });
    await eventually(() => expect(hasValue(site, 'h2')).toBe(false));
    installHook(machine(site, 'h2'), 'ready', 'exit 1');
    await untilBlocked(change, `traffic:${h2}`, /hook ready/);
    installHook(machine(site, 'h2'), 'ready');
    expect((await drive(change, careful)).how).toBe('finished');
    const twice = ['before-stop', 'after-start', 'before-stop', 'after-start'];
    expect(['h1', 'h2', 'h3'].map(calls)).toEqual([twice, twice, []]);
  });

  it('keeps the lock in a pause before its first command, and goes on in turns', async () => {
    const { site, change } = await setOnTwo();
    change.send({ kind: 'roll-back' });
    await asked(change, `set-back:${h2}`);
    change.send({ kind: 'pause' });
    await change.ended;
    const resumed = await resume(openConsole('ben'));
    await asked(resumed, `set-back:${h2}`);
    resumed.send({ kind: 'pause' });
    await resumed.ended;
    const cleo = openConsole('cleo');
    expect((await unfinished(cleo)).step?.sent).toBe('earlier');
    expect((await drive(await resume(cleo), careful)).how).toBe('finished');
    expect(restarts(site)).toEqual([h1, h2, h2, h1]);
  });

  it('touches no running peer whose old file does not start weave', async () => {
    const { site, change } = await setOnTwo(
      'healthy',
      (before) => editAll(before, hostPaths.environmentFile, (text) => text + BROKEN),
      request('set', { unset: ['WEAVE_DOCKER_ARGS'] }),
    );
    const repaired = files(site);
    change.send({ kind: 'roll-back' });
    await untilBlocked(change, `set-back:${h2}`, /can't start.*--memory.*old files/s);
    expect([restarts(site), files(site)]).toEqual([[h1, h2], repaired]);
  });
});

describe('the rollback of a restart together', () => {
  /** Runs a change until all peers have restarted, and switches to its rollback once `spoil` has run. */
  async function rollBackAfter(wish: typeof debug, spoil: (site: MemorySite) => unknown, addition = '') {
    const site = await openSite({ peers: 3 });
    editAll(site, hostPaths.environmentFile, (text) => text + addition);
    const change = await begin(openConsole(), wish);
    await confirm(change, `${wish.kind}:${h1}`, { group: true });
    await confirm(change, 'restart');
    await eventually(() => {
      const { phases, at } = change.snapshot().run;
      expect([phases[at]?.phase, restarts(site).length]).toEqual(['verifying', 3]);
      expect(running(site)).not.toContain(undefined);
    });
    await spoil(site);
    change.send({ kind: 'roll-back' });
    return { site, change };
  }
  const updateDocker = (site: MemorySite) => {
    const second = machine(site, 'h2');
    Object.assign(second, { system: { ...second.system, docker: '29.0.0', oldestDockerApi: '1.44' } });
  };

  it.each([
    ['one has got a Docker that does not fit', request('password'), updateDocker, '', /Docker 29/],
    [
      'the old files do not start weave',
      request('set', { settings: ['WEAVE_PORT=7000', 'WEAVE_DOCKER_ARGS=-e A=1'] }),
      () => {},
      BROKEN,
      /--memory/,
    ],
  ])('touches no peer if %s', async (_, wish, spoil, addition, reason) => {
    const { site, change } = await rollBackAfter(wish, spoil, addition);
    const newFiles = files(site);
    await untilBlocked(change, 'rollback-check', reason);
    expect([restarts(site).length, files(site)]).toEqual([3, newFiles]);
  });

  it('gives running peers their old port, on which nothing listens meanwhile', async () => {
    const { site, change } = await rollBackAfter(request('set', { settings: ['WEAVE_PORT=7000'] }), () => {});
    expect((await drive(change, careful)).how).toBe('finished');
    expect(running(site).map((options) => options?.variables?.WEAVE_PORT)).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });

  it('is not held up by the obstacle of a peer that is down', async () => {
    const { change } = await rollBackAfter(request('password'), async (site) => {
      await site.demo.faults.run('stop h2');
      updateDocker(site);
    });
    await confirm(change, `restore:${h1}`, { group: true });
    await eventually(() => expect(change.snapshot().run.sent).toContain('restart-back'));
  });
});
