import { clean } from '../base/text/clean.ts';
import { Secret } from '../base/text/secret.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import { explainAccountError } from '../remote/shell-errors.ts';
import { maxPasswordPrompts, notAccepted, type Passwords } from './login/passwords.ts';
import type { Ask, Questions } from './login/questions.ts';
import { createProblem } from './ssh-problems.ts';
import type { PasswordCheck } from './sudo-check.ts';
import type { SudoRights } from './sudo-rights.ts';

// Finds out whether sudo on a host wants a password, and gets one from the user if so. In the messages, `r` is the
// console's key for a retry.

/** A password that sudo accepted, `free` if it wants none, or why commands can't become root. */
type SudoAccess = Secret | 'free' | ConnectionProblem;

/** Finds out how commands become root on one host. */
interface Sudo {
  /** Returns how to become root. Never waits for the user: while the question is open, it returns that as a problem. */
  access(): Promise<SudoAccess>;
  /** Whether sudo has accepted a password. */
  hasPassword(): boolean;
  /** Forgets a password that sudo no longer accepts. */
  refused(secret: Secret): void;
  /** Forgets a failure, such as a cancelled question, so that `access` tries again. */
  retry(): void;
}

type Parts = {
  /** `user@host:port` */
  readonly where: string;
  readonly check: PasswordCheck;
  /** Returns what sudo does without a password. */
  readonly rights: () => Promise<SudoRights>;
  readonly passwords: Passwords;
  readonly questions?: Questions;
};

const sudoProblem = (where: string, text: string): ConnectionProblem =>
  createProblem('no-shell', `sudo on ${where} ${text} Nothing was run.`);

const accountProblem = (where: string, stderr: string): ConnectionProblem => ({
  ...sudoProblem(where, `can't be used: ${explainAccountError(stderr)}.`),
  sudoSaid: clean(stderr.trim(), 300),
});

/** Asks for a password until sudo accepts one, at most `maxPasswordPrompts` times. */
const askForPassword = async (
  { where, check, passwords }: Parts,
  ask: Ask,
): Promise<Secret | ConnectionProblem> => {
  for (let round = 1; round <= maxPasswordPrompts; round++) {
    const about = round === 1 ? '' : notAccepted;
    const secret = await passwords.askFor({ where, text: 'Password for sudo', about }, ask);
    if (secret === null)
      return sudoProblem(where, 'wants a password, and the question was cancelled. r tries again.');
    const answer = await check.attempt(secret);
    if (answer.kind === 'accepted') {
      passwords.accepted(where);
      return secret;
    }
    if (answer.kind !== 'refused') return sudoProblem(where, 'could not be tried. r tries again.');
    if (explainAccountError(answer.said)) return accountProblem(where, answer.said);
    passwords.refused(where, secret);
  }
  return sudoProblem(where, 'did not take the password. r asks again.');
};

/**
 * Creates the object that finds out and remembers how commands become root on one host. If sudo needs a password, it
 * asks the user, provided that `questions` is given.
 */
export const createSudo = (parts: Parts): Sudo => {
  const { where, rights, passwords, questions } = parts;
  const awaitingPassword: ConnectionProblem = {
    ...sudoProblem(where, 'wants a password and waits for your answer.'),
    waitsForSudo: true,
  };
  /** What has come of sudo's refusal; null if nobody was asked yet, or must be asked again. */
  let answer: Secret | ConnectionProblem | null = null;

  const askPerson = (): ConnectionProblem => {
    if (questions === undefined)
      return sudoProblem(where, 'wants a password, which only the console asks for.');
    void questions
      .turn((ask) => askForPassword(parts, ask).finally(parts.check.end))
      .then((given) => {
        answer = given;
      });
    return awaitingPassword;
  };

  const retry = () => {
    if (answer !== awaitingPassword && !(answer instanceof Secret)) answer = null;
  };

  return {
    access: async () => {
      if (answer instanceof Secret) return answer;
      const known = await rights();
      if (known.kind === 'free') {
        retry();
        return 'free';
      }
      if ('why' in known.outcome) return known.outcome.why;
      const { stderr } = known.outcome;
      answer ??= explainAccountError(stderr) ? accountProblem(where, stderr) : askPerson();
      return answer;
    },
    hasPassword: () => answer instanceof Secret,
    refused: (secret) => {
      if (answer !== secret) return;
      passwords.refused(where, secret);
      answer = null;
    },
    retry,
  };
};
