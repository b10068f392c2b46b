import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterAll, expect, it } from 'vitest';
import { createSshQuery, createSshRunner, type RunSsh } from '../../../source/ssh/ssh-query.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
afterAll(() => folder.remove());
const [file, included] = [join(folder.path, 'ssh_config'), join(folder.path, 'included')];
const run = createSshRunner(['-F', file]);
const hosts = ['h1', 'h2', 'h3'];
const addresses = hosts.map((name, at) => `Host ${name}\n  HostName 10.0.0.${at + 1}\n`).join('');

/** Leaves out the lines that differ by the name as it was typed, and by `-v`. The program uses neither. */
const settings = (output?: string | null) => output?.replace(/^(host|loglevel) .*\n/gm, '');

it.each<[string, number, string, string?]>([
  ['an empty file', 1, ''],
  [
    'an address for each host, and the rest for all',
    1,
    `${addresses}Host h*\n ProxyJump gate\nHost *\n User ops`,
  ],
  [
    'comments, equal signs and CRLF',
    1,
    '# ours\r\n\r\nhost=h? x\r\n\tHOSTNAME = %h.example.com \r\n Port=2222\r\n',
  ],
  ['an included file', 1, `Include ${included}\nHost *\n User ops`, addresses],
  ['tokens for other hosts', 1, 'Host unix/* unix%*\n ProxyCommand connect %h\n'],
  ['another user on one host', 2, `${addresses}Host h2\n User anna\nHost *\n User ops`],
  ['a negated pattern', 2, 'Host h* !h3\n Port 2222'],
  [
    'equal lines around an included file',
    3,
    `Host h1\n Port 1\nHost *\nInclude ${included}\nHost h2\n Port 1`,
    'Port 2',
  ],
  ['two addresses for one host', 2, `${addresses}Host h3\n HostName 10.9.9.9`],
  ['an address that ssh rewrites', 2, 'Host h2\n HostName 127.1'],
  ['capitals in an address', 2, 'Host h2\n HostName Web.Example.com'],
  ['a quoted address', 2, 'Host h2\n HostName "10.0.0.2"'],
  ['a comment after an address', 2, 'Host h2\n HostName 10.0.0.2 # old'],
  ['a token', 3, `${addresses}Host *\n UserKnownHostsFile /keys/%h`],
  ['Match', 3, `${addresses}Match host 10.0.0.2\n User anna`],
  ['Match in an included file', 3, `Include ${included}`, 'Match originalhost h3\n Port 2222'],
  ['a file that only one host includes', 3, `Host h1\n Include ${included}`, addresses],
  ['canonical names', 3, 'CanonicalizeHostname yes\nCanonicalizeMaxDots 0'],
  ['a quoted pattern', 3, 'Host "h2"\n Port 2222'],
  ['capitals in a pattern', 3, 'Host H2\n Port 2222'],
])('with %s, three hosts take %i of ssh -G, and get what ssh says', async (_, processes, text, more = '') => {
  writeFileSync(file, text);
  writeFileSync(included, more);
  let count = 0;
  const counting: RunSsh = (args) => {
    count += 1;
    return run(args);
  };
  const ask = createSshQuery(counting, 60_000);
  const shared = await Promise.all(hosts.map((host) => ask(['--', host])));
  const alone = await Promise.all(hosts.map((host) => run(['--', host])));
  expect(shared.map(settings)).toEqual(alone.map((answer) => settings(answer?.output)));
  expect(count).toBe(processes);
});

it('shares no answer between hosts with different options', async () => {
  writeFileSync(file, '');
  const ask = createSshQuery(run);
  const [, second] = await Promise.all([ask(['--', 'h1']), ask(['-p', '2222', '--', 'h2'])]);
  expect(second).toMatch(/^port 2222$/m);
});

it('reads ssh_config anew for a later host', async () => {
  writeFileSync(file, 'Port 1');
  const ask = createSshQuery(run);
  await ask(['--', 'h1']);
  await nextTurn();
  writeFileSync(file, 'Port 2');
  expect(await ask(['--', 'h2'])).toMatch(/^port 2$/m);
});

it('shares no answer in which ssh has another address than the files', async () => {
  writeFileSync(file, '');
  const ask = createSshQuery(async (args) => ({ output: `hostname ${args.at(-1)}.corp\n`, files: [file] }));
  expect(await Promise.all([ask(['--', 'h1']), ask(['--', 'h2'])])).toEqual([
    'hostname h1.corp\n',
    'hostname h2.corp\n',
  ]);
});

it('leaves the debug lines of ssh out of an error', async () => {
  writeFileSync(file, 'Prot 22');
  await expect(createSshQuery(run)(['--', 'h1'])).rejects.toThrow(
    `ssh can't say how it reaches h1: ${file}: line 1: Bad configuration option: prot\n`,
  );
});
