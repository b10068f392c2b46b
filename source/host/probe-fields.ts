import { decodeLossless } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { Secret } from '../base/text/secret.ts';
import { type Known, knownFact, UNREPORTED, type Unknown, unknownFact } from './facts/known.ts';
import { describeReason, type ProbeReason } from './reasons.ts';

// The probe is a shell script that runs on each host and prints its facts, one field per line.

/** Matches a line of the probe's output: `= FIELD TEXT`, or `! FIELD REASON` for a fact that is not known. */
export const FIELD_LINE = /^([=!]) ([a-z-]+) ?(.*)$/s;

/** The first line of the probe's output. Without it, the output doesn't come from the probe. */
export const HOST_BEGIN = 'weave-console-host 1';

/** The last line of the probe's output. Without it, the output is cut off. */
export const HOST_END = 'weave-console-host 1 end';

/** The most lines of a file that are accepted. Longer files are too slow to compare. */
const MAX_FILE_LINES = 1_000;
/** The most bytes of a file that the probe sends, including the dot that marks its end. */
const MAX_FILE_BYTES = 65_537;

/** Parses a decimal integer; null for anything else. */
export const parseInteger = (text: string | undefined): number | null =>
  text !== undefined && /^-?\d{1,15}$/.test(text) ? Number(text) : null;
/** Parses `yes` or `no`; null for anything else. */
export const parseYesNo = (text: string | undefined): boolean | null => {
  if (text === 'yes') return true;
  if (text === 'no') return false;
  return null;
};
/** Returns the text if it is a SHA-256 digest in hex; null otherwise. */
export const parseSha256 = (text: string | undefined): string | null =>
  text && /^[0-9a-f]{64}$/.test(text) ? text : null;

/** Splits a line at its first space. Without a space, the rest is empty. */
export const splitFirstWord = (line: string): readonly [key: string, rest: string] => {
  const at = line.indexOf(' ');
  return at < 0 ? [line, ''] : [line.slice(0, at), line.slice(at + 1)];
};

/** The output of the host probe, indexed by field name. A field may occur on several lines. */
export class ProbeFields {
  readonly #values = new Map<string, string[]>();
  readonly #reasons = new Map<string, string>();

  constructor(lines: readonly string[]) {
    for (const line of lines) {
      const [, sign, name, text] = FIELD_LINE.exec(line) ?? [];
      if (name === undefined || text === undefined) continue;
      if (sign === '!') {
        this.#reasons.set(name, clean(text, 300));
        continue;
      }
      const texts = this.#values.get(name);
      if (texts) texts.push(text);
      else this.#values.set(name, [text]);
    }
  }

  /** Returns the raw texts of all lines of a field. */
  all(name: string): readonly string[] {
    return this.#values.get(name) ?? [];
  }

  /** Returns the raw text of the first line of a field. */
  first(name: string): string | undefined {
    return this.#values.get(name)?.[0];
  }

  /** Returns the reason that the script gave for not knowing a field, as `WORD DATA`. */
  why(name: string): string | undefined {
    return this.#reasons.get(name) || undefined;
  }

  hasTimedOut(program: string): boolean {
    return this.all('timed-out').includes(program);
  }

  /** Returns why a field of the probe is not known. */
  unknown(name: string): Unknown {
    const given = this.why(name);
    if (given === undefined) return UNREPORTED;
    // A Docker that could not be asked about weave's container has not been asked anything else.
    if (/^(?:unlisted|failed docker)\b/.test(given) && this.why('container')?.startsWith('docker-'))
      return this.unknown('container');
    const because = describeReason('probe', given);
    return because
      ? { known: false, because, reason: splitFirstWord(given)[0] as ProbeReason }
      : unknownFact(given);
  }

  /** Returns the first text of a field, made safe to print, or why it is not known. */
  text(name: string): Known<string> {
    const value = this.first(name);
    return value ? knownFact(clean(value, 300)) : this.unknown(name);
  }

  /**
   * Returns the content of a file; null if it can't be written back exactly.
   * The probe prints it as text or in hex, with a dot after its last byte to show that nothing was cut off.
   */
  content(name: string): Secret | null {
    const hex = this.all(`${name}-hex`)
      .join('')
      .match(/[0-9a-f]{2}/g);
    const plain = this.all(name).join('\n');
    const text = hex
      ? decodeLossless(Uint8Array.from(hex.slice(0, MAX_FILE_BYTES), (byte) => Number.parseInt(byte, 16)))
      : plain;
    // U+FFFD takes the place of bytes that are not valid UTF-8.
    const hasLostBytes = plain.includes('\ufffd');
    const isWhole =
      text.endsWith('.') &&
      text.split('\n').length <= MAX_FILE_LINES &&
      !text.includes('\0') &&
      !hasLostBytes;
    return isWhole ? new Secret(text.slice(0, -1)) : null;
  }
}
