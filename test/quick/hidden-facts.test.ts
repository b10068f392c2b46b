import { crc32 } from 'node:zlib';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { statusExitCode } from '../../source/cli/exit-code.ts';
import { checkResult } from '../../source/cli/status/nagios.ts';
import { statusPage } from '../../source/cli/status/page.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import type { Machine } from '../../source/demo/machine/machine.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import { findingChanges } from '../../source/findings/timeline/finding-events.ts';
import { isPolled } from '../../source/host/facts/fact.ts';
import { allFacts } from '../../source/host/facts/table.ts';
import { summarizeCluster } from '../../source/session/overview/summary.ts';
import { byFailure, byRights, hidings } from '../support/cluster/hidden-facts.ts';
import { byDepth } from '../support/runner/depth.ts';
import { linesOf, openPlan, readPlan, runPlan } from '../system/advice/changes.ts';
import { type DefectName, defect, UNKNOWN_NAME, veil } from '../system/advice/defects.ts';
import { openSite, type Site } from '../system/advice/site.ts';
import { edit, option, restart } from '../system/advice/situations.ts';

// The judge knows each fault because it has planted it, and reads only what a person or a monitor would.

type Plant = (site: Site, h2: Machine) => unknown;

const planted =
  (plant: Plant, scenario: ScenarioName = 'containers') =>
  async (): Promise<Site> => {
    const site = await openSite(scenario, 3);
    await site.complete(Promise.resolve(plant(site, site.testbed.machine('h2'))));
    await site.pass(10_000);
    return site;
  };

const scenario = (name: ScenarioName) => planted(() => {}, name);
const fault = (verb: string) => planted((site) => site.faults.run(`${verb} h2`));
const withDefect = (name: DefectName) => planted((_, h2) => defect(name)(h2));
const setPassword = (password: string) => (machine: Machine) =>
  edit(machine, (text) => `${text.replace(/^WEAVE_PASSWORD.*\n/m, '')}WEAVE_PASSWORD=${password}\n`);
const encrypted = (plant: Plant) =>
  planted(async (site, h2) => {
    site.testbed.peers.forEach(setPassword('the-first'));
    await Promise.all(site.testbed.peers.map(restart));
    await site.clock.sleep(30_000);
    plant(site, h2);
  }, 'healthy');
const named = <Name extends string>(open: (name: Name) => () => Promise<Site>, names: readonly Name[]) =>
  Object.fromEntries(names.map((name) => [name, open(name)]));

const shortList = planted(({ testbed }, h2) => testbed.writeList(h2, testbed.addresses.slice(0, 2)));
const unknownName = planted(({ testbed }, h2) => {
  for (const machine of testbed.peers) testbed.writeList(machine, [...testbed.addresses, UNKNOWN_NAME]);
  defect('unknown name')(h2);
});

async function removedAsDead(): Promise<Site> {
  const site = await planted(({ testbed }) => testbed.world.powerOff('h2'), 'healthy')();
  const h2 = site.testbed.machine('h2');
  await site.pass(120_000);
  await site.findings();
  const plan = await site.complete(
    openPlan(site, { kind: 'reclaim-peer', target: h2.host.address, reason: '' }),
  );
  if (typeof plan === 'string') throw new Error(plan);
  await site.complete(runPlan(site, plan));
  h2.files.remove(hostPaths.wants);
  await site.complete(site.faults.run('boot h2'));
  await site.pass(60_000);
  h2.files.write(hostPaths.wants, '');
  return site;
}

const faulty = {
  ...named(scenario, [
    'drift',
    'cut-off',
    'idle',
    'partition',
    'dead-peer',
    'stopped-peer',
    'seeded-apart',
    'returned-peer',
    'clones',
  ]),
  ...named(fault, [
    'upgrade',
    'drop-rule',
    'dead-name',
    'bridge-down',
    'delete-bridge',
    'fill-conntrack',
    'restart-attached',
  ]),
  ...named(withDefect, ['route into the range', 'full /run', 'name server gone', 'old socket of Docker']),
  'a short PEERS': shortList,
  'a removed host that would start with its old data': removedAsDead,
  'a name that does not resolve': unknownName,
  'a unit that is not enabled': planted((_, h2) => h2.files.remove(hostPaths.wants)),
  'an option that is not in use yet': planted(({ testbed }) => testbed.peers.map(option('--conn-limit=50'))),
  'another password in one file': encrypted((_, h2) => setPassword('the-second')(h2)),
  'a password that is not in use yet': encrypted(({ testbed }) =>
    testbed.peers.map(setPassword('the-second')),
  ),
};

/** Sites on which weave would not start again on h2. */
const unstartable = {
  ...named(withDefect, ['route into the range', 'full /run', 'broken weave script', 'pruned image']),
  'a Docker that is too new': fault('upgrade'),
  'a name that does not resolve': unknownName,
  'an option that weave lacks': planted(({ testbed }) => testbed.peers.map(option('--no-such-option'))),
  'a port that is taken': planted((_, h2) => h2.stop().then(() => defect('port of weave taken')(h2))),
};

const HOST_SETS = [['h2'], ['h1', 'h2', 'h3'], ['h1', 'h3']];

/** Hides something on these hosts and nothing on the others, and returns what the console then says. */
async function look(site: Site, hiding = '', hosts: readonly string[] = []) {
  for (const machine of [...site.testbed.peers, ...site.testbed.spares])
    veil(machine, (hosts.includes(machine.host.id) && hidings[hiding]) || ((output) => output));
  await site.findings();
  const { view } = site.session.snapshot();
  const status = { view, lock: { kind: 'free' }, clock: site.clock } as const;
  const nagios = checkResult([{ summary: summarizeCluster(status), view }]);
  return { view, nagios, page: statusPage(status).join('\n'), code: statusExitCode(view, 'free') };
}

/** Tries a seeded sample of the ways to hide something on one of these sets of hosts, or all of them at full depth. */
async function forHidings(
  sets: readonly string[][],
  judge: (hiding: string, hosts: readonly string[]) => Promise<void>,
) {
  const all = Object.keys(hidings).flatMap((hiding) => sets.map((hosts) => [hiding, hosts] as const));
  const length = byDepth({ sample: 8, full: all.length });
  const draws = fc.sample(fc.shuffledSubarray(all, { minLength: length, maxLength: length }), 64);
  // Each test takes another draw, whichever tests run.
  const index = crc32(expect.getState().currentTestName ?? '') % draws.length;
  for (const [hiding, hosts] of draws[index] ?? []) await judge(hiding, hosts);
}

/** Returns the peers whose files are like those of no other peer. */
function oddPeers({ testbed: { peers } }: Site): readonly string[] {
  const setupOf = ({ files, enabled }: Machine) =>
    [files.read(hostPaths.environmentFile), files.read(hostPaths.unit), enabled].join();
  const usual = peers.map(setupOf).find((setup, at, all) => all.indexOf(setup) !== at);
  return usual ? peers.filter((peer) => setupOf(peer) !== usual).map(({ host }) => host.id) : [];
}

describe('hiding a fact never makes a fault healthy or solved, nor a difference the same:', () => {
  it.each(Object.entries(faulty))('%s', async (_, open) => {
    const site = await open();
    const before = await look(site);
    expect(before.code, before.page).toBeOneOf([3, 4]);
    await forHidings(HOST_SETS, async (hiding, hosts) => {
      const { view, page, nagios } = await look(site, hiding, hosts);
      const lies = [
        /^\S+: healthy\n/.test(page) && 'status says healthy',
        /: healthy, \d/.test(nagios.line) && 'Nagios says healthy',
        ...oddPeers(site).map((id) => new RegExp(`^${id} .*% +same `, 'm').test(page) && `${id} is the same`),
        ...findingChanges(before.view, view).map(({ text }) => /^Solved|is right/.test(text) && text),
      ];
      expect.soft(lies.filter(Boolean).join(), `${hiding} on ${hosts}`).toBe('');
    });
    site.close();
  });
});

/** Returns what the plan to restart h2 says. */
async function planRestart(site: Site) {
  const target = site.testbed.machine('h2').host.address;
  const plan = await site.complete(readPlan(site, { kind: 'restart-peer', target, reason: '' }));
  if (typeof plan === 'string') throw new Error(plan);
  const [phase] = plan.change.snapshot().run.phases;
  return { ...plan, checks: phase && 'checks' in phase ? phase.checks : [] };
}

describe('hiding a fact never makes a check pass that has blocked:', () => {
  it.each(Object.entries(unstartable))('%s', async (_, open) => {
    const site = await open();
    await look(site);
    // A member that only the files name counts for the majority, which nobody can know without them.
    const blocking = (await planRestart(site)).checks.filter(
      ({ check, level }) => level === 'block' && !(open === unknownName && check === 'majority'),
    );
    expect(blocking).not.toEqual([]);
    await forHidings(HOST_SETS.slice(0, 2), async (hiding, hosts) => {
      await look(site, hiding, hosts);
      const passed = (await planRestart(site)).checks.filter(
        ({ check, level }) => level === 'pass' && blocking.some((one) => one.check === check),
      );
      expect.soft(passed.map(({ check }) => check).join(), `${hiding} on ${hosts}`).toBe('');
    });
    site.close();
  });
});

describe('on a healthy cluster', () => {
  it.each(Object.keys(byRights))(
    'an account with %s hears of it once, and gets exit code 0',
    async (hiding) => {
      const site = await scenario('healthy')();
      expect((await look(site)).page).toMatch(/^\S+: healthy\n/);
      const { page, code, nagios } = await look(site, hiding, ['h1', 'h2', 'h3']);
      expect([code, nagios.code]).toEqual([0, 0]);
      expect(page).toMatch(/^\S+: healthy, partly checked\n/);
      expect(page.match(/^Not checked on [^:]*: \w+/gm)).toEqual(['Not checked on h1 h2 h3: config']);
      site.close();
    },
  );

  it.each(Object.keys(byFailure))('%s is unknown, and no alarm', async (hiding) => {
    const site = await scenario('healthy')();
    const { page, code, nagios } = await look(site, hiding, ['h2']);
    expect([code, nagios.code], page).toEqual([8, 3]);
    expect(page).toMatch(/^\S+: h2 not fully checked\n.*Not checked on h2: /s);
    site.close();
  });

  it('a failed reading of any fact that polling reads is unknown, on a peer and on a spare', async () => {
    const site = await scenario('healthy')();
    for (const [name, fact] of allFacts.filter(([, one]) => isPolled(one))) {
      const hosts = { always: ['h2', 'h4'], 'weave-runs': ['h2'] }[fact.readWhen as string] ?? ['h4'];
      for (const id of hosts) {
        const { page, code } = await look(site, `a failed reading of ${name}`, [id]);
        expect.soft(code, `${name} on ${id}: ${page}`).toBe(8);
      }
    }
    site.close();
  });

  it('a trial that never ran is named, is not counted as passed, and asks nothing', async () => {
    const site = await scenario('healthy')();
    const passedIn = (lines: readonly string[]) => Number(/(\d+) checks passed/.exec(lines.join())?.[1]);
    const before = await planRestart(site);
    await look(site, 'no fact trial', ['h2']);
    const { lines } = await planRestart(site);
    expect(passedIn(lines)).toBe(passedIn(before.lines) - 1);
    expect(lines.join()).toContain('Not checked on h2: trial of the weave script');
    site.close();
  });
});

describe('the end of a sync', () => {
  /** Syncs from h1, and returns the last screen. */
  async function sync(site: Site): Promise<string> {
    await site.findings();
    const plan = await site.complete(
      openPlan(site, { kind: 'align', target: site.configured[0] ?? null, reason: '' }),
    );
    if (typeof plan === 'string') throw new Error(plan);
    await site.complete(runPlan(site, plan));
    const lines = site.changes.flatMap((change) => linesOf(site, change));
    site.close();
    return lines.join('\n');
  }

  it('says that containers can talk after a test between all peers', async () => {
    expect(await sync(await shortList())).toContain('done. Containers can talk.');
  });

  it.each<[string, Plant, RegExp]>([
    [
      'runs with another password',
      (_, h2) => {
        setPassword('the-old-one')(h2);
        return restart(h2);
      },
      /No test packet got through to h2/,
    ],
    [
      'is stopped',
      ({ testbed }, h2) => {
        testbed.writeList(h2, testbed.addresses.slice(0, 2));
        return h2.stop();
      },
      /The traffic test left out h2/,
    ],
  ])('names a peer that %s instead', async (_, plant, sentence) => {
    const screen = await sync(await planted(plant, 'healthy')());
    expect(screen).not.toContain('Containers can talk');
    expect(screen).toMatch(sentence);
  });

  it("names a written file that it can't read again", async () => {
    const site = await shortList();
    veil(site.testbed.machine('h2'), (output) => {
      const change = site.changes[0]?.snapshot();
      const isFinal = change && change.run.at === change.steps.length - 1;
      return (isFinal && hidings['an unreadable environment file']?.(output)) || output;
    });
    expect(await sync(site)).toMatch(/Not checked on h2: whether \S+ still has its edit/);
  });
});
