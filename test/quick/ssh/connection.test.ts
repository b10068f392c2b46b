import { EventEmitter } from 'node:events';
import { expect, it } from 'vitest';
import { createQueue, createQueues } from '../../../source/base/queue.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { backoff, type ConnectionParts, createConnection } from '../../../source/ssh/connection.ts';
import type { LoginResult } from '../../../source/ssh/connection-types.ts';
import { createHostKeys } from '../../../source/ssh/login/host-keys.ts';
import { createKeyring } from '../../../source/ssh/login/login-keys.ts';
import { createLoginMemory } from '../../../source/ssh/login/login-memory.ts';
import { createPasswords } from '../../../source/ssh/login/passwords.ts';
import { createQuestions, type Question } from '../../../source/ssh/login/questions.ts';
import type { SshClient } from '../../../source/ssh/ssh-client.ts';
import { createProblem, problemFromSshStderr } from '../../../source/ssh/ssh-problems.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';

/** A client that never answers by itself. */
const fakeClient = () => {
  const state = { bytes: 0, wasDropped: false };
  const client = Object.assign(new EventEmitter(), {
    bytesRead: () => state.bytes,
    end: () => {},
    unforwardIn: () => {},
    hangUp: () => {
      if (!state.wasDropped) client.emit('close');
      state.wasDropped = true;
    },
  }) as unknown as SshClient;
  return { client, state, login: { kind: 'open', client } as const };
};

const refused: LoginResult = { kind: 'problem', why: createProblem('refused', 'Nobody there.') };

const connect = (
  logins: (LoginResult | Promise<LoginResult>)[],
  peer: Partial<HostConfig> = {},
  given: Partial<ConnectionParts> = {},
) => {
  const { clock, ...time } = fakeClock();
  const connection = createConnection(inventoryPeer(peer), {
    clock,
    hostKeys: createHostKeys(),
    keyring: createKeyring(),
    memory: createLoginMemory(),
    passwords: createPasswords(),
    logins: createQueues(8),
    logIn: async () => {
      const login = logins.shift();
      if (login === undefined) throw new Error('an unexpected login');
      return login;
    },
    ...given,
  });
  return { ...time, connection, logins };
};

it('opens once for all callers', async () => {
  const { login } = fakeClient();
  const { connection } = connect([login]);
  const both = await Promise.all([connection.open(), connection.open()]);
  expect(both).toEqual([login, await connection.open()]);
});

it('gives the last problem until the next try is due, or a person wants one', async () => {
  const { connection, advance, logins } = connect([refused, refused, refused]);
  expect(await connection.open()).toEqual(refused);
  await advance(300);
  expect(await connection.open()).toMatchObject({
    why: { text: 'Nobody there.', nextTryIn: expect.any(Number) },
  });
  expect(logins).toHaveLength(2);
  await advance(100);
  expect(await connection.open()).toEqual(refused);
  connection.retryNow();
  expect(await connection.open()).toEqual(refused);
});

it.each([
  ['refused', [500, 1000, 2000, 4000, 8000, 10_000, 10_000]],
  // A host may lock an account after many failed logins.
  ['auth', [60_000, 1_200_000, 3_600_000, 3_600_000]],
  ['host-key', [15_000, 30_000, 60_000, 60_000]],
] as const)('waits longer after each failure: %s', (kind, waits) => {
  expect(waits.map((_, index) => backoff(index + 1, kind, 0))).toEqual(waits);
  expect(backoff(1000, kind, 0.5)).toBe((waits.at(-1) ?? 0) * 0.75);
});

it.each([
  ['the host', createProblem('auth', 'No.')],
  [
    'a jump host of the system ssh',
    problemFromSshStderr(
      inventoryPeer(),
      'ops@jump: Permission denied (publickey).\nkex_exchange_identification: Connection closed by remote host\nConnection closed by UNKNOWN port 65535\n',
    ),
  ],
])('repeats a login that %s refuses only once in 10 minutes', async (_, why) => {
  let tries = 0;
  const logIn = async (): Promise<LoginResult> => {
    tries += 1;
    return { kind: 'problem', why };
  };
  const { connection, advance } = connect([], {}, { logIn });
  for (let second = 0; second < 600; second += 2) {
    await connection.open();
    await advance(2000);
  }
  expect(tries).toBe(2);
});

it('opens again after it broke, and tells why it broke', async () => {
  const [one, two] = [fakeClient(), fakeClient()];
  const { connection } = connect([one.login, two.login]);
  await connection.open();
  expect(connection.lostBecause(one.client)).toBeNull();
  one.client.emit('error', Object.assign(new Error('x'), { level: 'client-timeout' }));
  expect(connection.lostBecause(one.client)).toMatchObject({ kind: 'timeout' });
  expect(await connection.open()).toEqual(two.login);
});

it('disconnects a server that is silent twice in a row', async () => {
  const { client, state, login } = fakeClient();
  const { connection, advance } = connect([login]);
  await connection.open();
  const answers: boolean[] = [];
  const wait = async (bytes: number) => {
    connection.expectAnswer(client, 1000, (isAlive) => answers.push(isAlive));
    await advance(600);
    state.bytes += bytes;
    await advance(400);
  };
  await wait(0);
  await wait(1);
  await wait(0);
  expect(connection.lostBecause(client)).toBeNull();
  await wait(0);
  expect(answers).toEqual([false, true, false, false]);
  expect(connection.lostBecause(client)).toMatchObject({ kind: 'timeout', layer: 'ssh' });
});

it('stays closed, even if a login was under way', async () => {
  const { login, state } = fakeClient();
  let finish = (_: LoginResult) => {};
  const slow = new Promise<LoginResult>((done) => {
    finish = done;
  });
  const { connection, settle } = connect([slow]);
  const opening = connection.open();
  await settle();
  await connection.close();
  finish(login);
  expect(await opening).toMatchObject({ kind: 'problem', why: { kind: 'closed' } });
  expect(state.wasDropped).toBe(true);
  expect(await connection.open()).toMatchObject({ kind: 'problem', why: { kind: 'closed' } });
});

it('does not wait long for the goodbye of a server', async () => {
  const { login, state } = fakeClient();
  const { connection, advance } = connect([login]);
  await connection.open();
  const closing = connection.close();
  await advance(400);
  expect(state.wasDropped).toBe(false);
  await advance(200);
  expect(state.wasDropped).toBe(true);
  await closing;
});

it('limits logins by the way to a host, not by its address', async () => {
  const ways: string[] = [];
  const logins = (way: string) => {
    ways.push(way);
    return createQueue(1);
  };
  const jump = { host: '10.0.0.1', port: 22, user: 'ops' };
  const byCommand = { ssh: { hasProxyCommand: true } };
  const peers = [
    { host: '10.0.0.1' },
    { host: '10.0.0.1', jump: [jump] },
    byCommand,
    { host: 'b', ...byCommand },
  ];
  for (const peer of peers) await connect([refused], peer, { logins }).connection.open();
  // A host behind a jump host waits for the login there. All commands may lead through one host.
  expect(new Set(ways).size).toBe(3);
  expect(ways[2]).toBe(ways[3]);
});

it('asks again if that is wanted while a cancelled login is still ending', async () => {
  const questions = createQuestions();
  const ended = Promise.withResolvers<void>();
  const wantsPassword: LoginResult = { kind: 'problem', why: createProblem('auth', '?'), needsPerson: true };
  const question = { kind: 'text', where: 'h1', text: 'Password', about: '', hidden: true, sharable: false };
  const { connection } = connect(
    [],
    {},
    {
      questions,
      logIn: async (_, { ask }) => {
        await ask?.(question as Question);
        if (ask !== undefined) await ended.promise;
        return wantsPassword;
      },
    },
  );
  await connection.open();
  await expect.poll(() => questions.current()).not.toBeNull();
  questions.reply(question as Question, null);
  await new Promise(setImmediate);
  connection.retryNow();
  ended.resolve();
  await new Promise(setImmediate);
  await connection.open();
  await expect.poll(() => questions.current()).not.toBeNull();
});

it('lets a console go on without a slow login, which goes on, too', async () => {
  const slow = Promise.withResolvers<LoginResult>();
  const { connection, advance, settle } = connect([slow.promise], {}, { questions: createQuestions() });
  const opening = connection.open();
  await advance(10_000);
  const waiting = { why: { waitsFor: 'host', unasked: true } };
  expect([await opening, await connection.open()]).toMatchObject([waiting, waiting]);
  const { login } = fakeClient();
  slow.resolve(login);
  await settle();
  expect(await connection.open()).toEqual(login);
});
