import { isHarmlessText } from './harmless-words.ts';

/** Text that must never reach the screen, a log, JSON output or a command line. It prints as `<hidden>`. */
export class Secret {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  /**
   * Returns the plain text. Call it only for one of two purposes:
   * - to hand the text to its receiver: the standard input of a remote command, an SSH login, or the decryption of a key;
   * - to parse, compare or edit it in memory, as checks and steps do with the files of a host.
   * Whatever is made of the text is secret, too: wrap it in a new `Secret`, or redact it before it is shown or stored.
   */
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

/** The placeholder that is shown in place of text that may be secret. */
export const REDACTED = '(removed)';

/**
 * Matches `user:password@` in a URL. Go and Docker take the last `@` as its end, and accept a proxy without a scheme.
 */
const ACCOUNT = /(:\/\/)\S*@|(^|[\s="'])[^\s="':/]+:(?!\/\/)\S*@/g;
/** Matches a label such as `password=` or `--token`, and the rest of the line. */
const LABELLED_SECRET =
  /((?:passw(?:or)?d|passphrase|secret|credential)[\w-]*["']?\s*[=:]\s*|--?(?:[\w-]*passw(?:or)?d|passphrase|[\w-]*secret|token)(?:\s+|=)).*$/i;

/**
 * Redacts the credentials in URLs, and the rest of the line after a label such as `password=`. A secret without a label
 * stays, so text from a host needs `redactUnknownWords`.
 */
export const redactLabelledSecrets = (line: string): string =>
  line.replace(ACCOUNT, `$1$2${REDACTED}@`).replace(LABELLED_SECRET, `$1${REDACTED}`);

/** Matches the nickname that weave prints after a peer name. It may be shown, since reports have it anyway. */
const NICKNAME = /(?<=(?:[0-9a-f]{2}:){5}[0-9a-f]{2})\([\w.-]+\)/g;

/**
 * Redacts every word of a line from a host that is not known to be harmless. Our commands print no secrets, but a
 * failed unit or a modified weave script may. `names` are further harmless words, such as the name of the host.
 */
export const redactUnknownWords = (line: string, names: readonly string[] = []): string =>
  redactLabelledSecrets(line)
    .replace(/\S+/g, (word) => {
      if (names.includes(word.replace(/[:,.]$/, ''))) return word;
      if (isHarmlessText(word.replace(NICKNAME, '').replace(`${REDACTED}@`, ''))) return word;
      // Of `NAME=VALUE`, a harmless name stays.
      const name = /^[\w-]+=/.exec(word)?.[0] ?? '';
      return (isHarmlessText(name) ? name : '') + REDACTED;
    })
    .replace(/\(removed\)(?: \(removed\))+/g, REDACTED);
