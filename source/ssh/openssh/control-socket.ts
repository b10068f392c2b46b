import { connect } from 'node:net';
import ssh2 from 'ssh2';
import type { LoginResult } from '../connection-types.ts';
import { extendClient } from '../ssh-client.ts';
import { replaceTransport } from '../ssh2-internals.ts';
import { encodeSshString } from '../wire.ts';

// An `ssh` that runs as a ControlMaster shares its connection through a Unix socket. This file lets an ssh2 client use
// that connection. Two kinds of packets arrive there: "mux" messages of `ssh` itself, which switch the socket to proxy
// mode, and after them the unencrypted SSH messages of the server.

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

/**
 * The id and type of the probe, a channel that every server refuses. ssh2's keepalives are global requests, on which
 * `ssh` hangs up. So the probe is sent in their place, and ssh2 gets its refusal as the reply to the keepalive.
 */
const probeId = 0x7fffffff;
const probeKind = 'probe@weave-console';

/**
 * After so many refused channels an idle connection is dropped: `ssh` remembers each one, and fails at the 16,384th.
 */
const maxRefused = 10_000;

/** Encodes each value in 4 bytes. */
const encodeUint32s = (...values: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [index, value] of values.entries()) bytes.writeUInt32BE(value, 4 * index);
  return bytes;
};
const muxMessage = (...values: readonly number[]): Buffer => encodeSshString(encodeUint32s(...values));

const probe = Buffer.concat([
  Buffer.of(channelOpen),
  encodeSshString(probeKind),
  encodeUint32s(probeId, 0, 0),
]);

/**
 * Opens an ssh2 client on the connection that an `ssh` ControlMaster shares at the socket `path`. `ssh` passes on plain
 * SSH packets, so commands and channels work as on ssh2's own connections. `why` tells the user why the system's `ssh`
 * is used. Rejects if no `ssh` shares a connection there.
 */
export const joinConnection = (path: string, why: string): Promise<LoginResult> =>
  new Promise((resolve, reject) => {
    const socket = connect(path).setTimeout(5_000, () => socket.destroy());
    const client = new ssh2.Client();
    client.on('error', reject);
    client.once('close', () => reject(new Error('ssh closed its control socket')));
    client.connect({ sock: socket, username: '-', readyTimeout: 0 });
    let refusedChannels = 0;

    const closeIfIdle = (): void => {
      if (!transport.hasOpenChannels()) socket.destroy();
    };
    const onSshMessage = (message: Buffer): void => {
      const isRefusal = message[0] === channelOpenFailure;
      const isProbe = isRefusal && message.readUInt32BE(1) === probeId;
      if (isRefusal) refusedChannels += 1;
      transport.deliver(isProbe ? Buffer.from([requestFailure]) : message);
      // Deferred, so that a caller who retries at once can open its channel first.
      if (refusedChannels > maxRefused) setImmediate(closeIfIdle);
    };
    const onMuxMessage = (type: number): void => {
      if (type === proxyStarted)
        resolve({ kind: 'open', client: extendClient(client, socket.setTimeout(0), why) });
      else if (type !== hello) socket.destroy(new Error('ssh refused to share'));
    };
    const onPacket = (packet: Buffer): void => {
      // An SSH packet begins with the length of its padding, which is 0 here, and with its type, which never is.
      const isSshPacket = packet[0] === 0 && packet[1] !== 0;
      if (isSshPacket) onSshMessage(packet.subarray(1));
      else onMuxMessage(packet.readUInt32BE(0));
    };

    let unread = Buffer.alloc(0);
    const transport = replaceTransport(client, {
      start: () => socket.write(Buffer.concat([muxMessage(hello, version), muxMessage(startProxy, 0)])),
      receive: (bytes) => {
        unread = Buffer.concat([unread, bytes]);
        while (unread.length >= 4 && unread.length >= 4 + unread.readUInt32BE(0)) {
          const packet = unread.subarray(4, 4 + unread.readUInt32BE(0));
          unread = unread.subarray(4 + packet.length);
          onPacket(packet);
        }
      },
      send: (message) => {
        const sent = message[0] === globalRequest ? probe : message;
        // The zero is the length of the padding.
        if (socket.writable) socket.write(encodeSshString(Buffer.concat([Buffer.of(0), sent])));
      },
    });
  });
