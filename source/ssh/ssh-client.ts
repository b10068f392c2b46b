import type { Duplex } from 'node:stream';
import type { Client } from 'ssh2';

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

type Handler = (protocol: unknown, channel: number) => void;
type RequestHandler = (protocol: unknown, name: string, ...more: unknown[]) => void;

/** The parts of ssh2's client that its types leave out. */
type Inside = {
  readonly _protocol: { readonly _handlers: { CHANNEL_FAILURE: Handler; GLOBAL_REQUEST: RequestHandler } };
  readonly _chanMgr: { get(id: number): { close?(): void } | undefined };
};

/**
 * ssh2 has the same error for a server that refused a request and for a channel that closed without an answer. It also leaves
 * the refused channel open, which would count for MaxSessions.
 */
const watchRefusals = (client: Client): (() => boolean) => {
  const { _protocol, _chanMgr } = client as unknown as Inside;
  const handle = _protocol._handlers.CHANNEL_FAILURE;
  let isRefusal = false;
  _protocol._handlers.CHANNEL_FAILURE = (protocol, id) => {
    isRefusal = true;
    try {
      handle(protocol, id);
    } finally {
      isRefusal = false;
    }
    _chanMgr.get(id)?.close?.();
  };
  return () => isRefusal;
};

/** After the login, ssh2 has the server sign with each of its host keys. Nobody uses that, and our first request waits behind it. */
const ignoreOtherHostKeys = (client: Client): void => {
  const { _handlers } = (client as unknown as Inside)._protocol;
  const handle = _handlers.GLOBAL_REQUEST;
  _handlers.GLOBAL_REQUEST = (protocol, name, ...more) =>
    handle(protocol, name === 'hostkeys-00@openssh.com' ? 'unknown' : name, ...more);
};

/** To be called after the login. */
export const sshClientOf = (client: Client, stream: Duplex, bySystemSsh?: string): SshClient => {
  ignoreOtherHostKeys(client);
  let bytes = 0;
  stream.on('data', (piece: Buffer) => {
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
