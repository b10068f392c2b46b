import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Millis } from '../base/time.ts';

/** A queue that delivers its items in order, each after its delay. While it is frozen it delivers nothing. */
class DelayQueue {
  #items: { readonly due: number; readonly deliver: () => void }[] = [];
  #timer: NodeJS.Timeout | undefined;
  #frozen = false;

  add(delay: Millis, deliver: () => void): void {
    if (delay <= 0 && this.#items.length === 0 && !this.#frozen) deliver();
    else {
      this.#items.push({ due: performance.now() + delay, deliver });
      this.#schedule();
    }
  }

  freeze(frozen: boolean): void {
    this.#frozen = frozen;
    this.#schedule();
  }

  clear(): void {
    this.#items = [];
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    const [next] = this.#items;
    if (next === undefined || this.#frozen) return;
    this.#timer = setTimeout(
      () => {
        this.#items.shift();
        next.deliver();
        this.#schedule();
      },
      Math.max(0, next.due - performance.now()),
    );
  }
}

/** A TCP socket with network delay. `freeze` silently stops all traffic. */
export class DelayedSocket extends Duplex {
  readonly #socket: Socket;
  readonly #delay: () => Millis;
  readonly #in = new DelayQueue();
  readonly #out = new DelayQueue();

  constructor(socket: Socket, delay: () => Millis) {
    super({ allowHalfOpen: false });
    this.#socket = socket;
    this.#delay = delay;
    socket.setNoDelay(true);
    socket.on('data', (data) => {
      this.#in.add(delay(), () => {
        if (!this.push(data)) socket.pause();
      });
    });
    socket.on('end', () => this.#in.add(delay(), () => this.push(null)));
    socket.on('error', (error) => this.destroy(error));
    socket.on('close', () => this.#in.add(delay(), () => this.destroy()));
  }

  freeze(frozen: boolean): void {
    this.#in.freeze(frozen);
    this.#out.freeze(frozen);
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#out.add(this.#delay(), () => this.#socket.write(chunk));
    done();
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#out.add(this.#delay(), () => this.#socket.end());
    done();
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#in.clear();
    this.#out.clear();
    this.#socket.destroy();
    done(error);
  }
}
