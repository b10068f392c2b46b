import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { runMain } from '../../support/program/run-main.ts';
import { needs } from '../../support/runner/requirements.ts';
import { makeKey, temporaryFolder } from '../../support/ssh/keys.ts';
import { sshHome } from '../../support/ssh/ssh-home.ts';
import { type Ssh2Server, startSsh2Server } from '../../support/ssh/ssh2-server.ts';

const { path: folder, remove } = temporaryFolder();
let server: Ssh2Server;
beforeAll(async () => {
  server = await startSsh2Server();
});
afterEach(() => void vi.unstubAllEnvs());
afterAll(async () => {
  await server.stop();
  remove();
});

const file = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text, { mode: 0o600 });
  return join(folder, name);
};
const allFiles = () =>
  readdirSync(folder, { recursive: true })
    .map((name) => join(folder, String(name)))
    .filter((path) => statSync(path).isFile())
    .map((path) => [path, readFileSync(path, 'utf8')]);

/** Runs `status` with this config, to exit code 2 and with every file as it was; gives all that it said, in one line. */
const refused = async (text: string): Promise<string> => {
  const path = file('config.json', text);
  const before = allFiles();
  const { code, stdout, stderr } = await runMain('status', '--once', '--config', path);
  const said = stdout + stderr;
  expect(code, said).toBe(2);
  expect(allFiles()).toEqual(before);
  return said.replace(/\s+/g, ' ');
};

const hosts = (...addresses: string[]) => addresses.map((address) => ({ address }));
const config = (cluster: object, name = 'prod') =>
  JSON.stringify({ schema: 1, clusters: { [name]: cluster } });
const one = { hosts: hosts('10.0.0.11') };
const notAnAddress = 'must be a host name or an IP address, not';

describe('a config with', () => {
  it.each([
    [
      'an unknown setting',
      config({ hosts: [{ address: 'a', prot: 1 }] }),
      'prod.hosts[0].prot: is not a setting',
    ],
    ['a port out of range', config({ ...one, port: 70000 }), 'prod.port: must be at most 65535'],
    ['a port in quotes', config({ ...one, port: '22' }), 'prod.port: must be a number'],
    [
      'an option as an address',
      config({ hosts: hosts('-oProxyCommand=x') }),
      `[0].address: ${notAnAddress} "-o`,
    ],
    [
      'an address with a port',
      config({ hosts: hosts('10.0.0.1:22') }),
      `${notAnAddress} "10.0.0.1:22": a port goes into "port"`,
    ],
    [
      'an address with a user',
      config({ hosts: hosts('ops@h1') }),
      `${notAnAddress} "ops@h1": a port goes into "port", a user into "user"`,
    ],
    ['an address with a space', config({ hosts: hosts('a b') }), `${notAnAddress} "a b"`],
    ['half an address', config({ hosts: hosts('10.0.0.256') }), `${notAnAddress} "10.0.0.256"`],
    ['hosts as text', config({ hosts: '10.0.0.1 10.0.0.2' }), 'prod.hosts: must be a list in [ ]'],
    ['a host as text', config({ hosts: ['10.0.0.1'] }), 'prod.hosts[0]: must be settings in { }'],
    ['an empty list of hosts', config({ hosts: [] }), 'prod.hosts: needs at least one host'],
    ['no list of hosts', config({}), 'prod.hosts: is missing'],
    ['a host twice', config({ hosts: hosts('a', 'a') }), 'prod.hosts[1].address: a is listed twice'],
    ['a name that would write to the terminal', config(one, 'a\u001B[2J'), 'a name has 1 to 100 characters'],
    [
      'a name that JavaScript drops',
      `{"schema": 1, "clusters": {"__proto__": ${JSON.stringify(one)}}}`,
      '"__proto__" can\'t be a name. Use another one.',
    ],
    ['another schema', '{"schema": 0, "clusters": {}}', 'schema: must be 1'],
    ['no clusters', '{"schema": 1}', 'clusters: is missing'],
    [
      'a status address without a port',
      config({ ...one, statusAddress: 'localhost' }),
      'prod.statusAddress: must be HOST:PORT',
    ],
    [
      'a jump host that is none',
      config({ ...one, jump: 'ssh bastion' }),
      'prod.jump: must be [USER@]HOST[:PORT]',
    ],
    [
      'one key that is no list',
      config({ ...one, identity: '~/.ssh/id' }),
      'prod.identity: must be a list in [ ]',
    ],
    [
      'a word that is no choice',
      config({ ...one, sudo: 'yes' }),
      'prod.sudo: must be "never" or "passwordless" or "prompt"',
    ],
    ['too short an interval', config({ ...one, intervalMs: 2 }), 'prod.intervalMs: must be at least 200'],
    ['a command that is no path', config({ ...one, weave: 'weave' }), 'prod.weave: must be an absolute path'],
    [
      'a unit that is not there',
      config({ ...one, unitFile: '/none' }),
      'prod.unitFile: /none cannot be read: no such file',
    ],
    ['a list for all', '[]', '(the whole file): must be settings in { }'],
    [
      'a comma too many',
      '{"schema": 1,\n "clusters": {},\n}',
      'not valid JSON: line 3, column 1: a name in double quotes is expected here, and JSON allows no comma after the last entry.',
    ],
    ['nothing in it', '', 'not valid JSON: line 1, column 1: the file ends before the JSON is complete.'],
  ])('%s', async (_, text, why) => {
    const said = await refused(text);
    expect(said).toContain(`weave-console: ${folder}/config.json: `);
    expect(said).toContain(why);
    expect(said).toMatch(/ Fix the file and try again\. $/);
  });

  it.each([
    [
      'both peers and hosts',
      JSON.stringify({ schema: 1, clusters: { a: { ...one, peers: one.hosts } } }),
      'clusters.a.peers: is not a setting',
    ],
    [
      'a spare that is a peer',
      JSON.stringify({ schema: 1, clusters: { a: { peers: one.hosts, spares: one.hosts } } }),
      '10.0.0.11 is listed twice',
    ],
    ['a later format', '{"schema": 2, "sites": {}}', 'config.json: schema is 2: a newer weave-console wrote'],
    ['no cluster in it', '{"schema": 1, "clusters": {}}', 'To add one: weave-console config add'],
    ['several', JSON.stringify({ schema: 1, clusters: { a: one, b: one } }), 'Add --cluster NAME: a, b.'],
  ])('%s', async (_, text, why) => expect(await refused(text)).toContain(why));
});

describe('an ssh_config with', needs('ssh'), () => {
  it.each([
    ['a wrong word', 'Host *\n Prot 22\n', 'line 2: Bad configuration option: prot'],
    ['a wrong port', 'Port x\n', "line 1: Bad port 'x'"],
    ['no value', 'Port\n', 'line 1: no argument after keyword'],
    ['a wrong choice', 'StrictHostKeyChecking maybe\n', 'line 1: unsupported option "maybe"'],
    ['a wrong time', 'ConnectTimeout soon\n', 'line 1: invalid time value'],
    ['a wrong condition', 'Match hosst h1\n', 'line 1: Bad Match condition'],
    ['a quote too few', 'HostName "h1\n', 'line 1: invalid quotes'],
    [
      'a way without end',
      'Host a-*\n ProxyJump b-way\nHost b-way\n ProxyJump a-way-without-end\n',
      'again and again. Fix its ProxyJump.',
    ],
  ])('%s', async (name, text, why) => {
    vi.stubEnv('PATH', sshHome(folder, text).env.PATH);
    // Each host is asked about once in a process.
    const said = await refused(config({ hosts: hosts(name.replaceAll(' ', '-')) }));
    expect(said).toContain(why);
  });
});

/** A host that can be reached, with something wrong about its login here. */
const login = (given: object): string => {
  const { port, clientKey, knownHosts } = server;
  const usual = { user: 'ops', port, identity: [clientKey.file], knownHosts: [knownHosts] };
  return config({ hosts: [{ address: '127.0.0.1', ...usual, ...given }] });
};

it('a host that is its own jump host is not blamed on ssh_config', needs('ssh'), async () => {
  vi.stubEnv('PATH', sshHome(folder, '').env.PATH);
  const said = await refused(config({ user: 'ops', jump: 'ops@127.0.0.9', hosts: hosts('127.0.0.9') }));
  expect(said).toContain("127.0.0.9 can't be its own jump host.");
});

describe('known_hosts with', () => {
  const good = () => readFileSync(server.knownHosts, 'utf8');
  it.each([
    ['half a line', () => good().split(' ').slice(0, 2).join(' '), ':1 is malformed'],
    ['a wrong marker', () => `@known ${good()}`, ':1 is malformed'],
    ['a key that is none', () => good().replace(/\S+$/m, '%%%'), ':1 is malformed'],
    ['a wrong hash', () => good().replace(/^\S+/, '|1|x'), 'There is no line for it in'],
    ['another type', () => good().replace('ssh-ed25519', 'ssh-rsa'), ':1 is malformed'],
    ['another port', () => good().replace(/:\d+/, ':1'), 'then log in once: ssh -p'],
    ['a revoked key', () => `@revoked ${good()}`, ':1 marks as revoked'],
    [
      'another key',
      () => good().replace(/ssh-ed25519 .*/, server.clientKey.publicKey),
      "ssh-keygen -R '[127.0.0.1]:",
    ],
  ])('%s', async (_, text, why) => {
    const said = await refused(login({ knownHosts: [file('known_hosts', text())] }));
    expect(said).toContain(`${folder}/known_hosts`);
    expect(said).toContain(why);
  });
});

describe('a key file that', () => {
  const key = (name: string, passphrase = '', mode = 0o600) => {
    const { file: path } = makeKey(folder, name, 'ed25519', passphrase);
    chmodSync(path, mode);
    return path;
  };
  it.each([
    ['is not there', () => join(folder, 'none'), 'there is no such file'],
    ['is a folder', () => folder, 'it is a folder, not a file'],
    ['wants a passphrase', () => key('locked', 'x y z'), 'add it to the agent (ssh-add)'],
    ['is public', () => `${key('half')}.pub`, 'it is not a private key'],
    ['is none', () => file('text', 'hello'), 'it is not a private key in a format that this program reads'],
    [
      'was cut',
      () => file('cut', readFileSync(server.clientKey.file, 'utf8').slice(0, 200)),
      'it is not a private key',
    ],
    ['others can read', () => key('open', '', 0o644), 'Fix: chmod 600'],
    [
      'the host does not know',
      () => key('stranger'),
      'was offered. Check "user" and "identity" in the config, and authorized_keys on the host.',
    ],
  ])('%s', async (_, make, why) => {
    vi.stubEnv('SSH_AUTH_SOCK', '');
    const path = make();
    const said = await refused(login({ identity: [path] }));
    expect(said).toContain(`${path} was `);
    expect(said).toContain(why);
  });
});
