import { Duplex } from 'node:stream';
import type { Client, ClientChannel } from 'ssh2';
import type { HostPort } from '../host/inventory.ts';

/** The error of opening a channel. If `reason` is a number, the server refused with that code (RFC 4254, 5.1). */
export type ChannelError = Error & { readonly reason?: number | string };

/**
 * The reason code SSH_OPEN_ADMINISTRATIVELY_PROHIBITED. With any other code the server tried to connect, and failed.
 */
export const administrativelyProhibited = 1;

/** Wraps an SSH channel as the socket that ssh2 and Node's `http` expect. `destroy` doesn't wait for the server. */
class ChannelSocket extends Duplex {
  readonly #channel: ClientChannel;

  constructor(channel: ClientChannel) {
    super({ allowHalfOpen: false });
    this.#channel = channel;
    channel.on('data', (bytes: Buffer) => {
      if (!this.push(bytes)) channel.pause();
    });
    channel.once('end', () => this.push(null));
    channel.once('close', () => this.destroy());
    channel.on('error', () => this.destroy());
  }

  override _read(): void {
    this.#channel.resume();
  }

  override _write(bytes: Buffer, _: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#channel.write(bytes, done);
  }

  override _writev(
    pieces: readonly { readonly chunk: Buffer }[],
    done: (error?: Error | null) => void,
  ): void {
    this.#channel.write(Buffer.concat(pieces.map(({ chunk }) => chunk)), done);
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#channel.end();
    done();
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    try {
      this.#channel.close();
    } catch {
      // The SSH connection has ended, and the channel with it.
    }
    done(error);
  }

  // `http` calls these on every socket.
  setKeepAlive(): void {}
  setNoDelay(): void {}
  setTimeout(): void {}
  ref(): void {}
  unref(): void {}
}

/** Has the SSH server open a TCP connection to this host and port. Rejects with a ChannelError. */
export const openChannel = (client: Client, { host, port }: HostPort): Promise<ChannelSocket> =>
  new Promise((resolve, reject) => {
    client.forwardOut('127.0.0.1', 0, host, port, (error, channel) =>
      error ? reject(error) : resolve(new ChannelSocket(channel)),
    );
  });
