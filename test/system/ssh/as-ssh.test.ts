import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { systemClock } from '../../../source/disk/clock.ts';
import { readInventory } from '../../../source/disk/inventory.ts';
import { reasonMayBeAlive } from '../../../source/host/connection-problem.ts';
import { createFleet, type FleetParts } from '../../../source/ssh/fleet.ts';
import { createSshConfig } from '../../../source/ssh/ssh-config.ts';
import { needs, skipWithout } from '../../support/runner/requirements.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';
import { hello } from '../../support/session/fleet.ts';
import { closedPort } from '../../support/ssh/http-server.ts';
import { makeKey } from '../../support/ssh/keys.ts';
import { person } from '../../support/ssh/person.ts';
import { sshHome } from '../../support/ssh/ssh-home.ts';
import { type Ssh2ServerOptions, startSsh2Server } from '../../support/ssh/ssh2-server.ts';
import { type RealSshd, startSshd } from '../../support/ssh/sshd.ts';

describe('as for ssh,', needs('sshd'), () => {
  let host: RealSshd;
  const at = (name: string) => join(host.folder, name);
  beforeAll(async () => {
    host = await startSshd();
    mkdirSync(at('.ssh'));
    for (const name of ['my key', '.ssh/id_d', 'id_alias']) copyFileSync(host.clientKey.file, at(name));
    copyFileSync(host.knownHosts, at('my hosts'));
    writeFileSync(at('aliases'), `alias ${host.hostKey.publicKey}\n`);
    writeFileSync(
      at('pass.py'),
      `import socket\ns = socket.create_connection(('127.0.0.1', ${host.port}))\nsocket.send_fds(socket.socket(fileno=1), [b'x'], [s.fileno()])\n`,
    );
    execFileSync('ssh-keygen', ['-q', '-k', '-f', at('krl'), at('host_key.pub')]);
    const [bound, locked] = [
      makeKey(host.folder, 'bound'),
      makeKey(host.folder, 'locked', 'ed25519', 'open it'),
    ];
    host.authorize([host.clientKey.publicKey, `from="127.0.0.99" ${bound.publicKey}`, locked.publicKey]);
  });
  afterAll(() => host.stop());
  afterEach(() => void vi.unstubAllEnvs());

  /** The hosts `web` and `web2` have these lines in ssh_config, with `|` between them. */
  const connect = async (lines: string, parts: Partial<FleetParts> = {}) => {
    const config = [
      'Host web*',
      ...lines.replaceAll('DIR', host.folder).split('|'),
      `Host *\nHostName 127.0.0.1\nPort ${host.port}\nUserKnownHostsFile ${host.knownHosts}`,
      lines.includes('IdentityFile') ? '' : `IdentityFile ${host.clientKey.file}`,
    ];
    vi.stubEnv('PATH', sshHome(host.folder, config.join('\n')).env.PATH);
    vi.stubEnv('KEYS', host.folder);
    const { whole } = await readInventory(
      'test',
      { hosts: [{ address: 'web' }, { address: 'web2' }] },
      {},
      createSshConfig(),
    );
    const fleet = createFleet(await whole(), { clock: systemClock, ...parts });
    onTestFinished(fleet.close);
    const read = (name = 'web') => fleet.peer(name).shell.read(hello);
    const says = (name?: string) =>
      read(name).then((outcome) => ('why' in outcome ? outcome.why.text : outcome.stdout));
    const saysSoon = (what: string | RegExp, name?: string) => expect.poll(() => says(name)).toMatch(what);
    return { fleet, read, says, saysSoon };
  };
  const sshGetsIn = () => spawnSync('ssh', ['-o', 'BatchMode=yes', 'web', 'true']).status === 0;
  const otherServer = async (options: Ssh2ServerOptions = {}) => {
    const server = await startSsh2Server(options);
    onTestFinished(server.stop);
    return {
      server,
      lines: `Port ${server.port}|UserKnownHostsFile ${server.knownHosts}|IdentityFile ${server.clientKey.file}`,
    };
  };
  /** Starts an agent on the socket of this name, and runs `ssh-add` with the other arguments. */
  const startAgent = async (name: string, ...added: string[]) => {
    const agent = spawn('ssh-agent', ['-D', '-a', at(name)], { stdio: 'ignore' });
    onTestFinished(() => void agent.kill());
    await vi.waitFor(() => expect(existsSync(at(name))).toBe(true), 20_000);
    vi.stubEnv('SSH_AUTH_SOCK', at(name));
    execFileSync('ssh-add', ['-q', ...added]);
  };
  /** Makes the system's ssh log in, and changes nothing else. */
  const bySsh = 'AddressFamily inet';

  it.for([
    'UserKnownHostsFile DIR/missing "DIR/my hosts"',
    'UserKnownHostsFile /dev/null|StrictHostKeyChecking no',
    'IdentityFile "DIR/my key"',
    `IdentityFile \${KEYS}/id_%k|HostKeyAlias alias|UserKnownHostsFile DIR/aliases`,
    `${[...'abcd'].map((name) => `IdentityFile DIR/.ssh/id_${name}`).join('|')}|IdentitiesOnly yes`,
    'IdentityFile DIR/bound|BindAddress 127.0.0.99',
    'ProxyJump %r@one,two',
    'ProxyCommand ssh -W "%h:%p" one',
    'ProxyCommand python3 DIR/pass.py|ProxyUseFdpass yes',
  ])('a login works with %s', async (lines, context) => {
    if (lines.includes('python3')) skipWithout(context, 'python3');
    expect(await (await connect(lines)).says()).toBe('hello');
  });

  it.each([
    ['RevokedHostKeys DIR/krl', /revoked by file \S+\/krl/],
    ['RevokedHostKeys DIR/missing', /\/missing/],
    ['UserKnownHostsFile "DIR/no hosts"', /no line for it in \S+\/no hosts/],
    ['UserKnownHostsFile none', /can't keep it/],
    ['PubkeyAuthentication no', /Permission denied/],
    ['AddressFamily inet6', /Could not resolve/],
    ['BindInterface missing0', /missing0/],
    ['Ciphers aes128-cbc', /no matching cipher/],
    [
      "ProxyCommand sh -c 'echo run corp-login >&2'",
      /was not asked: its ProxyCommand failed: run corp-login/,
    ],
    ['ProxyCommand DIR/missing', /was not asked: its ProxyCommand failed: .*missing/],
    ['ProxyCommand ssh -p 1 -W %h:%p one', /was not asked: its ProxyCommand failed: .*refused/],
    ['ProxyCommand sleep 30|ConnectTimeout 1', /was not asked: its ProxyCommand hangs/],
  ])('a login fails with %s, and the host is not taken for dead', async (lines, text) => {
    const outcome = await (await connect(lines)).read();
    expect(outcome).toMatchObject({ kind: 'unsent', why: { text: expect.stringMatching(text) } });
    expect('why' in outcome && reasonMayBeAlive(outcome.why)).toBeTruthy();
  });

  it.each([bySsh, `${bySsh}|ProxyJump one`])('a host with a closed port may be dead: %s', async (lines) => {
    const outcome = await (await connect(`${lines}|Port ${await closedPort()}`)).read();
    expect('why' in outcome && reasonMayBeAlive(outcome.why)).toBeNull();
  });

  it('a login may take a minute', async () => {
    const wait = `: >${at('asked')}; until [ -e ${at('go')} ]; do sleep 0.05; done; cat ${at('client_key.pub')}`;
    const slow = await startSshd([
      `AuthorizedKeysCommand /bin/sh -c "${wait}"`,
      `AuthorizedKeysCommandUser ${host.user}`,
    ]);
    onTestFinished(slow.stop);
    const { clock, advance } = fakeClock();
    const said = (await connect(`Port ${slow.port}|UserKnownHostsFile ${slow.knownHosts}`, { clock })).says();
    await expect.poll(() => existsSync(at('asked'))).toBe(true);
    await advance(60_000);
    writeFileSync(at('go'), '');
    expect(await said).toBe('hello');
  });

  it("hosts for the system's ssh share one login to their jump host, and one passphrase", async () => {
    const { server, lines } = await otherServer();
    const someone = person(['open it']);
    const { saysSoon } = await connect(
      `${bySsh}|IdentityFile DIR/locked|ProxyJump gate|Host gate|${lines}`,
      someone,
    );
    for (const name of ['web', 'web2']) await saysSoon('hello', name);
    expect([server.logins(), someone.asked.length]).toEqual([1, 1]);
    server.cut();
    await vi.waitFor(() => expect(host.connections()).toBe(0), 20_000);
  });

  it.each(['', bySsh])('a key that no file keeps is asked about once: %s', async (more) => {
    const someone = person(['']);
    const { saysSoon } = await connect(
      `UserKnownHostsFile none|GlobalKnownHostsFile DIR/global|${more}`,
      someone,
    );
    await saysSoon('hello');
    host.hangUp();
    await saysSoon('hello');
    expect([someone.asked.length, existsSync(at('global'))]).toEqual([1, false]);
  });

  it.each([
    ['changed', ''],
    ['has changed', 'StrictHostKeyChecking no'],
    ['changed', 'HostKeyAlias alias'],
  ])('the command for a changed host key removes it from "%s" %s', async (file, more) => {
    writeFileSync(
      at(file),
      `${more.includes('alias') ? 'alias' : `[127.0.0.1]:${host.port}`} ${host.clientKey.publicKey}\n`,
    );
    const said = await (await connect(`UserKnownHostsFile DIR/missing "DIR/${file}"|${more}`)).says();
    execFileSync('sh', ['-c', /ssh-keygen -R .*/.exec(said)?.[0] ?? 'false'], { stdio: 'ignore' });
    expect(readFileSync(at(file), 'utf8')).toBe('');
  });

  it('a key of the agent that is for certain hosts works', async () => {
    await startAgent('agent', '-H', at('aliases'), '-h', 'alias', host.clientKey.file);
    expect(await (await connect('IdentityFile DIR/missing', { agent: at('agent') })).says()).toBe('hello');
  });

  it.each([
    ['a file', 'rsa-file', false],
    ['the agent', 'rsa-agent', true],
  ])('an RSA key of %s works where sshd takes only SHA-512', async (_, name, isInAgent) => {
    const strict = await startSshd(['PubkeyAcceptedAlgorithms rsa-sha2-512']);
    onTestFinished(strict.stop);
    const key = makeKey(host.folder, name, 'rsa');
    strict.authorize([key.publicKey]);
    if (isInAgent) await startAgent(`${name}.socket`, key.file);
    const { says } = await connect(
      `Port ${strict.port}|UserKnownHostsFile ${strict.knownHosts}|IdentityFile ${isInAgent ? 'DIR/missing' : key.file}`,
      isInAgent ? { agent: at(`${name}.socket`) } : {},
    );
    expect(await says()).toBe('hello');
  });

  it('an open ControlMaster is used, and left open', async () => {
    const { says, fleet } = await connect('IdentityFile DIR/missing|ControlPath DIR/master');
    const master = spawn('ssh', ['-MN', '-i', host.clientKey.file, 'web'], { stdio: 'ignore' });
    onTestFinished(() => void master.kill());
    await vi.waitFor(() => expect(existsSync(at('master'))).toBe(true), 20_000);
    expect(await says()).toBe('hello');
    await fleet.close();
    expect(sshGetsIn()).toBe(true);
  });

  it.each(['with a space', 'x'.repeat(100)])('a password arrives with TMPDIR %s', async (name) => {
    const { lines } = await otherServer({ password: 'a\\b c' });
    mkdirSync(at(name));
    vi.stubEnv('TMPDIR', at(name));
    await (await connect(`${lines}|PreferredAuthentications password`, person(['a\\b c']))).saysSoon('hello');
  });

  it('a password arrives with TMPDIR mounted noexec', needs('mounts'), async () => {
    const { lines } = await otherServer({ password: 'p1' });
    mkdirSync(at('tmp'));
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'noexec', 'tmpfs', at('tmp')]);
    onTestFinished(() => void execFileSync('umount', ['-l', at('tmp')]));
    vi.stubEnv('TMPDIR', at('tmp'));
    await (await connect(`${lines}|${bySsh}`, person(['p1']))).saysSoon('hello');
  });

  it('NumberOfPasswordPrompts 1 asks once, and r asks anew', async () => {
    const { lines } = await otherServer({ password: 'p1' });
    const { saysSoon, fleet } = await connect(`${lines}|NumberOfPasswordPrompts 1`, person(['wrong', 'p1']));
    await saysSoon('Permission denied');
    fleet.retryNow();
    await saysSoon('hello');
  });
});
