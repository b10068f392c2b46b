import { afterAll, beforeAll, expect, it } from 'vitest';
import type { TunnelAnswer } from '../../../source/ports.ts';
import { fleetOf, peerBehind } from '../../support/session/fleet.ts';
import { closedPort, httpServer, type Listening, tcpServer } from '../../support/ssh/http-server.ts';
import { type Ssh2Server, startSsh2Server } from '../../support/ssh/ssh2-server.ts';

let ssh: Ssh2Server;
let fleet: ReturnType<typeof fleetOf>;
const servers: Listening[] = [];
beforeAll(async () => {
  ssh = await startSsh2Server();
  fleet = fleetOf([peerBehind(ssh)]);
});
afterAll(async () => {
  await fleet.close();
  await ssh.stop();
  for (const server of servers) await server.close();
});

const listen = async (server: Promise<Listening>): Promise<number> => {
  servers.push(await server);
  return (await server).port;
};
/** A server that takes one request for each connection, and answers with these bytes. */
const answering = (bytes: string) =>
  listen(tcpServer((socket) => socket.once('data', () => void socket.end(bytes))));
const get = (port: number, given: { timeout?: number; maxBytes?: number } = {}): Promise<TunnelAnswer> =>
  fleet
    .peer(peerBehind(ssh).address)
    .tunnel.get(
      { host: '127.0.0.1', port },
      { path: '/report?format=x', headers: { Accept: 'application/json' }, timeout: 20_000, ...given },
    );

it('keeps one connection for all requests', async () => {
  const seen: string[] = [];
  const sockets = new Set<unknown>();
  const port = await listen(
    httpServer(({ method, url, headers, socket }, response) => {
      seen.push(`${method} ${url} ${headers.host} ${headers.accept}`);
      sockets.add(socket);
      response.write('one ');
      response.end('two');
    }),
  );
  for (let time = 0; time < 3; time += 1)
    expect(await get(port)).toEqual({ kind: 'answered', status: 200, body: 'one two' });
  expect(new Set(seen)).toEqual(new Set([`GET /report?format=x 127.0.0.1:${port} application/json`]));
  expect(sockets.size).toBe(1);
});

it('takes an answer up to the limit, even one without end', async () => {
  const port = await listen(httpServer((_, response) => response.end('x'.repeat(50_000))));
  expect(await get(port, { maxBytes: 50_000 })).toMatchObject({ kind: 'answered' });
  const endless = await listen(
    httpServer((_, response) => {
      const more = () => {
        while (!response.destroyed && response.write('['.repeat(65_536)));
      };
      response.on('drain', more);
      more();
    }),
  );
  expect(await get(endless, { maxBytes: 50_000 })).toMatchObject({
    why: { kind: 'protocol', layer: 'weave', text: expect.stringContaining('longer than 50000 bytes') },
  });
});

it.each([
  ['HTTP/1.0 200 OK\r\nServer: x\r\n\r\n{"all": true}', { kind: 'answered', body: '{"all": true}' }],
  ['HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhel', { kind: 'failed', why: { kind: 'protocol' } }],
  ['SSH-2.0-Other\r\n', { kind: 'failed', why: { kind: 'protocol', layer: 'weave' } }],
  ['', { kind: 'failed', why: { kind: 'closed', layer: 'weave' } }],
])('reads %j', async (bytes, answer) => {
  expect(await get(await answering(bytes))).toMatchObject(answer);
});

it('asks again if the server closed the kept connection', async () => {
  const port = await listen(
    tcpServer((socket) => {
      let requests = 0;
      socket.on('data', () => {
        requests += 1;
        if (requests === 1) socket.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok');
        else socket.end();
      });
    }),
  );
  for (let time = 0; time < 3; time += 1)
    expect(await get(port)).toMatchObject({ kind: 'answered', body: 'ok' });
});

it('tells a closed port from one that must not be reached', async () => {
  const closed = { kind: 'closed-port', prohibited: false, why: { kind: 'refused', layer: 'weave' } };
  expect(await get(await closedPort())).toMatchObject(closed);
  const server = await startSsh2Server({ forward: 'prohibit' });
  const peer = peerBehind(server);
  const strict = fleetOf([peer]);
  const answer = await strict
    .peer(peer.address)
    .tunnel.get({ host: '127.0.0.1', port: 6782 }, { path: '/', timeout: 20_000 });
  expect(answer).toMatchObject({ kind: 'closed-port', prohibited: true, why: { layer: 'ssh' } });
  await strict.close();
  await server.stop();
});

it('blames weave if only weave is silent, and asks it again', async () => {
  let isHung = true;
  const port = await listen(
    httpServer((_, response) => {
      if (!isHung) response.end('back');
    }),
  );
  expect(await get(port, { timeout: 1500 })).toMatchObject({ why: { kind: 'timeout', layer: 'weave' } });
  isHung = false;
  expect(await get(port)).toMatchObject({ kind: 'answered', body: 'back' });
});

it('blames SSH if that breaks during a request', async () => {
  let arrived = () => {};
  const request = new Promise<void>((done) => {
    arrived = done;
  });
  const answer = get(await listen(httpServer(() => arrived())));
  await request;
  ssh.cut();
  expect(await answer).toMatchObject({ kind: 'failed', why: { kind: 'closed', layer: 'ssh' } });
});
