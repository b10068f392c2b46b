import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import { hostWords, parseChange } from '../../../source/cli/change/arguments.ts';
import { formatCommandLine } from '../../../source/cli/options.ts';
import { parseArgv } from '../../../source/cli/program.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const parse = (line: string) => parseArgv(line.split(' ').filter(Boolean), '1.2.3');

describe('a command line', () => {
  it.each<[string, string, object]>([
    ['', 'console', { color: true }],
    ['--cluster prod --ascii', 'console', { color: true, cluster: 'prod', ascii: true }],
    ['ops@web1 --port 2222', 'console', { word: 'ops@web1', port: 2222 }],
    ['stage', 'console', { word: 'stage', similar: 'status' }],
    ['status --json --once', 'status', { json: true, once: true, color: true }],
    ['--config /a.json --jump ops@b status', 'status', { config: '/a.json', jump: 'ops@b' }],
    ['--no-color status --identity a --identity b', 'status', { identity: ['a', 'b'], color: false }],
    ['status --no-color --interval 0.5', 'status', { color: false, interval: 500 }],
    ['status --interval 1.001', 'status', { color: true, interval: 1001 }],
    ['demo --scenario partition --peers 7', 'demo', { scenario: 'partition', peers: 7, speed: 1 }],
    ['add 10.0.0.16 --reason T-1', 'add', { verb: 'add-peer', hosts: ['10.0.0.16'], reason: 'T-1' }],
    ['remove-dead h5', 'remove-dead', { verb: 'reclaim-peer', hosts: ['h5'] }],
    ['restart --all', 'restart', { verb: 'restart-peer', hosts: [], all: true }],
    ['plan remove-dead h5 --commands', 'plan', { word: 'remove-dead', hosts: ['h5'], commands: true }],
    ['lock --cluster prod', 'lock', { cluster: 'prod' }],
    ['unlock --id abcdef --reason because', 'unlock', { id: 'abcdef', reason: 'because' }],
    ['history show ID --markdown', 'history show', { id: 'ID', markdown: true }],
    ['--config x.json config edit', 'config edit', { config: 'x.json' }],
    [
      'config add prod --hosts a,b --user ops --color red --read-only --config x',
      'config add',
      {
        name: 'prod',
        hosts: ['a', 'b'],
        settings: { user: 'ops', color: 'red', readOnly: true },
        config: 'x',
      },
    ],
  ])('%s', (line, command, input) => {
    expect(parse(line)).toMatchObject({ command, input });
  });

  it.each([
    ['--help', 0, /Usage: weave-console[\s\S]*8 +result unknown/],
    ['--version', 0, /^1\.2\.3\n$/],
    ['web1 web2', 2, /unknown command 'web1'/],
    ['remove-ded h5', 2, /Did you mean remove-dead\?/],
    ['status --jsn', 2, /unknown option '--jsn'/],
    ['status --once --watch', 2, /--watch/],
    ['--port 70000', 2, /PORT must be a whole number from 1 to 65535/],
    ['--user a\u001B[2J', 2, /It must be a user name/],
    ['--jump -oProxyCommand=x', 2, /It must be \[USER@\]HOST\[:PORT\], several/],
    ['config', 2, /Usage/],
    ['config add prod', 2, /required option '--hosts <LIST>'/],
    ['plan', 2, /missing required argument/],
    ['unlock --id abcdef', 2, /--reason/],
  ])('%s ends with text and exit code %i', (line, code, text) => {
    expect(parse(line)).toMatchObject({
      command: 'text',
      input: { code, text: expect.stringMatching(text) },
    });
  });
});

describe('a single word that is no command', () => {
  const folder = temporaryFolder();
  afterAll(folder.remove);
  const config = join(folder.path, 'config.json');
  const clusters = { stage: { hosts: [{ address: '10.0.0.1' }] } };
  writeFileSync(config, JSON.stringify({ schema: 1, clusters }));

  it.each([
    ['statu', `Did you mean status? If it is a host: weave-console --config ${config} --peers statu`],
    ['remove-ded', 'Did you mean remove-dead? If it is a host'],
    [
      'frob.invalid',
      'If it is a host, check its name in DNS or ssh_config. To list the commands: weave-console --help',
    ],
  ])('is refused: %s', async (word, help) => {
    await expect(parse(`${word} --config ${config}`).run()).rejects.toThrow(
      `"${word}" is neither a command nor a host that can be found. ${help}`,
    );
  });

  it.each(['stage', 'localhost', '127.0.0.1'])(
    'opens a cluster, which needs a terminal: %s',
    async (word) => {
      await expect(parse(`${word} --config ${config}`).run()).rejects.toThrow('The console needs a terminal');
    },
  );
});

it('prints a command with the options that lead to the same cluster', () => {
  expect(formatCommandLine(['plan', 'restart', 'h1'], { ascii: true, config: '/a b', interval: 500 })).toBe(
    "weave-console plan restart h1 --config '/a b'",
  );
  const options = {
    peers: ['a', 'b'],
    user: 'ops',
    port: 22,
    jump: 'me@gate,inner:2222',
    identity: ['k', 'l'],
  };
  expect(formatCommandLine(['resume'], options)).toBe(
    'weave-console resume --peers a,b --user ops --port 22 --jump me@gate,inner:2222 --identity k --identity l',
  );
});

it('finds the change that is meant, and says which host is missing or too many', () => {
  const inventory = { hosts: ['10.0.0.1', '10.0.0.2'].map((address) => inventoryPeer({ address })) };
  const change = ({ verb, hosts, ...options }: { verb: ChangeKind; hosts: string[]; all?: true }) => {
    const typed = parseChange(verb, hosts, options);
    return { kind: typed.kind, hosts: hostWords(typed, inventory) };
  };
  expect(change({ verb: 'restart-peer', hosts: [], all: true })).toEqual({ kind: 'restart-all', hosts: [] });
  expect(change({ verb: 'restart-peer', hosts: ['h1'] })).toEqual({ kind: 'restart-peer', hosts: ['h1'] });
  expect(change({ verb: 'bootstrap', hosts: ['h1', 'h2'] })).toEqual({ kind: 'bootstrap', hosts: [] });
  expect(() => change({ verb: 'restart-peer', hosts: [] })).toThrow(
    'restart: which host? Or add --all. The config has 10.0.0.1 10.0.0.2.',
  );
  expect(() => change({ verb: 'prime', hosts: [] })).toThrow('prime: which host?');
  expect(() => change({ verb: 'restart-peer', hosts: ['h1'], all: true })).toThrow('Leave out h1');
  expect(() => change({ verb: 'remove-peer', hosts: ['h1', 'h2'] })).toThrow('Leave out h2');
  expect(change({ verb: 'add-peer', hosts: ['h1', 'h2', 'h3'] }).hosts).toEqual(['h1', 'h2', 'h3']);
  expect(change({ verb: 'replace-peer', hosts: ['h1', 'h2'] }).hosts).toEqual(['h1', 'h2']);
  for (const hosts of [['h1'], ['h1', 'h2', 'h3']])
    expect(() => change({ verb: 'replace-peer', hosts })).toThrow('replace takes two hosts');
});
