import { isOrdinary } from './ordinary-words.ts';

/**
 * Text that must never reach the screen, the log, JSON or a command line: it prints as `<hidden>`. Only the standard input
 * of a remote command may use `reveal`.
 */
export class Secret {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  reveal(): string {
    return this.#text;
  }

  same(other: Secret): boolean {
    return this.#text === other.#text;
  }

  toString(): string {
    return '<hidden>';
  }

  toJSON(): string {
    return '<hidden>';
  }

  [Symbol.for('nodejs.util.inspect.custom')](): string {
    return '<hidden>';
  }
}

/** Shown in place of text that may be secret. */
export const BLANK = '(removed)';

/** Go and Docker take the last `@` as the end of the account, and accept a proxy without a scheme. */
const ACCOUNT = /(:\/\/)\S*@|(^|[\s="'])[^\s="':/]+:(?!\/\/)\S*@/g;
const NAMED =
  /((?:passw(?:or)?d|passphrase|secret|credential)[\w-]*["']?\s*[=:]\s*|--?(?:[\w-]*passw(?:or)?d|passphrase|[\w-]*secret|token)(?:\s+|=)).*$/i;

/** Removes accounts of URLs, and the text after words like `password=`. Enough only for text that this program wrote. */
export const withoutNamedSecrets = (line: string): string =>
  line.replace(ACCOUNT, `$1$2${BLANK}@`).replace(NAMED, `$1${BLANK}`);

/** Weave prints the nickname of a peer after its name. Reports have it anyway. */
const NICKNAME = /(?<=(?:[0-9a-f]{2}:){5}[0-9a-f]{2})\([\w.-]+\)/g;

/**
 * A line that a host printed, with only the words that are known to be harmless. Our commands print no secrets, but a failed
 * unit or a modified weave script may. `names`: further harmless words, such as the name of the host.
 */
export const withoutSecrets = (line: string, names: readonly string[] = []): string =>
  withoutNamedSecrets(line)
    .replace(/\S+/g, (word) => {
      if (
        names.includes(word.replace(/[:,.]$/, '')) ||
        isOrdinary(word.replace(NICKNAME, '').replace(`${BLANK}@`, ''))
      )
        return word;
      const name = /^[\w-]+=/.exec(word)?.[0] ?? '';
      return (isOrdinary(name) ? name : '') + BLANK;
    })
    .replace(/\(removed\)(?: \(removed\))+/g, BLANK);
