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

/** The parts of ssh2's client that its types leave out. */
type Inside = {
  readonly _protocol: {
    readonly _handlers: { CHANNEL_FAILURE: Handler };
    /** Set while keys are exchanged. */
    readonly _kexinit?: Buffer;
    readonly _authsQueue: string[];
    readonly _cipher: { encrypt(packet: Buffer): void };
    readonly _packetRW: {
      readonly read: { read(payload: Buffer): Buffer };
      readonly write: {
        readonly allocStart: number;
        alloc(length: number): Buffer;
        finalize(packet: Buffer): Buffer;
      };
    };
  };
  readonly _chanMgr: { get(id: number): { close?(): void } | undefined };
};

export const insideOf = (client: Client): Inside => client as unknown as Inside;

/** For messages that ssh2 has no method for. Not while keys are exchanged. */
export const sendMessage = (client: Client, message: Buffer): void => {
  const { _cipher, _packetRW } = insideOf(client)._protocol;
  const packet = _packetRW.write.alloc(message.length);
  packet.set(message, _packetRW.write.allocStart);
  _cipher.encrypt(_packetRW.write.finalize(packet));
};

/**
 * ssh2 has the same error for a server that refused a request and for a channel that closed without an answer. It also leaves
 * the refused channel open, which would count for MaxSessions.
 */
const watchRefusals = (client: Client): (() => boolean) => {
  const { _protocol, _chanMgr } = insideOf(client);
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

/** SSH_MSG_IGNORE with an empty text (RFC 4253, 11.2). */
const IGNORE = Buffer.of(2, 0, 0, 0, 0);
const [DEBUG, GLOBAL_REQUEST] = [4, 80];

/** The zero after the name says that no reply is wanted. */
const isNote = (message: Buffer): boolean =>
  message[0] === DEBUG || (message[0] === GLOBAL_REQUEST && message.includes('hostkeys-00@openssh.com\0'));

/**
 * After the login sshd sends notes and its other host keys, and our first request waits behind them. ssh2 would have it sign
 * with each key. With no reply at all, sshd holds back its next packet until the delayed ACK of TCP, 40 ms later.
 */
const acknowledgeNotes = (client: Client, bytesRead: () => number): void => {
  const { _protocol } = insideOf(client);
  const reader = _protocol._packetRW.read;
  const read = reader.read.bind(reader);
  let acknowledged = -1;
  reader.read = (payload) => {
    const message = read(payload);
    if (!isNote(message) || _protocol._kexinit !== undefined) return message;
    if (acknowledged < bytesRead()) sendMessage(client, IGNORE);
    acknowledged = bytesRead();
    return IGNORE;
  };
};

/** To be called after the login. */
export const sshClientOf = (client: Client, stream: Duplex, bySystemSsh?: string): SshClient => {
  let bytes = 0;
  const bytesRead = () => bytes;
  acknowledgeNotes(client, bytesRead);
  stream.prependListener('data', (piece: Buffer) => {
    bytes += piece.length;
  });
  const hangUp = () => void stream.destroy();
  return Object.assign(client, {
    bytesRead,
    wasRefused: watchRefusals(client),
    hangUp,
    bySystemSsh,
  });
};
