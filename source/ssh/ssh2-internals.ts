// The only file that depends on private parts of ssh2. Each patch says what it gains, and has a test that fails if
// an update of ssh2 bypasses it, in test/quick/ssh/ssh2-internals.test.ts or test/system/ssh/as-ssh.test.ts.
import type { Client, ExecOptions, ParsedKey } from 'ssh2';

/** The private members of ssh2's client that the patches use. */
type Internals = {
  readonly _chanMgr: {
    readonly _count: number;
    readonly _channels: Record<number, { close?(): void } | undefined>;
  };
  readonly _protocol: {
    readonly _handlers: {
      CHANNEL_FAILURE: (protocol: unknown, channel: number) => void;
      EXT_INFO: (protocol: unknown, extensions: readonly { name: string; algs: readonly string[] }[]) => void;
      USERAUTH_PK_OK: (protocol: unknown) => void;
    };
    authPK: (user: string, key: ParsedKey, algorithm?: string, sign?: unknown) => void;
    start: () => void;
    disconnect: () => void;
    _parse: (piece: Buffer, from: number, to: number) => number;
    _cipher: { free(): void; allocPacket(length: number): Buffer; encrypt(packet: Buffer): void };
    _onPayload(payload: Buffer): void;
    _onHeader(header: { readonly versions: { readonly software: string } }): void;
  };
};

const internalsOf = (client: Client): Internals => client as unknown as Internals;

/**
 * Returns a function that tells, inside the callback of a failed request, whether the server refused the request.
 * Gain: ssh2 has one error for a refused command, which did not run, and for a channel that closed without an
 * answer, whose command may have run. It also leaves the refused channel open, where it would count for MaxSessions.
 */
export const watchRefusals = (client: Client): (() => boolean) => {
  const { _protocol, _chanMgr } = internalsOf(client);
  const handle = _protocol._handlers.CHANNEL_FAILURE;
  let isRefusal = false;
  _protocol._handlers.CHANNEL_FAILURE = (protocol, id) => {
    isRefusal = true;
    try {
      handle(protocol, id);
    } finally {
      isRefusal = false;
    }
    _chanMgr._channels[id]?.close?.();
  };
  return () => isRefusal;
};

/**
 * Returns options for `client.exec` that call `onSend`, maybe repeatedly, right before the command is sent. ssh2 reads
 * `env` at that moment.
 * Gain: if a connection breaks earlier, the command is known not to have run.
 */
export const execOptionsWithSendHook = (onSend: () => void): ExecOptions => ({
  get env() {
    onSend();
    return {};
  },
});

/**
 * Makes a client sign with a private key at once. ssh2 first asks whether the server would take the key, which RFC 4252
 * leaves to the client. An agent's key, whose use may need a person, is still asked about. Call it right after `connect`.
 * Gain: each login saves a round trip, and so does each jump host on its way.
 */
export const signWithoutAsking = (client: Client): void => {
  const { _protocol } = internalsOf(client);
  const send = _protocol.authPK.bind(_protocol);
  _protocol.authPK = (user, key, algorithm, sign) =>
    sign === undefined && key.isPrivateKey()
      ? _protocol._handlers.USERAUTH_PK_OK(_protocol)
      : send(user, key, algorithm, sign);
};

/**
 * Makes a client sign RSA with SHA-512 if the server announces it, as `ssh` does. Call it right after `connect`.
 * Gain: the sshd of OpenSSH 9.2 also announces SHA-256 where its config forbids that, and ssh2 would try no other.
 */
export const preferRsaSha512 = (client: Client): void => {
  const { _handlers } = internalsOf(client)._protocol;
  const handle = _handlers.EXT_INFO;
  const narrow = (algs: readonly string[]) =>
    algs.includes('rsa-sha2-512') ? algs.filter((name) => name !== 'rsa-sha2-256') : algs;
  _handlers.EXT_INFO = (protocol, extensions) =>
    handle(
      protocol,
      extensions.map(({ name, algs }) => ({ name, algs: narrow(algs) })),
    );
};

/** Carries the SSH messages of a client in place of ssh2's own transport layer. */
type PlainTransport = {
  /** Called in place of the handshake. */
  readonly start: () => void;
  /** Takes the bytes that arrive on the client's socket. */
  readonly receive: (bytes: Buffer) => void;
  /** Takes each message that the client sends, unencrypted. */
  readonly send: (message: Buffer) => void;
};

/**
 * Makes an ssh2 client skip handshake, login and encryption, and exchange plain SSH messages through the given
 * functions. Call it right after `client.connect`.
 * Gain: ssh2 can run commands and channels through a connection that the system's `ssh` holds. So every login that
 * `ssh` can do works, and the rest of the program knows only one kind of connection.
 */
export const replaceTransport = (client: Client, { start, receive, send }: PlainTransport) => {
  const { _protocol, _chanMgr } = internalsOf(client);
  _protocol.start = () => {
    _protocol._onHeader({ versions: { software: 'OpenSSH' } });
    start();
  };
  // A disconnect message would end the connection for all who share it.
  _protocol.disconnect = () => {
    for (const channel of Object.values(_chanMgr._channels)) channel?.close?.();
  };
  _protocol._parse = (piece, from, to) => {
    receive(piece.subarray(from, to));
    return to;
  };
  // ssh2 writes each message behind room for the length of the packet and of its padding.
  const headerLength = 5;
  _protocol._cipher = {
    free: () => {},
    allocPacket: (length) => Buffer.alloc(headerLength + length),
    encrypt: (packet) => send(packet.subarray(headerLength)),
  };
  return {
    /** Hands a message from the server to the client. */
    deliver: (message: Buffer): void => _protocol._onPayload(message),
    hasOpenChannels: (): boolean => _chanMgr._count > 0,
  };
};
