import type { Duplex } from 'node:stream';
import type { Client } from 'ssh2';
import { watchRefusals } from './ssh2-internals.ts';

/** A client of ssh2 that has logged in, and what ssh2 doesn't tell. */
export type SshClient = Client & {
  readonly bytesRead: () => number;
  /** In a callback with an error: whether the server refused the request. Then nothing was run. */
  readonly wasRefused: () => boolean;
  /** Drops the connection at once. ssh2's own `destroy` waits for the server after `end`. */
  readonly hangUp: () => void;
  /** Why the system's `ssh` holds this connection; undefined if it doesn't. */
  readonly bySystemSsh?: string;
};

/** To be called after the login. */
export const sshClientOf = (client: Client, stream: Duplex, bySystemSsh?: string): SshClient => {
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
