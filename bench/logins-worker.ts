// The limit for the first grid: ssh2 logs in to the jump host once, then to all peers at once, and does nothing else.
// The start of the process doesn't count. Arguments: user, key file, port of the jump host, port of the peers, peers.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { promisify } from 'node:util';
import ssh2 from 'ssh2';
import { hostsOf } from './site/conditions.ts';

const [username = '', identity = '', jumpPort, peerPort, size] = process.argv.slice(2);
const key = ssh2.utils.parseKey(readFileSync(identity));
if (key instanceof Error) throw key;

const logIn = async (sock: Duplex): Promise<ssh2.Client> => {
  const client = new ssh2.Client();
  client.connect({
    sock,
    username,
    readyTimeout: 0,
    authHandler: (_allowed, _partial, next) => next({ type: 'publickey', username, key }),
  });
  await once(client, 'ready');
  return client;
};

const began = performance.now();
const jump = await logIn(connect({ host: '127.0.0.1', port: Number(jumpPort), noDelay: true }));
const forward = promisify(jump.forwardOut.bind(jump));
await Promise.all(
  hostsOf(Number(size)).map(async ({ address }) =>
    logIn(await forward('127.0.0.1', 0, address, Number(peerPort))),
  ),
);
process.send?.(performance.now() - began);
process.once('disconnect', () => process.exit(0));
