import { connect } from 'node:net';
import ssh2 from 'ssh2';
import type { LoginResult } from '../connection-types.ts';
import { sshClientOf } from '../ssh-client.ts';

/** Messages of the control socket of `ssh` (PROTOCOL.mux of OpenSSH). */
const hello = 1;
const version = 4;
const startProxy = 0x1000000f;
const proxyStarted = 0x8000000f;

/** Messages of SSH (RFC 4254). */
const globalRequest = 80;
const requestFailure = 82;
const channelOpen = 90;
const channelOpenFailure = 92;

/** A channel of an unknown kind, which every server refuses. */
const probeId = 0x7fffffff;
const probeKind = 'probe@weave-console';

/** `ssh` remembers each refused channel, and fails at the 16,384th. */
const maxRefused = 10_000;

/** The parts of ssh2's client that its types leave out. */
type Inside = {
  readonly _chanMgr: { readonly _count: number; readonly _channels: Record<number, { close?(): void }> };
  readonly _protocol: {
    start: () => void;
    disconnect: () => void;
    _parse: (piece: Buffer, from: number, to: number) => number;
    _cipher: { free(): void; allocPacket(length: number): Buffer; encrypt(packet: Buffer): void };
    _onPayload(payload: Buffer): void;
    _onHeader(header: { readonly versions: { readonly software: string } }): void;
  };
};

const numbers = (...values: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [index, value] of values.entries()) bytes.writeUInt32BE(value, 4 * index);
  return bytes;
};
const message = (...values: readonly number[]): Buffer => numbers(4 * values.length, ...values);

const probe = Buffer.concat([
  Buffer.from([0, channelOpen]),
  numbers(probeKind.length),
  Buffer.from(probeKind),
  numbers(probeId, 0, 0),
]);

/**
 * A client of ssh2 on a connection that `ssh` holds open. `ssh` passes on plain SSH packets, from after the login on. So
 * commands and channels work as on a connection of ssh2's own.
 */
export const joinConnection = (path: string, why: string): Promise<LoginResult> =>
  new Promise((resolve, reject) => {
    const socket = connect(path).setTimeout(5_000, () => socket.destroy());
    const client = new ssh2.Client();
    client.on('error', reject);
    client.once('close', () => reject(new Error('ssh closed its control socket')));
    client.connect({ sock: socket, username: '-', readyTimeout: 0 });
    const inside = client as unknown as Inside;
    const protocol = inside._protocol;
    let refused = 0;

    const receive = (packet: Buffer): void => {
      if (packet[0] === 0 && packet[1] !== 0) {
        const isRefusal = packet[1] === channelOpenFailure;
        const isProbe = isRefusal && packet.readUInt32BE(2) === probeId;
        if (isRefusal) refused += 1;
        protocol._onPayload(isProbe ? Buffer.from([requestFailure]) : packet.subarray(1));
        // A caller that asks again at once has opened its channel by then.
        if (refused > maxRefused) setImmediate(() => inside._chanMgr._count === 0 && socket.destroy());
      } else if (packet.readUInt32BE(0) === proxyStarted) {
        resolve({ kind: 'open', client: sshClientOf(client, socket.setTimeout(0), why) });
      } else if (packet.readUInt32BE(0) !== hello) socket.destroy(new Error('ssh refused to share'));
    };

    // Replaces the handshake.
    protocol.start = () => {
      protocol._onHeader({ versions: { software: 'OpenSSH' } });
      socket.write(Buffer.concat([message(hello, version), message(startProxy, 0)]));
    };
    // A goodbye would end the connection for all who share it.
    protocol.disconnect = () => {
      for (const channel of Object.values(inside._chanMgr._channels)) channel?.close?.();
    };
    let rest = Buffer.alloc(0);
    protocol._parse = (piece, from, to) => {
      rest = Buffer.concat([rest, piece.subarray(from, to)]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readUInt32BE(0)) {
        const packet = rest.subarray(4, 4 + rest.readUInt32BE(0));
        rest = rest.subarray(4 + packet.length);
        receive(packet);
      }
      return to;
    };
    const send = (packet: Buffer) => void (socket.writable && socket.write(packet));
    protocol._cipher = {
      free: () => {},
      allocPacket: (length) => Buffer.concat([numbers(1 + length), Buffer.alloc(1 + length)]),
      // `ssh` hangs up on global requests. Here they only ask for a sign of life, and the probe does that, too.
      encrypt: (packet) =>
        send(packet[5] === globalRequest ? Buffer.concat([numbers(probe.length), probe]) : packet),
    };
  });
