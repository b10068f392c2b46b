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

export const URL_ACCOUNT = /:\/\/[^\s/@]+@/g;
const NAMED =
  /((?:passw(?:or)?d|passphrase|secret|credential)[\w-]*["']?\s*[=:]\s*|--?(?:[\w-]*passw(?:or)?d|passphrase|[\w-]*secret|token)(?:\s+|=)).*$/i;

/**
 * Removes what looks like a secret from a line of remote output: text after words like `password=`, and credentials in a
 * URL. Our commands print no secrets, but a modified weave script may.
 */
export const withoutSecrets = (line: string): string =>
  line.replace(URL_ACCOUNT, '://(removed)@').replace(NAMED, '$1(removed)');
