import { textOf } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { Secret } from '../base/text/secret.ts';

export const FIELD_LINE = /^([=!]) ([a-z-]+) ?(.*)$/s;

/** A fact that may not be known, and then why. Unknown never means absent or failed. */
export type Known<T> =
  | { readonly known: true; readonly value: T }
  | { readonly known: false; readonly because: string };

/** First and last line of the script's output. Without both, the output is cut or doesn't come from the script. */
export const HOST_BEGIN = 'weave-console-host 1';

export const HOST_END = 'weave-console-host 1 end';

/** Longer files are too slow to compare. */
const FILE_LINES = 1_000;
/** As many as the script sends, with the dot. */
const FILE_BYTES = 65_537;

export const known = <T>(value: T): Known<T> => ({ known: true, value });
export const unknown = (because = 'the host did not say'): Known<never> => ({ known: false, because });

export const wholeNumber = (text: string | undefined): number | null =>
  text !== undefined && /^-?\d{1,15}$/.test(text) ? Number(text) : null;
export const yesNo = (text: string | undefined): boolean | null =>
  text === 'yes' ? true : text === 'no' ? false : null;
export const sha256 = (text: string | undefined): string | null =>
  text && /^[0-9a-f]{64}$/.test(text) ? text : null;

/** Splits `KEY REST`. */
export const pair = (line: string): readonly [key: string, rest: string] => {
  const at = line.indexOf(' ');
  return at < 0 ? [line, ''] : [line.slice(0, at), line.slice(at + 1)];
};

/** What the script printed: `= FIELD TEXT`, or `! FIELD REASON` if it is not known. */
export class Fields {
  readonly #values = new Map<string, string[]>();
  readonly #reasons = new Map<string, string>();

  constructor(lines: readonly string[]) {
    for (const line of lines) {
      const [, sign, name, text] = FIELD_LINE.exec(line) ?? [];
      if (name === undefined || text === undefined) continue;
      if (sign === '!') this.#reasons.set(name, clean(text, 300));
      else if (!this.#values.get(name)?.push(text)) this.#values.set(name, [text]);
    }
  }

  all(name: string): readonly string[] {
    return this.#values.get(name) ?? [];
  }

  first(name: string): string | undefined {
    return this.#values.get(name)?.[0];
  }

  why(name: string): string | undefined {
    return this.#reasons.get(name) || undefined;
  }

  text(name: string): Known<string> {
    const value = this.first(name);
    return value ? known(clean(value, 300)) : unknown(this.why(name));
  }

  /** A file, printed with a dot behind its last byte. Null if it can't be written back as it is. */
  content(name: string): Secret | null {
    const hex = this.all(`${name}-hex`)
      .join('')
      .match(/[0-9a-f]{2}/g);
    const plain = this.all(name).join('\n');
    const text = hex
      ? textOf(Uint8Array.from(hex.slice(0, FILE_BYTES), (byte) => Number.parseInt(byte, 16)))
      : plain;
    const isWhole =
      text.endsWith('.') &&
      text.split('\n').length <= FILE_LINES &&
      !text.includes('\0') &&
      !plain.includes('\ufffd');
    return isWhole ? new Secret(text.slice(0, -1)) : null;
  }
}
