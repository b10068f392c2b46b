import { readFileSync } from 'node:fs';
import { assert, describe, expect, it } from 'vitest';
import type { CheckContext } from '../../source/change/checks/check.ts';
import { describeChange } from '../../source/change/describe/describe.ts';
import { changePage } from '../../source/change/describe/record.ts';
import { applicationsInTheWay, waiverChoices } from '../../source/change/describe/waiting.ts';
import { currentOutages } from '../../source/change/history/outages.ts';
import { buildChangeRecord, type ChangeRecord } from '../../source/change/history/record.ts';
import { planContent } from '../../source/change/review/plan-content.ts';
import { planDifferences } from '../../source/change/review/plan-differences.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import type { Machine } from '../../source/demo/machine/machine.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import { runWorkload } from '../../source/demo/workload.ts';
import { rebootContainers } from '../../source/demo/world/containers.ts';
import { collectFindings } from '../../source/findings/index.ts';
import { hookPath } from '../../source/host/hooks.ts';
import type { ActiveChange, ChangeRequest } from '../../source/session/change/model.ts';
import { RESTART_HOOKS } from '../simulation/hooks/generate.ts';
import { DRAINED, hookState, installHook, OWED } from '../simulation/world/hook-scripts.ts';
import { addresses, begin, changeTest, resume } from '../support/change/change-test.ts';
import { killConsoles, pointsOf } from '../support/change/kill-consoles.ts';
import { memoryTest } from '../support/change/memory-test.ts';

const [h1 = '', h2 = '', h3 = '', h4 = ''] = addresses(4);
const careless = { expects: ['*'], confirmsGroups: true };
const TURN = 'ready before-stop after-start ready';

describe('in simulated time', () => {
  const { openSite, openConsole, drive, confirm, asked, eventually } = memoryTest();
  const open = async (scenario: ScenarioName = 'healthy', peers = 3) => {
    const site = await openSite({ scenario, peers });
    const machine = (id: string) => site.demo.testbed.machine(id);
    for (const peer of site.demo.testbed.peers) for (const name of RESTART_HOOKS) installHook(peer, name);
    const calls = (id: string) =>
      hookState(machine(id))
        .calls.map(({ name, weaveRuns }) => (weaveRuns ? name : `${name}(weave is down)`))
        .filter((name, at, all) => name !== 'ready' || name !== all[at - 1])
        .join(' ');
    const install = (id: string, name: string, ...lines: string[]) =>
      installHook(machine(id), name, ...lines);
    return { site, machine, calls, install };
  };
  const start = (kind: ChangeRequest['kind'], target: string | null = null, args = {}, who = 'anna') =>
    begin(openConsole(who), { kind, target, reason: '', args });
  const screenOf = (change: ActiveChange) => {
    const { run, steps, now, log } = change.snapshot();
    const { title, lines, actions } = describeChange(run, steps, now, { log });
    return [title, ...lines.map(({ text }) => text), actions.map(({ action }) => action).join()].join('\n');
  };
  const untilShown = (change: ActiveChange, text: RegExp) =>
    eventually(() => expect(screenOf(change)).toMatch(text));
  const recordOf = (change: ActiveChange) =>
    changePage(buildChangeRecord(change.snapshot().log) as ChangeRecord).join('\n');
  const waive = (change: ActiveChange) =>
    change.send({ kind: 'waive', applications: applicationsInTheWay(change.snapshot().run) });
  /** Parts a host from the other peers, and returns what mends that. */
  const cutOff = ({ world, host }: Machine) => {
    world.cut(
      [host.id],
      [...world.hosts.keys()].filter((id) => id !== host.id),
    );
    return () => world.heal();
  };
  /** Drives a change until a step fails. */
  const untilFailed = (change: ActiveChange) => expect(drive(change, careless)).rejects.toThrow('It failed.');

  it.each([
    ['restart-peer', h2, {}, TURN],
    ['restart-together', null, {}, TURN],
    ['set', null, { settings: ['WEAVE_DEBUG=1'] }, TURN],
    ['remove-peer', h2, {}, 'ready before-stop'],
  ] as const)(
    '%s runs them in order, and a slow drain is no outage',
    async (kind, target, args, expected) => {
      const { calls, install } = await open();
      install('h2', 'before-stop', 'sleep 100');
      const change = await start(kind, target, args);
      await drive(change, careless);
      expect([screenOf(change).split('\n')[0], calls('h2')]).toEqual(['done', expected]);
      for (const { seconds } of currentOutages(change.snapshot().run)) expect(seconds).toBeLessThan(15);
      expect(JSON.stringify(change.snapshot().log)).toMatch(/The hook before-stop:[^"]*It has passed/);
    },
  );

  it('names each hook in the question, and "all the rest" waits for ready but covers no changed hook', async () => {
    const { install, calls } = await open();
    const change = await start('restart-all');
    await asked(change, `stop:${h1}`);
    expect(screenOf(change)).toMatch(
      /ready must pass first on h1 h2 h3.*before-stop must pass within 10 min.*systemctl stop.*after-start runs/s,
    );
    await confirm(change, `stop:${h1}`);
    await confirm(change, `stop:${h2}`, { rest: true });
    await eventually(() => expect(calls('h2')).toContain('before-stop'));
    install('h1', 'ready', 'echo catching up', 'exit 1');
    await untilShown(change, /^waiting.*1 hook.*ready on h1 has not passed.*catching up/s);
    install('h3', 'before-stop', 'echo new');
    install('h1', 'ready');
    await asked(change, `stop:${h3}`);
    expect(calls('h3')).toBe('ready');
  });

  it('runs ready again after the answer, and goes on without it only by a decision', async () => {
    const { site, install } = await open();
    const change = await start('restart-peer', h2);
    await asked(change, 'stop');
    install('h3', 'ready', 'exit 1');
    await confirm(change, 'stop');
    await untilShown(change, /^waiting/);
    expect(site.done).toEqual([]);
    waive(change);
    await drive(change, careless);
    expect(recordOf(change)).toMatch(/ready on h3 has not passed.*decided to go on/s);
  });

  it.each([
    ['restart-peer', h2, 'ready'],
    ['remove-peer', h2, 'ready'],
    ['restart-together', null, 'ready before-stop after-start'],
  ] as const)(
    'a failed before-stop leaves weave and its unit alone in %s',
    async (kind, target, onOthers) => {
      const { site, install, calls } = await open();
      install('h2', 'before-stop', 'sleep 20', 'echo no leader', 'exit 3');
      const change = await start(kind, target);
      await untilFailed(change);
      expect(screenOf(change)).toMatch(/exit code 3.*no leader.*has put .* back.*check,waive/s);
      expect([site.done, calls('h2'), calls('h1')]).toEqual([[], 'ready before-stop after-start', onOthers]);
      waive(change);
      expect((await drive(change, careless)).how).toBe('finished');
      expect(calls('h2').match(/before-stop/g)).toHaveLength(1);
      expect(recordOf(change)).toMatch(/before-stop on h2 has failed. A person decided/);
    },
  );

  it.each(['restart-all', 'restart-together'] as const)(
    'a failed after-start ends %s until it passes',
    async (kind) => {
      const { install, calls } = await open();
      install('h1', 'after-start', 'echo connection refused', 'exit 1');
      const change = await start(kind);
      await untilFailed(change);
      expect(screenOf(change)).toMatch(/after-start on h1 has not passed.*connection refused/);
      install('h1', 'after-start');
      change.send({ kind: 'retry' });
      await drive(change, careless);
      expect([calls('h1'), calls('h2')]).toEqual(['ready before-stop after-start after-start ready', TURN]);
    },
  );

  it('a skipped after-start is a problem at the end, and a warning before the next drain', async () => {
    const { install } = await open();
    install('h2', 'after-start', 'exit 1');
    const change = await start('restart-peer', h2);
    await untilFailed(change);
    change.send({ kind: 'skip', reason: 'later' });
    await drive(change, careless);
    expect(screenOf(change)).toMatch(/^finished with problems.*h2 still owes/s);
    await untilShown(await start('restart-peer', h3, {}, 'ben'), /warning.*h2 still owes/s);
  });

  it('a host that is still drained counts as out before the next turn', async () => {
    const { install, calls } = await open();
    install('h1', 'after-start', 'exit 1');
    const change = await start('restart-all');
    await untilFailed(change);
    change.send({ kind: 'skip', reason: 'later' });
    await untilShown(change, /warning.*h1 still owes/s);
    expect(calls('h2')).not.toContain('before-stop');
  });

  it('the next start pays the debt of a change that was given up, and waits for no hook first', async () => {
    const { install, calls } = await open();
    const first = await start('restart-peer', h2, { maintenance: true });
    await confirm(first, 'stop');
    await asked(first, 'work');
    first.send({ kind: 'give-up' });
    await first.ended;
    expect(screenOf(first)).toMatch(/h2 still owes its hook after-start/);
    install('h1', 'ready', 'exit 1');
    await confirm(await start('restart-peer', h2, {}, 'ben'), 'start');
    await eventually(() => expect(calls('h2')).toBe(TURN));
  });

  const findingsOf =
    (console = openConsole('carl')) =>
    () =>
      collectFindings(console.session.snapshot().view).filter(({ id }) => id === 'hook-owed');

  it('a deleted after-start cancels no debt, and the finding says how to end it', async () => {
    const { machine, site } = await open();
    const change = await start('restart-peer', h2, { maintenance: true });
    await confirm(change, 'stop');
    await asked(change, 'work');
    machine('h2').files.remove(hookPath('after-start'));
    change.send({ kind: 'work-done' });
    await confirm(change, 'start');
    await untilShown(change, /after-start.*missing/s);
    change.send({ kind: 'give-up' });
    await change.ended;
    expect(screenOf(change)).toMatch(
      /h2 still owes.*Undo by hand.*rm -f .*after-start-owed.*restart h2 --maintenance/s,
    );
    expect(site.hosts[0]?.lock.log.join()).toContain('"words":["--maintenance"]');
    const findings = findingsOf();
    await eventually(() => expect(findings()[0]?.repair?.[0]?.command).toMatch(/^rm -f \S+owed$/));
    machine('h2').files.remove(OWED);
    await eventually(() => expect(findings()).toEqual([]));
  });

  it('drains no host whose after-start was deleted after the pre-check', async () => {
    const { machine, calls, install } = await open();
    const change = await start('restart-peer', h2, { maintenance: true });
    await asked(change, 'stop');
    machine('h2').files.remove(hookPath('after-start'));
    await confirm(change, 'stop');
    await untilShown(change, /after-start on h2 is missing, so nothing would undo before-stop/);
    expect(calls('h2')).toBe('ready');
    install('h2', 'after-start');
    await asked(change, 'stop');
  });

  it('a pause names the hook, in its advice and in the hand-over', async () => {
    const { site } = await open();
    const change = await start('restart-peer', h2, { maintenance: true });
    await confirm(change, 'stop');
    await asked(change, 'work');
    change.send({ kind: 'pause' });
    await change.ended;
    const { stillStopped } = buildChangeRecord(change.snapshot().log) as ChangeRecord;
    expect(JSON.stringify(stillStopped)).toMatch(
      /systemctl start weave.*WEAVE_CONSOLE_HOOK=after-start.*&& rm -f/s,
    );
    expect(site.hosts[0]?.lock.record).toMatch(/"owing":\["h2/);
  });

  it('a resume names a host that owes, even if the lock record has lost the lists of hooks', async () => {
    const { site } = await open();
    const first = await start('restart-peer', h2, { maintenance: true });
    await confirm(first, 'stop');
    await asked(first, 'work');
    first.send({ kind: 'work-done' });
    await asked(first, 'start');
    first.send({ kind: 'pause' });
    await first.ended;
    for (const { lock } of site.hosts) lock.record = lock.record?.replace(/"hook-/g, '"lost-') ?? null;
    const change = await resume(openConsole('ben'));
    await drive(change, careless);
    expect(screenOf(change)).toMatch(/^finished with problems.*h2 still owes/s);
  });

  it('runs after-start when a reboot for maintenance has started weave', async () => {
    const { site, calls } = await open();
    const change = await start('restart-peer', h2, { maintenance: true });
    await asked(change, 'stop');
    expect(screenOf(change)).toContain('after-start runs without another question');
    await confirm(change, 'stop');
    await asked(change, 'work');
    await site.demo.faults.run('reboot h2');
    await untilShown(change, /^done/);
    expect(calls('h2')).toBe(TURN);
  });

  it('a calm patch day asks only for the stops, and runs each hook once', async () => {
    const { site, calls } = await open('healthy', 5);
    const change = await start('restart-all', null, { maintenance: true });
    for (const [at, id] of addresses(5).entries()) {
      await confirm(change, `stop:${id}`);
      await asked(change, `work:${id}`);
      await site.demo.faults.run(`reboot h${at + 1}`);
    }
    await untilShown(change, /^done/);
    expect(['h1', 'h2', 'h3', 'h4', 'h5'].map(calls)).toEqual(Array(5).fill(TURN));
  });

  it('asks before an after-start that was edited during the maintenance', async () => {
    const { site, calls, install } = await open();
    const change = await start('restart-peer', h2, { maintenance: true });
    await confirm(change, 'stop');
    await asked(change, 'work');
    install('h2', 'after-start', 'echo new');
    await site.demo.faults.run('reboot h2');
    await asked(change, 'hook-after-start');
    expect([calls('h2'), screenOf(change).includes('systemctl stop')]).toEqual(['ready before-stop', false]);
  });

  describe('after a long drain', () => {
    /** Confirms the first stop of a change, and returns while h2 is being drained. */
    const untilDraining = async (kind: ChangeRequest['kind'] = 'restart-peer', peers = 3) => {
      const opened = await open('healthy', peers);
      opened.install('h2', 'before-stop', 'sleep 120');
      const change = await start(kind, kind === 'restart-all' ? null : h2);
      if (kind === 'restart-all') await confirm(change, `stop:${h1}`);
      if (kind === 'remove-peer') await confirm(change, 'disable', { group: true, typed: 'h2' });
      else await confirm(change, kind === 'restart-all' ? `stop:${h2}` : 'stop');
      await untilShown(change, /^draining\nDraining h2\. Weave still runs there\./);
      const onH2 = () => opened.site.done.filter((command) => JSON.stringify(command).includes('h2'));
      return { ...opened, change, onH2 };
    };
    /** The same, until the second guard waits for h3. */
    const untilHeld = async (kind?: ChangeRequest['kind']) => {
      const opened = await untilDraining(kind);
      opened.install('h3', 'ready', 'echo lagging', 'exit 1');
      await untilShown(opened.change, /^waiting\nh2 is drained.*ready on h3 has not passed/s);
      return opened;
    };

    it.each(['restart-peer', 'remove-peer'] as const)(
      '%s waits with the host drained if another is no longer ready, and then drains it again',
      async (kind) => {
        const { change, site, install, calls } = await untilHeld(kind);
        expect([site.done, calls('h2')]).toEqual([[], 'ready before-stop']);
        install('h3', 'ready');
        expect((await drive(change, careless)).how).toBe('finished');
        expect(calls('h2')).toMatch(/^ready before-stop before-stop(?: after-start ready)?$/);
      },
    );

    it('a question after the drain shows before-stop, which then runs again', async () => {
      const { change, install, calls } = await untilDraining();
      install('h2', 'after-start', 'echo new');
      await asked(change, 'stop');
      expect(screenOf(change)).toMatch(/h2 is drained.*before-stop runs again/s);
      await drive(change, careless);
      expect(calls('h2')).toBe('ready before-stop before-stop after-start ready');
    });

    it('asks after the third drain that is followed by a wait', async () => {
      const { change, install, calls } = await untilHeld();
      for (const drains of [2, 3]) {
        install('h3', 'ready');
        await eventually(() => expect(calls('h2').match(/before-stop/g)).toHaveLength(drains));
        install('h3', 'ready', 'exit 1');
        await untilShown(change, /^waiting/);
      }
      install('h3', 'ready');
      await asked(change, 'stop');
      expect(calls('h2').match(/before-stop/g)).toHaveLength(3);
    });

    it('a reboot ends the drain, so the question shows before-stop again', async () => {
      const { change, site, install } = await untilHeld();
      await site.demo.faults.run('reboot h2');
      await untilShown(change, /^waiting\n(?!h2 is drained, and weave)/);
      install('h3', 'ready');
      await asked(change, 'stop');
      expect(screenOf(change)).toMatch(/^(?!.*weave still runs there).*before-stop/s);
      expect((await drive(change, careless)).how).toBe('finished');
    });

    it('a host that has lost its links during the drain is put back only once it has one', async () => {
      const { change, machine, calls } = await untilHeld();
      const heal = cutOff(machine('h2'));
      await eventually(() => expect(machine('h2').host.weaver?.ends.size).toBe(0));
      change.send({ kind: 'pause' });
      await untilShown(change, /^failed.*no link/s);
      expect(calls('h2')).not.toContain('after-start');
      heal();
      await eventually(() => expect(machine('h2').files.has(OWED)).toBe(false));
    });

    it('weave is not stopped unasked if another peer has lost power', async () => {
      const { change, site } = await untilDraining('restart-peer', 5);
      await site.demo.faults.run('off h3');
      await untilShown(change, /h2 is drained.*h3.*without/s);
      expect(site.done).toEqual([]);
    });

    it.each([
      ['a pause', 'restart-peer', 'pause'],
      ['a pause of a removal', 'remove-peer', 'pause'],
      ['giving up', 'restart-peer', 'give-up'],
    ] as const)('%s puts the host back', async (_, kind, event) => {
      const { change, site, calls } = await untilHeld(kind);
      change.send({ kind: event });
      await untilShown(change, /Log/);
      expect([site.done, calls('h2')]).toEqual([[], expect.stringMatching(/^ready before-stop after-start/)]);
      expect(screenOf(change)).not.toMatch(/owe/);
      expect(recordOf(change)).toContain('called off after the drain');
    });

    it('a pause during the drain stops nothing', async () => {
      const { change, site, calls } = await untilDraining();
      change.send({ kind: 'pause' });
      await untilShown(change, /Log/);
      expect([site.done, calls('h2')]).toEqual([[], expect.stringMatching(/^ready before-stop after-start/)]);
    });

    it('a skip puts the host back before the next turn', async () => {
      const { change, install, calls, onH2 } = await untilHeld('restart-all');
      change.send({ kind: 'skip', reason: 'later' });
      install('h3', 'ready');
      await asked(change, `stop:${h3}`);
      expect([onH2(), calls('h2')]).toEqual([[], TURN]);
    });

    it('a failed after-start keeps the change from ending quietly', async () => {
      const { change, install } = await untilHeld();
      install('h2', 'after-start', 'echo no balancer', 'exit 1');
      change.send({ kind: 'pause' });
      await untilShown(change, /^failed.*no balancer.*h2 may be out of service/s);
    });

    it('a host that was put back by its watchdog is drained again only after a question', async () => {
      const { change, machine, install, calls } = await untilHeld();
      machine('h2').files.remove(DRAINED);
      install('h3', 'ready');
      await asked(change, 'stop');
      expect(calls('h2').match(/before-stop/g)).toHaveLength(1);
      await drive(change, careless);
      expect(calls('h2').match(/before-stop/g)).toHaveLength(2);
    });
  });

  describe('a host that comes back without its network', () => {
    const HELD = /h2 stays drained, and owes its hook after-start, until it has a link/;
    /** Returns once h2 has started weave without a link. */
    const untilAlone = async (way: 'restart' | 'work' | 'reboot') => {
      const opened = await open();
      const change = await start('restart-peer', h2, { maintenance: way !== 'restart' });
      await confirm(change, 'stop');
      if (way === 'restart') await eventually(() => expect(opened.site.done).not.toEqual([]));
      else await asked(change, 'work');
      const heal = cutOff(opened.machine('h2'));
      if (way === 'reboot') await opened.site.demo.faults.run('reboot h2');
      if (way === 'work') change.send({ kind: 'work-done' });
      if (way === 'work') await confirm(change, 'start');
      await untilShown(change, HELD);
      return { ...opened, change, heal };
    };

    it.each(['restart', 'work', 'reboot'] as const)(
      'after a %s, stays drained until it has a link',
      async (way) => {
        const { change, calls, heal } = await untilAlone(way);
        expect(calls('h2')).not.toContain('after-start');
        expect(screenOf(change)).not.toMatch(/No action needed|Waiting for weave to start/);
        heal();
        expect((await drive(change, careless)).how).toBe('finished');
        expect(calls('h2').match(/after-start/g)).toHaveLength(1);
      },
    );

    it('finishes alone once it has a link', async () => {
      const { change, machine, heal } = await untilAlone('restart');
      change.send({ kind: 'pause' });
      await change.ended;
      expect(screenOf(change)).toMatch(/Drained +h2, until the hook after-start has passed/);
      heal();
      await eventually(() => expect(machine('h2').files.has(OWED)).toBe(false));
    });

    it.each(['restart', 'work'] as const)('after a %s, is put back by a decision', async (way) => {
      const { change, calls, heal, machine } = await untilAlone(way);
      expect(screenOf(change)).toMatch(/waive/);
      change.send({ kind: 'waive', applications: waiverChoices(change.snapshot().run)[0] ?? [] });
      await eventually(() => expect(machine('h2').files.has(OWED)).toBe(false));
      heal();
      expect((await drive(change, careless)).how).toBe('finished');
      expect(calls('h2').match(/after-start/g)).toHaveLength(1);
      expect(recordOf(change)).toContain('A person decided to put it back anyway.');
    });

    it('after a maintenance, stays drained until its traffic test passes', async () => {
      const { site, calls } = await open();
      const change = await start('restart-peer', h2, { maintenance: true });
      await confirm(change, 'stop');
      await asked(change, 'work');
      change.send({ kind: 'work-done' });
      await confirm(change, 'start');
      await untilShown(change, /^verifying/);
      await site.demo.faults.run('drop-rule h2');
      await untilShown(change, /h2 stays drained.*until its traffic test passes.*waive/s);
      expect(calls('h2')).not.toContain('after-start');
      await site.demo.faults.run('delete-rule h2');
      await untilShown(change, /^done/);
    });

    it('is not waited for if it is the only peer', async () => {
      const { calls } = await open('healthy', 1);
      await drive(await start('restart-peer', h1), careless);
      expect(calls('h1')).toBe(TURN);
    });

    it('is not waited for if the other peers were down before', async () => {
      const { site, calls } = await open();
      for (const id of ['h1', 'h3']) await site.demo.faults.run(`stop ${id}`);
      const change = await start('restart-peer', h2);
      void drive(change, { ...careless, overrides: ['majority', `encrypts:${h2}`] }).catch(() => {});
      await eventually(() => expect(calls('h2')).toMatch(/^ready before-stop after-start/));
    });
  });

  it('resumes a maintenance that 0.9.0 has left, and pays its debt', async () => {
    const { site, machine, calls } = await open('applications', 5);
    const stored = (name: string) =>
      readFileSync(`test/fixtures/maintenance-0.9.0/${name}`, 'utf8').replace(/17990789\d\d/g, () =>
        String(Math.floor(site.world.wallAt(site.world.now) / 1000)),
      );
    await machine('h2').stop();
    for (const name of ['after-start-owed', 'drained', 'units'])
      machine('h2').files.write(`${hostPaths.stateDir}/${name}`, stored(name), 0o600);
    for (const { lock } of site.hosts) lock.record = stored('lock.json').trim();
    const change = await resume(openConsole('ben'));
    await asked(change, 'work');
    change.send({ kind: 'work-done' });
    expect((await drive(change, careless)).how).toBe('finished');
    expect([calls('h2'), machine('h2').files.has(OWED)]).toEqual(['after-start ready', false]);
  });

  it('runs after-start only when the containers are back that a restart of Docker has left behind', async () => {
    const { site, calls } = await open();
    const { world, host } = site.demo.testbed.machine('h2');
    runWorkload(world, host, 3);
    const change = await start('restart-peer', h2, { maintenance: true });
    await confirm(change, 'stop');
    await asked(change, 'work');
    rebootContainers(host);
    change.send({ kind: 'work-done' });
    await confirm(change, 'start');
    await asked(change, `containers:${h2}`);
    expect(calls('h2')).not.toContain('after-start');
    expect([(await drive(change, careless)).how, calls('h2')]).toEqual(['finished', TURN]);
  });

  it('a rollback pays the debt', async () => {
    const { install, calls } = await open();
    install('h1', 'after-start', 'exit 1');
    const change = await start('set', null, { settings: ['WEAVE_DEBUG=1'] });
    await untilFailed(change);
    install('h1', 'after-start');
    change.send({ kind: 'roll-back' });
    await drive(change, careless);
    expect(calls('h1')).toBe('ready before-stop after-start ready before-stop after-start ready');
  });

  it('a reset of a stale peer waits for no hook', async () => {
    const { calls } = await open('seeded-apart');
    await drive(await start('wipe-peer', h3), careless);
    expect([calls('h1'), calls('h3')]).toEqual(['', 'after-start']);
  });

  it('a plan names them, runs none, and no longer holds once one has changed', async () => {
    const { install, calls } = await open();
    const { session, service } = openConsole();
    await eventually(() => expect(session.snapshot().view.reports).toHaveLength(3));
    const plan = async () => {
      const started = service.plan({ kind: 'restart-peer', target: h2, reason: '' });
      assert(started.ok);
      const planned = started.maintenance;
      await untilShown(planned, /ready on h1 h2 h3; before-stop, after-start on h2/);
      const { procedure, context } = planned.snapshot().run;
      return planContent(procedure, context as CheckContext);
    };
    const reviewed = await plan();
    // A plan of 0.9.0 holds only while the arguments are those that it has.
    expect(
      reviewed.steps.find(({ id }) => id === 'hook-after-start')?.commands[0]?.arguments.slice(3),
    ).toEqual(['600', '180', 'weave.service', '127.0.0.1:6784', 'weave', 'anyway', 'linked']);
    install('h3', 'ready', 'exit 0');
    expect(planDifferences(reviewed, await plan())).toEqual([
      `The hook ready was edited: h3 (${h3})`,
      expect.stringMatching(/planned: checksum \w+$/),
      expect.stringMatching(/now: +checksum \w+$/),
    ]);
    expect(calls('h2')).toBe('');
  });

  it('a heal starts the whole side before any after-start', async () => {
    const { install, machine } = await open('seeded-apart', 5);
    install('h4', 'after-start', 'exit 1');
    await untilFailed(await start('heal-split'));
    expect(machine('h5').host.weaver?.running).toBe(true);
  });

  it('warns of a hook that cannot run, and of one that came after the plan', async () => {
    const { machine, install, calls } = await open();
    machine('h2').files.write(hookPath('before-stop'), '');
    const change = await start('restart-peer', h2);
    await untilShown(change, /before-stop on h2 will not run: it is not executable.*chmod \+x/s);
    await asked(change, 'stop');
    install('h2', 'before-stop');
    await untilShown(change, /plan of this change did not name.*before-stop/);
    await drive(change, careless);
    expect(calls('h2')).toBe('ready after-start ready');
  });

  it('says which hooks a new host lacks, and runs its after-start', async () => {
    const { install, calls } = await open();
    install('h4', 'after-start');
    const change = await start('add-peer', h4);
    await untilShown(change, /h4 lacks hooks of h1 h2 h3: ready, before-stop\./);
    await drive(change, careless);
    expect([calls('h4'), calls('h1')]).toEqual(['after-start', '']);
  });
});

describe('with the real scripts', () => {
  const { openSite } = changeTest();

  it('a host is put back although the console is killed', async () => {
    const site = await openSite({ scenario: 'applications', peers: 2 });
    const machine = site.demo.testbed.machine('h2');
    for (const name of RESTART_HOOKS) installHook(machine, name, 'echo $WEAVE_CONSOLE_HOOK >>calls');
    // With a unit and an added name, the job has all of its parts.
    Object.assign(machine.services[0]?.container ?? {}, {
      dnsNames: ['shop-2.weave.local', 'orders.weave.local'],
    });
    const request = { kind: 'restart-peer', target: h2, reason: '' } as const;
    const { killed, end } = await killConsoles(site, request, pointsOf(['stop'], ['running']), careless);
    expect([killed.length, end.how]).toEqual([1, 'finished']);
    // On a busy machine, a repeated `ready` may overlap a drain, and a slow check after the drain renews it.
    const drain = 'before-stop (ready )?';
    const takenBackByHost = `(ready )+${drain}after-start `;
    const resumed = `(ready )+(${drain}){1,3}after-start (ready )+`;
    expect(machine.files.read('calls')?.replaceAll('\n', ' ')).toMatch(
      new RegExp(`^${takenBackByHost}${resumed}$`),
    );
  });
});
