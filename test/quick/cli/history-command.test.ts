import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, it, vi } from 'vitest';
import { openLog } from '../../../source/cli/cluster/session.ts';
import { journalFolder, loadJournal, readHeadings } from '../../../source/disk/journal.ts';
import { historySchema } from '../../../source/findings/json/history-document.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { runMain } from '../../support/program/run-main.ts';
import { inventoryOf } from '../../support/session/fleet.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const home = temporaryFolder();
const logs = journalFolder({ XDG_STATE_HOME: home.path });
afterAll(home.remove);
beforeEach(() => {
  for (const name of ['XDG_STATE_HOME', 'XDG_CONFIG_HOME']) vi.stubEnv(name, home.path);
});
afterEach(() => void vi.unstubAllEnvs());

mkdirSync(logs, { recursive: true });
for (const [day, [run, more]] of Object.entries({
  aaa: { cluster: 'prod', reason: 'CHG-1\u009b2J' },
  bbb: { cluster: 'stage' },
  ddd: { cluster: 'demo-healthy', demo: true },
}).entries()) {
  const opened = {
    kind: 'opened',
    how: 'new',
    procedure: 'restart-peer',
    target: 'h1',
    members: ['h1'],
    reason: '',
  };
  const by = {
    who: 'ops',
    host: 'desk',
    version: '0.2.0',
    lock: run,
    run,
    at: `2026-11-0${day + 1}T10:00:00.000Z`,
  };
  writeFileSync(join(logs, `${run}.jsonl`), `${JSON.stringify({ ...opened, ...by, ...more })}\n`);
}

it.each([
  ['real changes, newest first', 'history', '', 'bbb aaa'],
  ['a cluster', 'history prod', '', 'aaa'],
  ['--cluster', 'history --cluster prod', '', 'aaa'],
  ['the cluster of the environment', 'history', 'prod', 'aaa'],
  ['the demo', 'history --demo', 'prod', 'ddd'],
  ['the last real change', 'history show last --json', '', 'bbb'],
  ['the last change of a cluster', 'history show prod last --json', '', 'aaa'],
  ['the same with the option first', 'history --cluster prod show last --json', '', 'aaa'],
  ['the last change in the demo', 'history show last --demo --json', '', 'ddd'],
  ['any change by its id', 'history show dd --json', 'prod', 'ddd'],
])('selects %s', async (_, line, variable, ids) => {
  vi.stubEnv('WEAVE_CONSOLE_CLUSTER', variable);
  const { code, stdout } = await runMain(...line.split(' '));
  expect([code, [...new Set(stdout.match(/aaa|bbb|ddd/g))].join(' ')]).toEqual([0, ids]);
});

it('lists changes as JSON, without control characters', async () => {
  expect(historySchema.parse(JSON.parse((await runMain('history', 'prod', '--json')).stdout))).toMatchObject({
    changes: [
      {
        id: 'aaa',
        cluster: 'prod',
        procedure: 'restart-peer',
        end: 'open',
        people: ['ops@desk'],
        reason: 'CHG-1',
      },
    ],
    unreadable: [],
  });
});

it('lists a finished change without its steps, and still with everybody who has worked on it', async () => {
  vi.stubEnv('XDG_STATE_HOME', join(home.path, 'finished'));
  mkdirSync(journalFolder(), { recursive: true });
  const [opened] = loadJournal(logs, 'bbb')?.entries ?? [];
  const stamp = { at: opened?.at, run: 'bbb' };
  const entries = [
    opened,
    { ...stamp, kind: 'arrived', step: 'stop', notes: {}, names: { '10.0.0.1': 'web' } },
    { ...opened, how: 'resumed', who: 'ben' },
    {
      ...stamp,
      kind: 'closed',
      how: 'finished',
      title: 'Restart h1',
      notChecked: ['10.0.0.1 was not read.'],
    },
  ];
  writeFileSync(
    join(journalFolder(), 'bbb.jsonl'),
    entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''),
  );
  expect((await runMain('history')).stdout).toBe('bbb  2026-11-02 10:00  stage  Restart h1: done\n');
  expect(JSON.parse((await runMain('history', '--json')).stdout).changes).toMatchObject([
    { people: ['ops@desk', 'ben@desk'], notChecked: ['web was not read.'], hasLog: true },
  ]);
});

it("lists this machine's changes although the config is wrong, and says what is missing", async () => {
  const config = join(home.path, 'wrong.json');
  writeFileSync(config, JSON.stringify({ schema: 1, clusters: { prod: { hosts: [] } } }));
  expect(await runMain('history', 'prod', '--config', config)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^aaa /),
    stderr: expect.stringContaining('Changes that others made to prod are not listed: '),
  });
});

it.each([
  ['history prdo', 'Neither the config nor a log has a cluster "prdo".'],
  ['history prod --cluster stage', 'Name either "prod" or --cluster'],
  ['history show aaa bbb', 'Neither the config nor a log has a cluster "aaa".'],
  ['history show prod aaa bbb', 'too many arguments'],
])('refuses %s', async (line, why) => {
  expect(await runMain(...line.split(' '))).toEqual({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining(why),
  });
});

it.each([
  ['a demo cluster', 'demo-healthy', '127.77.0.11', true],
  ['a real cluster with such a name', 'demo-healthy', '10.0.0.11', false],
])('marks the log of %s', (_, cluster, address, isDemo) => {
  vi.stubEnv('XDG_STATE_HOME', join(home.path, address));
  const log = openLog({ ...inventoryOf(inventoryPeer({ address })), cluster }, 'new');
  for (const entry of loadJournal(logs, 'bbb')?.entries ?? []) log.append(entry);
  log.close();
  expect(readHeadings(journalFolder())).toMatchObject([{ isDemo }]);
});
