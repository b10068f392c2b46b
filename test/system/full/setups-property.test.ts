import { expect, it } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import { PASSWORD, randomSetup, type Setup } from '../../support/setups/generate.ts';
import { type Change, h1, h2, h3, h4, siteWith } from '../../support/setups/site.ts';

// SETUP_SEEDS=FIRST-LAST tries other setups.
const [first = 1, last = 8] = process.env.SETUP_SEEDS?.split('-').map(Number) ?? [];
const seeds = Array.from({ length: last - first + 1 }, (_, at) => first + at);

/** Besides adopt, add and remove, each setup gets one of these. */
const others: readonly Change[] = [
  { kind: 'restart-peer', target: h2 },
  { kind: 'align', target: h1 },
  { kind: 'reclaim-peer', target: h2 },
  { kind: 'upgrade', target: null, args: { download: '2.9.0' } },
  { kind: 'restart-all', target: null },
  { kind: 'wipe-peer', target: h2 },
  { kind: 'prime', target: h1 },
  { kind: 'bootstrap', target: null },
];

const hasUnit = ({ type }: Setup) => type !== 'none';
const isUnderstood = (setup: Setup) => !hasUnit(setup) || setup.list !== 'computed';
const canGrow = (setup: Setup) =>
  isUnderstood(setup) &&
  (!hasUnit(setup) || (setup.install !== 'none' && !['expose-variable', 'subnet'].includes(setup.own)));

it.each(seeds.map((seed) => [seed, randomSetup(seededRandom(seed))] as const))(
  'each change is refused with nothing changed, or done: seed %i, %j',
  async (seed, setup) => {
    const { site, attempt, findings, view, machine } = await siteWith(setup);
    const tried = async (change: Change) => {
      const before = site.sent.length;
      const { isRefused, text, log } = await attempt(change);
      if (isRefused) expect(site.sent.slice(before)).toEqual([]);
      expect(text + JSON.stringify(log)).not.toContain(PASSWORD);
      return { isDone: !isRefused, text };
    };
    const alarms = async () =>
      (await findings())
        .filter(({ id, severity }) => severity !== 'info' || id === 'list-drift')
        .map(({ because }) => because);
    expect((await view()).peers.map(({ state }) => state)).toEqual(['ready', 'ready', 'ready']);
    expect(await alarms()).toEqual([]);

    const other = others[seed % others.length] as Change;
    if (other.kind === 'align') machine(h2).files.write(setup.file, 'WEAVE_MTU=1300\n');
    const isLast = other.kind === 'reclaim-peer' || other.kind === 'upgrade';
    if (!isLast) await tried(other);

    const processes = site.demo.testbed.world.weavers().map(({ pid }) => pid);
    const adopted = await tried({ kind: 'adopt', target: null });
    expect(site.demo.testbed.world.weavers().map(({ pid }) => pid)).toEqual(processes);
    // A sync that was refused has left its difference.
    if (other.kind === 'align' && (await alarms()).length > 0) return;
    expect(adopted.isDone, adopted.text).toBe(isUnderstood(setup));

    const added = await tried({ kind: 'add-peer', target: h4 });
    expect(added.isDone, added.text).toBe(canGrow(setup));
    if (added.isDone) {
      const [{ password, range } = {}, theirs] = [h4, h1].map(
        (id) => runningWeaver(machine(id).host)?.options,
      );
      expect({ password, range }).toEqual({ password: theirs?.password, range: theirs?.range });
      expect(machine(h4).enabled).toBe(true);
    }
    const removed = await tried({ kind: 'remove-peer', target: h3 });
    expect(removed.isDone, removed.text).toBe(isUnderstood(setup));
    expect(await alarms()).toEqual([]);
    if (other.kind === 'reclaim-peer' && added.isDone) {
      site.demo.testbed.world.powerOff('h2');
      await site.pass(120_000);
    }
    if (isLast) await tried(other);
  },
);

it.each(seeds.map((seed) => [seed, randomSetup(seededRandom(seed))] as const))(
  'a change of the settings is refused with nothing changed, or done: seed %i, %j',
  async (seed, setup) => {
    const { site, attempt } = await siteWith(setup);
    const change: Change =
      seed % 2 === 0
        ? { kind: 'password', target: null, args: { typed: new Secret('another-one') } }
        : { kind: 'set', target: null, args: { settings: ['WEAVE_MTU=1280'] } };
    const { isRefused, text, log } = await attempt(change);
    const values = site.demo.testbed.world
      .weavers()
      .map(({ options }) => (seed % 2 === 0 ? options.password : options.mtu));
    if (isRefused) expect(site.sent).toEqual([]);
    else expect(values).toEqual(Array(3).fill(seed % 2 === 0 ? 'another-one' : 1280));
    expect(text + JSON.stringify(log)).not.toMatch(new RegExp(`${PASSWORD}|another-one`));
  },
);
