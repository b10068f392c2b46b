import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { HostConfig } from '../../../source/host/inventory.ts';
import type { Fleet, FleetParts } from '../../../source/ssh/fleet.ts';
import type { Question } from '../../../source/ssh/login/questions.ts';
import { needs } from '../../support/runner/requirements.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';
import { fleetOf, hello, peerBehind } from '../../support/session/fleet.ts';
import { closedPort, httpServer, type Listening, tcpServer } from '../../support/ssh/http-server.ts';
import { makeKey } from '../../support/ssh/keys.ts';
import { person } from '../../support/ssh/person.ts';
import { type Ssh2ServerOptions, startSsh2Server } from '../../support/ssh/ssh2-server.ts';
import { startSshd } from '../../support/ssh/sshd.ts';

const cleanup: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of cleanup.splice(0).reverse()) await end();
});
const server = async (options: Ssh2ServerOptions = {}) => {
  const made = await startSsh2Server(options);
  cleanup.push(made.stop);
  return made;
};
const sshd = async () => {
  const made = await startSshd();
  cleanup.push(made.stop);
  return made;
};
const fleetTo = (peers: readonly HostConfig[], parts: Partial<FleetParts> = {}) => {
  const made = fleetOf(peers, parts);
  cleanup.push(() => made.close());
  return made;
};
const says = async (fleet: Fleet, { address }: HostConfig) => {
  const outcome = await fleet.peer(address).shell.read(hello);
  if (outcome.kind === 'exited') return outcome.stdout;
  return 'why' in outcome ? outcome.why.text : outcome.kind;
};
const saysSoon = (fleet: Fleet, peer: HostConfig, what: string | RegExp) =>
  expect.poll(() => says(fleet, peer)).toMatch(what);

/** Listens, and never accepts a connection. */
const deaf = `const server = require('node:net').createServer();
server.listen({ port: 0, host: '127.0.0.1', backlog: 0 }, () => {
  require('node:fs').writeSync(1, String(server.address().port));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
});`;

describe('without a person, a login', () => {
  const at = (port: number, host = '127.0.0.1') =>
    peerBehind({ port, knownHosts: '', clientKey: { file: '' } }, { host });
  const portOf = async (listening: Promise<Listening>) => {
    const { port, close } = await listening;
    cleanup.push(close);
    return port;
  };

  it.each([
    ['fails by DNS', async () => at(22, 'no-such-host.invalid'), 'dns'],
    ['is refused', async () => at(await closedPort()), 'refused'],
    ['ends at once', async () => at(await portOf(tcpServer((socket) => void socket.end()))), 'closed'],
    [
      'meets a web server',
      async () => at(await portOf(httpServer((_, response) => response.end()))),
      'protocol',
    ],
  ])('%s', async (_, makePeer, kind) => {
    const peer = await makePeer();
    const outcome = await fleetTo([peer]).peer(peer.address).shell.read(hello);
    expect(outcome).toMatchObject({ kind: 'unsent', why: { kind, layer: 'ssh' } });
  });

  it('takes 4 s for a host that gives no sign of life', async () => {
    const host = spawn(process.execPath, ['-e', deaf]);
    const [output] = await once(host.stdout, 'data');
    const port = Number(String(output));
    // The kernel accepts one connection, and then drops all packets.
    const accepted = connect(port, '127.0.0.1').on('error', () => {});
    await once(accepted, 'connect');
    const { clock, advance } = fakeClock();
    const peer = at(port);
    const answer = says(fleetTo([peer], { clock }), peer);
    await advance(4_000);
    accepted.destroy();
    host.kill('SIGKILL');
    expect(await answer).toContain(`127.0.0.1:${port} did not answer within 4 s`);
  });

  it('ends when the console closes', async () => {
    const peer = at(await portOf(tcpServer(() => {})));
    const fleet = fleetTo([peer]);
    const answer = says(fleet, peer);
    await fleet.close();
    expect(await answer).toMatch(/was cancelled/);
  });

  it('asks for the one host key that is known', async () => {
    const host = await server({ hostKeyTypes: ['ed25519', 'ecdsa'] });
    const lines = readFileSync(host.knownHosts, 'utf8').split('\n');
    writeFileSync(host.knownHosts, `${lines.find((line) => line.includes('ecdsa'))}\n`);
    const peer = peerBehind(host);
    expect(await says(fleetTo([peer]), peer)).toBe('hello');
  });

  it('quotes what the host says before it hangs up, without its control characters', async () => {
    const peer = peerBehind(await server({ lastWords: 'System is\u001b[2J\ngoing down.\n' }));
    expect(await says(fleetTo([peer]), peer)).toMatch(/during the login, and said: System is going down\.$/);
  });

  it('says what the host would accept', async () => {
    const peer = peerBehind(await server({ password: 'p1' }));
    expect(await says(fleetTo([peer]), peer)).toMatch(/it accepts password, which only the console asks for/);
  });

  it('is kept for a host that is found under another address', async () => {
    const host = await server();
    const peer = peerBehind(host);
    const fleet = fleetTo([peer]);
    await says(fleet, peer);
    const found = { ...peer, address: '10.9.9.9' };
    fleet.reach(found);
    expect(await says(fleet, found)).toBe('hello');
    expect(host.logins()).toBe(1);
  });

  it("is made anew when the config's key takes the place of that of a found host", async () => {
    const peer = peerBehind(await server());
    const found = { ...peer, identity: [], isFound: true } as const;
    const fleet = fleetTo([found]);
    expect(await says(fleet, found)).not.toBe('hello');
    fleet.reach(peer);
    expect(await says(fleet, peer)).toBe('hello');
  });
});

describe('with a person, a login', () => {
  it.each([
    ['by password', { password: 'p1' }, ['p1'], ['Password']],
    ['at the second try', { password: 'p1' }, ['p', 'p1'], ['Password', 'That was not accepted. Password']],
    [
      'by password, after it has named the refused key',
      { password: 'p1', refusesKeys: true as const },
      ['p1'],
      [expect.stringMatching(/^It has refused the key \S+client_key\. Password$/)],
    ],
    [
      'by two questions',
      {
        questions: [
          { prompt: 'Password: ', answer: 'p1' },
          { prompt: 'Code:\u001b[31m', answer: '42', echo: true },
        ],
        hint: 'Staff\u001b[2J only.',
      },
      ['p1', '42'],
      ['Staff only. Password', 'Staff only. Code'],
    ],
  ])('succeeds %s', async (_, options, answers, asked) => {
    const peer = peerBehind(await server(options));
    const someone = person([...answers]);
    const fleet = fleetTo([peer], someone);
    expect(await says(fleet, peer)).toMatch(
      /^Not logged in to ops@127.0.0.1:\d+ yet: it waits for your answer/,
    );
    await saysSoon(fleet, peer, 'hello');
    expect(someone.asked).toEqual(asked);
  });

  it.each([
    [true, 1],
    [false, 3],
  ])('asks once for all hosts if the answer is for all: %s', async (forAll, times) => {
    const peers = await Promise.all(
      ['a', 'b', 'c'].map(async (address) => peerBehind(await server({ password: 'p1' }), { address })),
    );
    const someone = person(['p1', 'p1', 'p1'], forAll);
    const fleet = fleetTo(peers, someone);
    for (const peer of peers) await saysSoon(fleet, peer, 'hello');
    expect(someone.asked).toHaveLength(times);
  });

  it('holds up no other host. If it is cancelled, r asks again', async () => {
    const [closed, open] = [
      peerBehind(await server({ password: 'p1' }), { address: 'a' }),
      peerBehind(await server(), { address: 'b' }),
    ];
    const someone = person([]);
    const fleet = fleetTo([closed, open], someone);
    await says(fleet, closed);
    await vi.waitFor(() => expect(someone.asked).toHaveLength(1));
    expect(await says(fleet, open)).toBe('hello');
    someone.questions.reply(someone.questions.current() as Question, null);
    await saysSoon(fleet, closed, /the question was cancelled. r asks again/);
    expect(someone.asked).toHaveLength(1);
    fleet.retryNow();
    await says(fleet, closed);
    await vi.waitFor(() => expect(someone.asked).toHaveLength(2));
  });
});

describe('at sshd, a login', needs('sshd'), () => {
  it('asks once for the passphrase of a key', async () => {
    const hosts = [await sshd(), await sshd()];
    const key = makeKey(hosts[0]?.folder ?? '', 'locked', 'ed25519', 'open it');
    for (const host of hosts) host.authorize([key.publicKey]);
    const peers = hosts.map((host, at) => peerBehind(host, { address: `h${at}`, identity: [key.file] }));
    const someone = person(['no', 'open it']);
    const fleet = fleetTo(peers, someone);
    for (const peer of peers) await saysSoon(fleet, peer, 'hello');
    expect(someone.asked).toEqual([
      `Passphrase for ${key.file}`,
      `That was not the right passphrase. Passphrase for ${key.file}`,
    ]);
  });

  it.each([true, false])('writes a new host key as ssh does, hashed: %s', async (hashKnownHosts) => {
    const host = await sshd();
    const file = join(host.folder, 'new', 'known_hosts');
    const peer = peerBehind(host, { knownHosts: [file], ssh: { hashKnownHosts } });
    const someone = person(['']);
    await saysSoon(fleetTo([peer], someone), peer, 'hello');
    expect(someone.asked).toEqual([`key of [127.0.0.1]:${host.port}`]);
    expect(readFileSync(file, 'utf8').startsWith('|1|')).toBe(hashKnownHosts);
    const options = [`UserKnownHostsFile=${file}`, 'StrictHostKeyChecking=yes', 'BatchMode=yes'];
    const args = ['-F', 'none', '-i', host.clientKey.file, '-p', String(host.port)];
    execFileSync('ssh', [...args, ...options.flatMap((one) => ['-o', one]), '127.0.0.1', 'true']);
  });

  it('does not ask about a host key that has changed', async () => {
    const host = await sshd();
    const file = join(host.folder, 'changed');
    writeFileSync(file, `[127.0.0.1]:${host.port} ${host.clientKey.publicKey}\n`);
    const peer = peerBehind(host, { knownHosts: [file] });
    const someone = person([]);
    expect(await says(fleetTo([peer], someone), peer)).toMatch(/has changed.*ssh-keygen -R/);
    expect(someone.asked).toEqual([]);
  });

  it('says which keys were offered and which were skipped', async () => {
    const host = await sshd();
    const unknown = makeKey(host.folder, 'unknown').file;
    const locked = makeKey(host.folder, 'locked', 'ed25519', 'secret').file;
    const peer = peerBehind(host, { identity: [locked, unknown] });
    const text = await says(fleetTo([peer]), peer);
    expect(text).toContain(`${locked} was skipped: it is protected by a passphrase`);
    expect(text).toContain(`${unknown} was offered`);
  });

  it('works for thirty peers at once, although sshd drops logins when there are many', async () => {
    const host = await sshd();
    const peers = Array.from({ length: 30 }, (_, at) => peerBehind(host, { address: `h${at}` }));
    const fleet = fleetTo(peers);
    // A starved sshd counts a login for longer than its client does, and the client then logs in again.
    await Promise.all(peers.map((peer) => saysSoon(fleet, peer, 'hello')));
  });
});

it('at most eight logins to one server are under way at a time', async () => {
  const host = await server();
  const peers = Array.from({ length: 30 }, (_, at) => peerBehind(host, { address: `h${at}` }));
  const fleet = fleetTo(peers);
  await Promise.all(peers.map((peer) => saysSoon(fleet, peer, 'hello')));
  expect(host.mostLoginsAtOnce()).toBeLessThanOrEqual(8);
});
