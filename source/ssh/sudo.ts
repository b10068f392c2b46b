import { clean } from '../base/text/clean.ts';
import { Secret } from '../base/text/secret.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import { type Outcome, succeeded } from '../remote/command.ts';
import { explainAccountError } from '../remote/shell-errors.ts';
import { maxPasswordPrompts, notAccepted, type Passwords } from './login/passwords.ts';
import type { Ask, Questions } from './login/questions.ts';
import { createProblem } from './ssh-problems.ts';

// Finds out whether sudo on a host wants a password, and gets one from the user if so. In the messages, `r` is the
// console's key for a retry.

/** A password that sudo accepted, `free` if it wants none, or why commands can't become root. */
type SudoAccess = Secret | 'free' | ConnectionProblem;

/** Finds out how commands become root on one host. */
interface Sudo {
  /** Returns how to become root. Never waits for the user: while the question is open, it returns that as a problem. */
  access(): Promise<SudoAccess>;
  /** Notes that sudo has asked for a password, so that it isn't tried without one again. */
  needsPassword(): void;
  /** Forgets a password that sudo no longer accepts. */
  refused(secret: Secret): void;
  /** Forgets a failure, such as a cancelled question, so that `access` tries again. */
  retry(): void;
}

type Parts = {
  /** `user@host:port` */
  readonly where: string;
  /** Runs a command line with this standard input. */
  readonly run: (line: string, input: string) => Promise<Outcome>;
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
const askForPassword = async ({ where, run, passwords }: Parts, ask: Ask): Promise<SudoAccess> => {
  for (let round = 1; round <= maxPasswordPrompts; round++) {
    const about = round === 1 ? '' : notAccepted;
    const secret = await passwords.askFor({ where, text: 'Password for sudo', about }, ask);
    if (secret === null)
      return sudoProblem(where, 'wants a password, and the question was cancelled. r asks again.');
    // -k makes sudo ignore its cached credentials, so that it really checks this password.
    const outcome = await run("env LC_ALL=C sudo -k -S -p '' true", `${secret.reveal()}\n`);
    if (succeeded(outcome)) {
      passwords.accepted(where);
      return secret;
    }
    if (outcome.kind !== 'exited') return sudoProblem(where, 'could not be tried. r tries again.');
    if (explainAccountError(outcome.stderr)) return accountProblem(where, outcome.stderr);
    passwords.refused(where, secret);
  }
  return sudoProblem(where, 'did not take the password. r asks again.');
};

/**
 * Creates the object that finds out and remembers how commands become root on one host. It tries sudo at the
 * first use. If sudo needs a password, it asks the user, provided that `questions` is given.
 */
export const createSudo = ({ where, run, passwords, questions }: Parts): Sudo => {
  const awaitingPassword: ConnectionProblem = {
    ...sudoProblem(where, 'wants a password and waits for your answer.'),
    waitsForSudo: true,
  };
  /** Null while sudo has yet to be tried, or must be tried again. */
  let cachedAccess: SudoAccess | null = null;
  let isPasswordNeeded = false;
  let detection: Promise<SudoAccess> | null = null;

  const askPerson = (): SudoAccess => {
    if (questions === undefined)
      return sudoProblem(where, 'wants a password, which only the console asks for.');
    void questions
      .turn((ask) => askForPassword({ where, run, passwords }, ask))
      .then((access) => {
        cachedAccess = access;
      });
    return awaitingPassword;
  };

  const detectAccess = async (): Promise<SudoAccess> => {
    const outcome = isPasswordNeeded ? null : await run('env LC_ALL=C sudo -k -n true', '');
    if (outcome === null) cachedAccess = askPerson();
    else if (outcome.kind === 'unsent' || outcome.kind === 'lost') return outcome.why;
    else if (succeeded(outcome)) cachedAccess = 'free';
    else if (explainAccountError(outcome.stderr)) cachedAccess = accountProblem(where, outcome.stderr);
    else cachedAccess = askPerson();
    return cachedAccess;
  };

  return {
    access: async () => {
      if (cachedAccess !== null) return cachedAccess;
      detection ??= detectAccess().finally(() => {
        detection = null;
      });
      return detection;
    },
    needsPassword: () => {
      isPasswordNeeded = true;
    },
    refused: (secret) => {
      if (cachedAccess !== secret) return;
      passwords.refused(where, secret);
      cachedAccess = null;
    },
    retry: () => {
      const isFailure =
        cachedAccess !== awaitingPassword && cachedAccess !== 'free' && !(cachedAccess instanceof Secret);
      if (isFailure) cachedAccess = null;
    },
  };
};
