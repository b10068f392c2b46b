import { describe, expect, it } from 'vitest';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import { guide, type Setup } from '../../support/setups/generate.ts';
import { type Change, h1, h2, h4, siteWith } from '../../support/setups/site.ts';

const UNIT = '/etc/systemd/system/weave.service';
const adopt: Change = { kind: 'adopt', target: null };
const sync: Change = { kind: 'align', target: h1 };
const listInUnit: Setup = { ...guide, list: 'launch-line' };

type Edit = (unit: string) => string;
const byDocker: Edit = (unit) => unit.replace(' --no-restart', '');
const adding =
  (line: string): Edit =>
  (unit) =>
    unit.replace('[Service]', `$&\n${line}`);

/** A site whose unit is edited on every host, or only on h2. */
async function siteOf(setup: Setup, edits: readonly Edit[] = [], { onlyH2 = false } = {}) {
  const site = await siteWith(setup, (files, n) =>
    onlyH2 && n !== 2
      ? files
      : { ...files, [UNIT]: edits.reduce((unit, edit) => edit(unit), files[UNIT] ?? '') },
  );
  const complete = async (change: Change) => {
    const { isRefused, text } = await site.attempt(change);
    expect(isRefused, text).toBe(false);
  };
  const isBackAfter = async (exitCode: number, id = h2) => {
    const { world, host } = site.machine(id);
    world.exit(host.id, exitCode);
    await site.site.pass(30_000);
    return runningWeaver(host) !== null;
  };
  return { ...site, complete, isBackAfter, unitOn: (id: string) => site.machine(id).files.read(UNIT) };
}

describe('after adopt', () => {
  it.each<[string, Setup, Edit[]]>([
    ['a unit that has left it to Docker', listInUnit, [byDocker]],
    ['a new unit', { ...guide, type: 'none' }, []],
    ['a unit that ended after the launch', { ...listInUnit, type: 'ends' }, []],
  ])('%s restarts a router that was killed, and not one that was stopped', async (_, setup, edits) => {
    const { complete, isBackAfter, unitOn, findings } = await siteOf(setup, edits);
    await complete(adopt);
    expect(unitOn(h2)).toMatch(/--no-restart.*docker attach weave\n.*^Restart=on-failure$/ms);
    expect(await findings()).toEqual([]);
    expect([await isBackAfter(137), await isBackAfter(0)]).toEqual([true, false]);
  });

  it.each<[string, Edit[], string[]]>([
    ['nothing restarts what nothing has restarted', [], ['--no-restart']],
    [
      "the site's Restart= takes over",
      [byDocker, adding('Restart=always')],
      ['Restart=always', '--no-restart'],
    ],
    ['Docker keeps the duty beside Restart=no', [byDocker, adding('Restart=no')], ['Restart=no']],
    ['and beside a reset at each start', [byDocker, adding('ExecStartPre=-/usr/local/bin/weave reset')], []],
    [
      "the site's pause and limit stay",
      [byDocker, adding('RestartSec=30\nStartLimitBurst=3')],
      ['RestartSec=30', 'StartLimitBurst=3', '--no-restart', 'Restart=on-failure'],
    ],
  ])('%s', async (_, edits, words) => {
    const { complete, unitOn } = await siteOf(listInUnit, edits);
    await complete(adopt);
    expect(unitOn(h2)?.match(/--no-restart|^(?:Restart|StartLimit).*/gm) ?? []).toEqual(words);
  });

  it('a unit that followed the log, which hides a crash, attaches', async () => {
    const { complete, unitOn } = await siteOf({ ...listInUnit, type: 'logs' });
    await complete(adopt);
    expect(unitOn(h2)).toMatch(/^ExecStart=\S+docker attach weave\n.*^Restart=on-failure$/ms);
  });

  it('a new host restarts its router, too', async () => {
    const { complete, isBackAfter } = await siteOf({ ...guide, type: 'none' });
    await complete(adopt);
    await complete({ kind: 'add-peer', target: h4 });
    expect(await isBackAfter(137, h4)).toBe(true);
  });
});

describe('a sync from a unit without Restart=', () => {
  it.each<[string, Edit[]]>([
    ['takes the restart from Docker', [byDocker, (unit) => unit.replace('$PEERS', h1)]],
    ["keeps the host's own", [adding('Restart=on-failure\nTimeoutStartSec=0')]],
  ])('%s, and so does the next', async (_, edits) => {
    const { complete, isBackAfter, unitOn, findings } = await siteOf(guide, edits, { onlyH2: true });
    await complete(sync);
    const synced = unitOn(h2);
    expect(synced?.replace(/^(?:Restart|StartLimit).*\n/gm, '')).toBe(unitOn(h1));
    expect((await findings()).map(({ setting }) => setting)).not.toContain('Unit file');
    await complete(sync);
    expect(unitOn(h2)).toBe(synced);
    expect(await isBackAfter(137)).toBe(true);
  });
});
