import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import ssh2 from 'ssh2';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  execOptionsWithSendHook,
  replaceTransport,
  signWithoutAsking,
  watchRefusals,
} from '../../../source/ssh/ssh2-internals.ts';
import { encodeSshString } from '../../../source/ssh/wire.ts';
import { type Ssh2ServerOptions, startSsh2Server } from '../../support/ssh/ssh2-server.ts';

const logIn = async (options: Ssh2ServerOptions, patch = (_: ssh2.Client) => {}) => {
  const server = await startSsh2Server(options);
  onTestFinished(server.stop);
  const privateKey = readFileSync(server.clientKey.file);
  const client = new ssh2.Client().connect({
    host: '127.0.0.1',
    port: server.port,
    username: 'ops',
    privateKey,
  });
  patch(client);
  await once(client, 'ready');
  return { server, client: client.on('error', () => {}) };
};

it.each([
  ['ssh2 offers a key, and then signs with it', undefined, [false, true]],
  ['signWithoutAsking logs in with one request', signWithoutAsking, [true]],
])('%s', async (_, patch, signed) => {
  const { server } = await logIn({}, patch);
  expect(server.signed).toEqual(signed);
});

describe('watchRefusals', () => {
  it.each([
    ['a refused command', 'forbid', true],
    ['a channel that closes without an answer', 'shut', false],
  ] as const)('recognises %s, and the channel ends', async (_, exec, isRefusal) => {
    const { server, client } = await logIn({ exec });
    const wasRefused = watchRefusals(client);
    expect(await new Promise((done) => client.exec('true', () => done(wasRefused())))).toBe(isRefusal);
    await expect.poll(() => server.sessions().closed, { timeout: 20_000 }).toBe(1);
  });
});

describe('execOptionsWithSendHook', () => {
  it.each([
    ['if the server opens a session', 'accept', true],
    ['never if the server opens none', 'refuse', false],
  ] as const)('calls the hook %s', async (_, session, expected) => {
    const { client } = await logIn({ session });
    let calls = 0;
    await new Promise((done) =>
      client.exec(
        'true',
        execOptionsWithSendHook(() => calls++),
        done,
      ),
    );
    expect(calls > 0).toBe(expected);
  });
});

it('replaceTransport lets a client open and close a channel in plain messages', async () => {
  const [channelOpen, openConfirmation, channelClose] = [90, 91, 97];
  const sock = new PassThrough();
  const client = new ssh2.Client().connect({ sock, username: '-', readyTimeout: 0 });
  const sent: (number | undefined)[] = [];
  const transport = await new Promise<ReturnType<typeof replaceTransport>>((started) => {
    const made = replaceTransport(client, {
      start: () => started(made),
      receive: (bytes) => made.deliver(bytes),
      send: (message) => sent.push(message[0]),
    });
  });
  expect(transport.hasOpenChannels()).toBe(false);
  await new Promise((opened) => {
    client.forwardOut('127.0.0.1', 0, '127.0.0.1', 22, opened);
    // Both ids of the channel, its window and its packet size are zero.
    sock.write(Buffer.concat([Buffer.of(openConfirmation), ...['', '', '', ''].map(encodeSshString)]));
  });
  expect(transport.hasOpenChannels()).toBe(true);
  client.end();
  expect(sent).toEqual([channelOpen, channelClose]);
});
