import Output from '../../node_modules/ink/build/output.js';
import { narrowWidth } from './narrow-width.ts';

/**
 * For each frame Ink takes every line apart into styled cells, so that texts can overlap. The screens are whole lines, each
 * of which ends its own styles: these are passed on as they are. Any other frame is left to Ink.
 */
export default class LineOutput extends Output {
  #lines: string[] | null = Array.from({ length: this.height }, () => '');

  override write(...args: Parameters<Output['write']>): void {
    super.write(...args);
    const [x, y, text, { transformers }] = args;
    if (x === 0 && this.#lines?.[y] === '' && narrowWidth(text) !== null)
      this.#lines[y] = transformers.reduce((line, transform) => transform(line, 0), text);
    else this.#lines = null;
  }

  override clip(...args: Parameters<Output['clip']>): void {
    super.clip(...args);
    this.#lines = null;
  }

  override get(): ReturnType<Output['get']> {
    if (this.#lines === null) return super.get();
    return { output: this.#lines.map((line) => line.trimEnd()).join('\n'), height: this.height };
  }
}
