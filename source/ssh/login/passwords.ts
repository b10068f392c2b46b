import type { Secret } from '../../base/text/secret.ts';
import type { Ask, Question, Reply } from './questions.ts';

/** How often a password is asked for, as by NumberOfPasswordPrompts of ssh. */
export const maxPasswordPrompts = 3;
/** The note above a login or sudo question that is asked again because the last answer was refused. */
export const notAccepted = 'That was not accepted.';

/** What to ask if no password is known. */
type PasswordQuestion = Pick<Extract<Question, { kind: 'text' }>, 'where' | 'text' | 'about'>;

/** Passwords that a person typed, by `user@host:port`. They stay in memory until the program ends. */
export interface Passwords {
  /** Returns the password to try on a host; null if there is none, or the host refused it. */
  of(where: string): Secret | null;
  /** Returns the password to try, and asks the user if none is known; null if there is no answer. */
  askFor(question: PasswordQuestion, ask: Ask | undefined): Promise<Secret | null>;
  /** Records that only the peers have named this host. A password that was meant for all others is not for it. */
  found(where: string): void;
  /** Records that a host refused this password. */
  refused(where: string, secret: Secret): void;
  /** Records that a host accepted its password. Only now other hosts get it, if the user allowed that. */
  accepted(where: string): void;
  /** The user's answers to the prompts of the system's `ssh` about passphrases and host keys, keyed by prompt. */
  readonly forSsh: Map<string, Secret>;
}

/** Creates an empty store of passwords. */
export const createPasswords = (): Passwords => {
  const repliesByHost = new Map<string, Reply>();
  const refusedByHost = new Map<string, Secret>();
  let shared: Secret | null = null;
  const foundSinceSharing = new Set<string>();
  const of = (where: string): Secret | null => {
    const secret = repliesByHost.get(where)?.secret ?? (foundSinceSharing.has(where) ? null : shared);
    if (secret === null) return null;
    const wasRefused = refusedByHost.get(where)?.same(secret);
    return wasRefused ? null : secret;
  };
  return {
    of,
    forSsh: new Map(),
    askFor: async (question, ask) => {
      const remembered = of(question.where);
      if (remembered !== null) return remembered;
      const reply = await ask?.({ kind: 'text', hidden: true, sharable: true, ...question });
      if (!reply) return null;
      repliesByHost.set(question.where, reply);
      return reply.secret;
    },
    found: (where) => void foundSinceSharing.add(where),
    refused: (where, secret) => {
      refusedByHost.set(where, secret);
      repliesByHost.delete(where);
    },
    accepted: (where) => {
      const reply = repliesByHost.get(where);
      if (!reply?.forAll) return;
      shared = reply.secret;
      // The answer covers the hosts that were known when it was given, and no later login widens that.
      repliesByHost.set(where, { ...reply, forAll: false });
      foundSinceSharing.clear();
    },
  };
};
