import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { loadCluster } from '../../../source/cli/cluster/choose-cluster.ts';
import { parseArgv } from '../../../source/cli/program.ts';
import { runMain } from '../../support/program/run-main.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
afterAll(folder.remove);
afterEach(() => void vi.unstubAllEnvs());

const write = (name: string, clusters: object): string => {
  const path = join(folder.path, name);
  writeFileSync(path, JSON.stringify({ schema: 1, clusters }));
  return path;
};
const read = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8')).clusters;
const hosts = (...addresses: string[]) => ({ hosts: addresses.map((address) => ({ address })) });

/** Both entries are wrong, so the error says which of them a command took, and no host is contacted. */
const wrong = write('wrong.json', { prod: { hosts: [] }, stage: { hosts: [] } });

describe.each([
  ['status', ''],
  ['traffic', ''],
  ['lock', ''],
  ['unlock', '--id abcdef --reason x'],
  ['find', 'db'],
  ['snapshot', `-o ${folder.path}/new.json`],
  ['plan restart', 'h1'],
  ['plan restart --all', ''],
  ['plan set', 'WEAVE_MTU=1300'],
  ['plan', 'restart h1'],
  ['prime', ''],
])('%s %s takes the cluster', (command, rest) => {
  it.each([
    ['as its first argument', 'stage', ''],
    ['from --cluster', '--cluster stage', ''],
    ['from the environment', '', 'stage'],
    ['as its first argument, whatever the environment says', 'stage', 'prod'],
    ['from --cluster, whatever the environment says', '--cluster stage', 'prod'],
  ])('%s', async (_, words, variable) => {
    vi.stubEnv('WEAVE_CONSOLE_CLUSTER', variable);
    const argv = `${command} ${words} ${rest} --config ${wrong}`.split(/ +/);
    expect(await runMain(...argv)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('clusters.stage.hosts: needs'),
    });
  });
});

describe('the first argument of a change', () => {
  const configs = {
    one: write('one.json', { web1: hosts('web1', 'web2') }),
    nickname: write('nickname.json', { h1: hosts('127.0.0.1') }),
    two: write('two.json', { web1: hosts('web1', 'web2'), prod: hosts('p1') }),
  };
  // Without a terminal, a change prints the command for its plan.
  it.each([
    ['is a cluster', 'two', '', 'restart prod h2', 'restart h2 --cluster prod'],
    ['is a cluster, also the only one', 'nickname', '', 'restart h1 h2', 'restart h2 --cluster h1'],
    ['is a cluster if no host is needed', 'one', '', 'restart --all web1', 'restart --all --cluster web1'],
    ['is a host that is named like the only cluster', 'one', '', 'restart web1', 'restart web1'],
    ['is the only cluster, if that is to be created', 'nickname', '', 'create h1', 'create --cluster h1'],
    [
      'is the only cluster, if that is to be upgraded',
      'nickname',
      '',
      'upgrade h1 --download 2.9.0',
      'upgrade --download 2.9.0 --cluster h1',
    ],
    ['is the one peer of a rollback', 'nickname', '', 'upgrade --back h1', 'upgrade --back h1'],
    [
      'is the only cluster, before settings',
      'one',
      '',
      'set web1 --unset WEAVE_MTU',
      'set --unset WEAVE_MTU --cluster web1',
    ],
    ['is such a host before others, too', 'one', '', 'create web1 web2', 'create web1 web2'],
    ['is a nickname if nothing else is left', 'nickname', '', 'restart h1', 'restart h1'],
    ['is a host with --cluster', 'two', '', 'restart web1 --cluster prod', 'restart web1 --cluster prod'],
    [
      'is a host of the cluster of the environment',
      'two',
      'web1',
      'restart web1',
      'restart web1 --cluster web1',
    ],
  ] as const)('%s', async (_, config, variable, line, planned) => {
    vi.stubEnv('WEAVE_CONSOLE_CLUSTER', variable);
    const { stderr } = await runMain(...line.split(' '), '--config', configs[config]);
    expect(stderr.replace(/ --config \S+/, '')).toContain(`weave-console plan ${planned}\n`);
  });
});

it.each([
  [
    'status no/such',
    '',
    '"no/such" is neither a cluster of the config nor a host that can be found. The config has: prod, stage.',
  ],
  ['status prod --cluster stage', '', 'Name either "prod" or --cluster, not both.'],
  ['status', 'gone', 'It has: prod, stage. The name comes from WEAVE_CONSOLE_CLUSTER.'],
  [
    'status',
    '',
    'Add --cluster NAME: prod, stage. To see the state of all: weave-console status --all --config',
  ],
  ['status --all prod', '', 'Name either one cluster or --all'],
  ['--cluster prod status --all', '', 'Name either one cluster or --all'],
  ['status --all --watch', '', 'open the overview: weave-console --config'],
  ['status --format prometheus --watch', '', 'Leave out --watch'],
  ['status --format yaml', '', 'Allowed choices are text, json, prometheus'],
  ['find a b', '', 'Leave out b.'],
  ['prime prod h1 h2', '', 'Leave out h2.'],
  ['config remove gone', '', 'there is no cluster "gone". It has: prod, stage. Nothing was changed.'],
])('%s is refused', async (line, variable, why) => {
  vi.stubEnv('WEAVE_CONSOLE_CLUSTER', variable);
  expect(await runMain(...line.split(' '), '--config', wrong)).toEqual({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining(why),
  });
});

describe('a wrong entry', () => {
  const lab = { hosts: 'x', prot: 1 };

  it('keeps no other cluster from being used and changed, and stays as it is', async () => {
    const config = write('mixed.json', { lab, prod: hosts('a') });
    (await loadCluster({ config, cluster: 'prod', color: true })).addHost('b');
    expect(read(config)).toEqual({ lab, prod: hosts('a', 'b') });
  });

  it('can be removed, and is printed', async () => {
    const config = write('remove.json', { lab, prod: hosts('a') });
    const { code, stdout } = await runMain('config', 'remove', 'lab', '--config', config);
    expect([code, stdout.split('\n')[2]]).toEqual([0, '  "lab": {"hosts":"x","prot":1}']);
    expect(read(config)).toEqual({ prod: hosts('a') });
  });
});

it.each(['restart h1', 'apply plan.json', 'unlock --id abcdef'])(
  'keeps the reason of %s on one line',
  (words) =>
    expect(parseArgv([...words.split(' '), '--reason', 'CHG-1\r\nResult: done\n'], '0').input).toMatchObject({
      reason: 'CHG-1 Result: done',
    }),
);
