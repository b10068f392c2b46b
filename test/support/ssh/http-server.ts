import { createServer, type RequestListener } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Server, type Socket } from 'node:net';

export type Listening = { readonly port: number; readonly close: () => Promise<void> };

const listen = async (server: Server): Promise<Listening> => {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    socket.once('close', () => sockets.delete(socket));
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((done) => {
        server.close(() => done());
        for (const socket of sockets) socket.destroy();
      }),
  };
};

/** An HTTP server on a port of its own. */
export const httpServer = (handler: RequestListener): Promise<Listening> =>
  listen(createServer({ keepAliveTimeout: 60_000 }, handler));

/** A server of raw bytes, for answers that no HTTP server would give. */
export const tcpServer = (onSocket: (socket: Socket) => void): Promise<Listening> =>
  listen(createTcpServer(onSocket));

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createTcpServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });

const portsPerWorker = 1_000;
const firstPort = 10_000 + (Number(process.env.VITEST_POOL_ID ?? 0) % 22) * portsPerWorker;
/** It begins anywhere, since the tests of another checkout may run, too. */
let portsTried = Math.floor(Math.random() * portsPerWorker);

/**
 * Returns a port where nothing listens, and which no other test gets meanwhile. Each worker goes through a range of its own,
 * below the ports from 32768 on that the kernel hands out.
 */
export const closedPort = async (): Promise<number> => {
  const port = firstPort + (portsTried++ % portsPerWorker);
  return (await isFree(port)) ? port : closedPort();
};

/** What weave 2.8.1 does on GET /report: JSON for `Accept: application/json`, a format, or an error. */
export const weaveAnswers =
  (full: string, projection: string): RequestListener =>
  (request, response) => {
    const url = new URL(request.url ?? '/', 'http://weave');
    if (url.pathname !== '/report') response.writeHead(404).end('404 page not found\n');
    else if (request.headers.accept?.includes('application/json')) {
      response.writeHead(200, { 'Content-Type': 'application/json' }).end(full);
    } else if (url.searchParams.getAll('format').length === 1) response.writeHead(200).end(projection);
    else response.writeHead(400).end('error: must supply one format parameter\n');
  };
