import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { addressesOf } from './addresses.ts';
import { answersOf } from './report.ts';

// The status ports of all peers, in a process of its own so that its CPU isn't counted as ours. A peer is told by the
// loopback address it was asked on.

/** Asked by the bench: from now on the peers of this size wait for their first ring, or have it. */
export type Election = { readonly size: number; readonly waits: boolean };

const sizes = process.argv.slice(2).map(Number);
const waiting = new Map<number, boolean>();
const answers = new Map(
  sizes.flatMap((size) => {
    const addresses = addressesOf(size);
    return answersOf(addresses).map((answer, index) => [
      addresses[index],
      (path?: string) => answer(path, waiting.get(size) ?? false),
    ]);
  }),
);

const answer = (request: IncomingMessage, response: ServerResponse): void => {
  // Written without a length, so chunked, as weave does.
  response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8' });
  response.write(answers.get(request.socket.localAddress)?.(request.url));
  response.end();
};

let port = 0;
for (const address of answers.keys()) {
  const server = createServer({ keepAliveTimeout: 0, noDelay: true }, answer);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, 511, resolve);
  });
  const bound = server.address();
  if (typeof bound === 'object' && bound !== null) port = bound.port;
}
process.send?.({ port });
process.on('message', ({ size, waits }: Election) => waiting.set(size, waits));
process.once('disconnect', () => process.exit(0));
