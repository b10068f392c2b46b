import type { Duplex } from 'node:stream';
import type { Client } from 'ssh2';
import { watchRefusals } from './ssh2-internals.ts';

/**
 * An ssh2 client that has logged in. It can also count received bytes, detect a refused request, and hang up at once.
 */
export type SshClient = Client & {
  /** Returns how many bytes have arrived since the login. */
  readonly bytesRead: () => number;
  /** Tells, inside the callback of a failed request, whether the server refused it. Then nothing was run. */
  readonly wasRefused: () => boolean;
  /** Drops the connection at once. ssh2's own `destroy` waits for the server after `end`. */
  readonly hangUp: () => void;
  /** Why the system's `ssh` holds this connection; undefined if it doesn't. */
  readonly bySystemSsh?: string;
};

/** Adds the members of SshClient to an ssh2 client that has just logged in over `stream`. */
export const extendClient = (client: Client, stream: Duplex, bySystemSsh?: string): SshClient => {
  let bytes = 0;
  stream.prependListener('data', (piece: Buffer) => {
    bytes += piece.length;
  });
  const hangUp = () => void stream.destroy();
  return Object.assign(client, {
    bytesRead: () => bytes,
    wasRefused: watchRefusals(client),
    hangUp,
    bySystemSsh,
  });
};
