import { PassThrough, Writable } from 'node:stream';
import type xterm from '@xterm/headless';

/** A terminal's output end: everything written goes to the emulator and is kept. */
export class FakeOutput extends Writable {
  readonly isTTY = true;
  written = '';
  columns: number;
  rows: number;
  readonly #terminal: InstanceType<typeof xterm.Terminal>;

  constructor(terminal: InstanceType<typeof xterm.Terminal>) {
    super({ decodeStrings: false });
    this.#terminal = terminal;
    this.columns = terminal.cols;
    this.rows = terminal.rows;
  }

  override _write(chunk: string | Buffer, _encoding: string, done: () => void): void {
    const text = chunk.toString();
    this.written += text;
    this.#terminal.write(text, done);
  }
}

/** A terminal's input end, with raw mode to be looked at. */
export class FakeInput extends PassThrough {
  readonly isTTY = true;
  raw = false;
  setRawMode(on: boolean): this {
    this.raw = on;
    return this;
  }
  ref(): this {
    return this;
  }
  unref(): this {
    return this;
  }
}

/** Returns the visible lines of a terminal, right-trimmed. */
export const linesOn = (terminal: InstanceType<typeof xterm.Terminal>): readonly string[] => {
  const buffer = terminal.buffer.active;
  return Array.from({ length: terminal.rows }, (_, row) =>
    (buffer.getLine(buffer.baseY + row)?.translateToString(true) ?? '').trimEnd(),
  );
};
