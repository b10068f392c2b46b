import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../source/disk/clock.ts';
import { type ConnectionProblem, reasonMayBeAlive } from '../../../source/host/connection-problem.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { needs } from '../../support/runner/requirements.ts';
import { fleetOf, hello, peerBehind, readCommand } from '../../support/session/fleet.ts';
import { closedPort } from '../../support/ssh/http-server.ts';
import { type Ssh2Server, type Ssh2ServerOptions, startSsh2Server } from '../../support/ssh/ssh2-server.ts';
import { type RealSshd, startSshd } from '../../support/ssh/sshd.ts';

const cleanup: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of cleanup.splice(0).reverse()) await end();
});
const server = async (options: Ssh2ServerOptions = {}): Promise<Ssh2Server> => {
  const made = await startSsh2Server(options);
  cleanup.push(made.stop);
  return made;
};
const sshd = async (): Promise<RealSshd> => {
  const made = await startSshd();
  cleanup.push(made.stop);
  return made;
};

const hop = ({ port }: { readonly port: number }, user = 'ops') => ({ host: '127.0.0.1', port, user });
type Server = Ssh2Server | RealSshd;
/** A peer on the last of these servers, behind the others. */
const behind = (servers: readonly Server[], given: Partial<HostConfig> = {}): HostConfig =>
  peerBehind(servers.at(-1) as Server, {
    jump: servers.slice(0, -1).map((one) => hop(one, 'user' in one ? one.user : 'ops')),
    identity: servers.map(({ clientKey }) => clientKey.file),
    knownHosts: servers.map(({ knownHosts }) => knownHosts),
    ...given,
  });
const connect = (peers: readonly HostConfig[], clock = systemClock) => {
  const fleet = fleetOf(peers, { clock });
  cleanup.push(() => fleet.close());
  return { fleet, says: ({ address }: HostConfig) => fleet.peer(address).shell.read(hello) };
};
const problem = async (peer: HostConfig): Promise<ConnectionProblem> => {
  const outcome = await connect([peer]).says(peer);
  if (outcome.kind !== 'unsent') throw new Error(JSON.stringify(outcome));
  return outcome.why;
};

describe('a jump host', () => {
  it('gets one login for all hosts behind it, and another one after it broke', async () => {
    const [jump, target] = [await server(), await server()];
    const peers = ['10.0.0.1', '10.0.0.2', '10.0.0.3'].map((address) =>
      behind([jump, target], { address, host: '127.0.0.1' }),
    );
    const { fleet, says } = connect(peers);
    for (const outcome of await Promise.all(peers.map(says)))
      expect(outcome).toMatchObject({ stdout: 'hello' });
    expect([jump.logins(), target.logins()]).toEqual([1, 3]);
    jump.cut();
    const again = async () => {
      fleet.retryNow();
      return (await says(peers[0] as HostConfig)).kind;
    };
    await expect.poll(again).toBe('exited');
    expect(jump.logins()).toBe(2);
  });

  it('may be behind another one', async () => {
    const [first, second, target] = [await server(), await server(), await server()];
    const peer = behind([first, second, target]);
    expect(await connect([peer]).says(peer)).toMatchObject({ kind: 'exited', stdout: 'hello' });
    expect([first.forwards(), second.forwards()]).toEqual([1, 1]);
  });
});

describe('a peer is not taken for dead if its jump host', () => {
  it.each([
    [
      'is down',
      async () => behind([await server()], { jump: [hop({ port: await closedPort() })] }),
      {
        kind: 'refused',
        text: expect.stringMatching(/ through \S+ was not asked: \S+ refused the connection/),
      },
    ],
    [
      'lets nobody through',
      async () => behind([await server({ forward: 'prohibit' }), await server()]),
      { kind: 'unreachable', text: expect.stringContaining('does not let this account connect to') },
    ],
    [
      'has an unknown key',
      async () => {
        const [jump, target] = [await server(), await server()];
        return behind([jump, target], { knownHosts: [target.knownHosts] });
      },
      { kind: 'host-key', text: expect.stringMatching(/was not asked: The host key of .* is not known/) },
    ],
    [
      'does not know its name',
      async () => behind([await server(), await server()], { host: 'no-such-host.invalid' }),
      { kind: 'unreachable' },
    ],
  ])('%s', async (_, makePeer, expected) => {
    const why = await problem(await makePeer());
    expect(why).toMatchObject({ unasked: true, ...expected });
    expect(reasonMayBeAlive(why)).toBe('could not be asked');
  });

  it('breaks during a command', async () => {
    const [jump, target] = [await server(), await server()];
    const peer = behind([jump, target]);
    const started = join(target.folder, 'started');
    const { fleet } = connect([peer]);
    const outcome = fleet
      .peer(peer.address)
      .shell.read(readCommand('waits', `: >'${started}'; exec sleep 60`));
    await expect.poll(() => existsSync(started)).toBe(true);
    jump.cut();
    expect(await outcome).toMatchObject({ kind: 'lost', why: { kind: 'closed', unasked: true } });
  });

  it('hangs', needs('sshd'), async () => {
    const servers = [await sshd(), await sshd()] as const;
    const [one, other] = ['10.0.0.1', '10.0.0.2'].map((address) =>
      behind(servers, { address, host: '127.0.0.1' }),
    ) as [HostConfig, HostConfig];
    let speed = 1;
    const clock = {
      ...systemClock,
      after: (ms: number, run: () => void) => systemClock.after(ms / speed, run),
    };
    const { says } = connect([one, other], clock);
    expect(await says(one)).toMatchObject({ stdout: 'hello' });
    servers[0].signal('SIGSTOP');
    speed = 10;
    const outcome = await says(other);
    servers[0].signal('SIGCONT');
    expect(outcome).toMatchObject({ kind: 'unsent', why: { kind: 'timeout', unasked: true } });
  });
});

describe('a peer behind a jump host', () => {
  it('may be dead if its port is closed', async () => {
    const why = await problem(behind([await server(), await server()], { port: await closedPort() }));
    expect(why).toMatchObject({ kind: 'unreachable', text: expect.stringContaining('has no route to') });
    expect(reasonMayBeAlive(why)).toBeNull();
  });

  it('answers if its host key is unknown. Then ssh learns the key by the same way', async () => {
    const [jump, target] = [await server(), await server()];
    const why = await problem(behind([jump, target], { knownHosts: [jump.knownHosts] }));
    expect(why.text).toContain(`ssh -J ops@127.0.0.1:${jump.port} -p ${target.port} `);
    expect(reasonMayBeAlive(why)).toBe('answers and lets nobody in');
  });

  it('is found by a name that only the jump host knows', needs('sshd'), async () => {
    const [jump, target] = [await sshd(), await sshd()];
    const known = readFileSync(target.knownHosts, 'utf8').replace('127.0.0.1', 'localhost');
    appendFileSync(target.knownHosts, known);
    const peer = behind([jump, target], { host: 'localhost' });
    expect(await connect([peer]).says(peer)).toMatchObject({ stdout: 'hello' });
    // sshd tried to connect, so it had found the address.
    const why = await problem(behind([jump, target], { host: 'localhost', port: await closedPort() }));
    expect(reasonMayBeAlive(why)).toBeNull();
  });
});
