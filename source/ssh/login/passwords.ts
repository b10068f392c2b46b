import type { Secret } from '../../base/text/secret.ts';
import type { Ask, Question, Reply } from './questions.ts';

/** As NumberOfPasswordPrompts of ssh. */
export const maxRounds = 3;
export const notAccepted = 'That was not accepted.';

/** What to ask if no password is known. */
type PasswordQuestion = Pick<Extract<Question, { kind: 'text' }>, 'where' | 'text' | 'about'>;

/** Passwords that a person typed, by `user@host:port`. They stay in memory until the program ends. */
export interface Passwords {
  /** The password to try; null if there is none, or the host refused it. */
  of(where: string): Secret | null;
  /** The same, or what the person types now. Null: there is no answer. */
  askFor(question: PasswordQuestion, ask: Ask | undefined): Promise<Secret | null>;
  refused(where: string, secret: Secret): void;
  /** Only now other hosts get the password, if the person allowed that. */
  accepted(where: string): void;
  /** What `ssh` was told about passphrases and host keys, by its question. */
  readonly forSsh: Map<string, Secret>;
}

export const createPasswords = (): Passwords => {
  const own = new Map<string, Reply>();
  const wrong = new Map<string, Secret>();
  let shared: Secret | null = null;
  const of = (where: string): Secret | null => {
    const secret = own.get(where)?.secret ?? shared;
    return secret !== null && wrong.get(where)?.same(secret) ? null : secret;
  };
  return {
    of,
    forSsh: new Map(),
    askFor: async (question, ask) => {
      const known = of(question.where);
      if (known !== null) return known;
      const reply = await ask?.({ kind: 'text', hidden: true, sharable: true, ...question });
      if (!reply) return null;
      own.set(question.where, reply);
      return reply.secret;
    },
    refused: (where, secret) => {
      wrong.set(where, secret);
      own.delete(where);
    },
    accepted: (where) => {
      const reply = own.get(where);
      if (reply?.forAll) shared = reply.secret;
    },
  };
};
