import { describe, expect, it } from 'vitest';
import { parseWeaverOptions } from '../../../source/demo/machine/launch.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import { guide, type Setup } from '../../support/setups/generate.ts';
import { type Change, h1, h2, h3, h4, siteWith } from '../../support/setups/site.ts';

const adopt: Change = { kind: 'adopt', target: null };
const sync: Change = { kind: 'align', target: h1 };
const noUnit: Setup = { ...guide, type: 'none' };
const flat = ({ text }: { text: string }) => text.replace(/\s+/g, ' ');

/** A cluster that was adopted while h3 was down. Now h3 is back. */
const adoptedWithoutH3 = async (setup: Setup) => {
  const site = await siteWith(setup);
  const { world, host } = site.machine(h3);
  const settle = () => site.site.pass(90_000);
  const complete = async (change: Change) => {
    const { isRefused, text } = await site.attempt(change);
    expect(isRefused, text).toBe(false);
  };
  const relaunchH3 = async (...words: string[]) => {
    world.exit(host.id, 0);
    world.launch(host.id, parseWeaverOptions(words), '2.8.1');
    await settle();
  };
  world.powerOff(host.id);
  await settle();
  await complete(adopt);
  world.boot(host.id);
  await settle();
  return { ...site, complete, relaunchH3 };
};

describe('a peer that missed adopt', () => {
  const cases: [string, Setup, Change][] = [
    ['no unit, by sync', { ...noUnit, password: 'launch-line' }, sync],
    ['no unit, by adopt', noUnit, adopt],
    ['the list in the launch line, by sync', { ...guide, type: 'logs', list: 'launch-line' }, sync],
    ['a unit that ends after the launch, by sync', { ...guide, type: 'ends', list: 'launch-line' }, sync],
    ['the list in Environment=, by sync', { ...guide, list: 'Environment' }, sync],
    ['the list in a drop-in, by sync', { ...guide, type: 'drop-in', list: 'launch-line' }, sync],
    ['only the first host in the list, by adopt', { ...guide, form: 'first' }, adopt],
  ];
  it.each(cases)('becomes like the others without a restart: %s', async (_, setup, change) => {
    const { complete, findings, machine } = await adoptedWithoutH3(setup);
    const startedAt = runningWeaver(machine(h3).host)?.startedAt;
    await complete(change);
    expect(await findings()).toEqual([]);
    expect(machine(h3).unit.active).toBe('active');
    expect(runningWeaver(machine(h3).host)?.startedAt).toBe(startedAt);
  });

  it('brings no former peer back into the lists', async () => {
    const { complete, relaunchH3, machine } = await adoptedWithoutH3(noUnit);
    await relaunchH3(h1, h2, h3, h4);
    await complete(adopt);
    for (const id of [h1, h2, h3])
      expect(machine(id).files.read(guide.file)).toContain(`PEERS="${h1} ${h2} ${h3}"`);
  });

  it('is not synced while it would lose a value of its own, or rc.local launches weave', async () => {
    const { plan, relaunchH3, machine } = await adoptedWithoutH3(noUnit);
    const { files } = machine(h3);
    await relaunchH3('--nickname', 'edge', h1, h2, h3);
    files.write('/etc/rc.local', 'weave launch\n');
    const refusal = await plan(sync);
    expect(refusal.isRefused).toBe(true);
    expect(flat(refusal)).toMatch(/would lose --nickname.*weave-console adopt/);
    expect(flat(refusal)).toContain('would compete with a unit');

    files.write('/etc/rc.local', '');
    expect(await plan(adopt)).toMatchObject({ isRefused: false });
    files.write(guide.file, 'PEERS="--nickname edge"\n');
    expect(await plan(sync)).toMatchObject({ isRefused: false });
  });
});
