import type { Clock, Millis } from '../base/time.ts';
import { type Outcome, succeeded } from '../remote/command.ts';
import { explainShellError } from '../remote/shell-errors.ts';

// The host logs each refusal of sudo as an alert, and pam_faillock may count it and lock the account. So sudo is asked
// once, and its refusal stands until a person asks again. Only where sudo has worked before does it expire: during an
// outage of LDAP, sudo demands a password in the same words as if the right were gone.

type Exited = Extract<Outcome, { kind: 'exited' }>;

/** `limited`: sudo runs some programs, but no shell. */
type Refusal = { readonly kind: 'refused' | 'limited'; readonly outcome: Exited };

/** What `sudo -n` does for an account. `unknown`: the question got no answer. */
export type SudoRights =
  | { readonly kind: 'free' }
  | Refusal
  | { readonly kind: 'unknown'; readonly outcome: Outcome };

/** Longer than the 15 minutes for which pam_faillock counts a failure by default. It doubles each time that it has passed. */
const FIRST_PAUSE: Millis = 16 * 60_000;

/** The releases for which every `sudo -n` that needs a password is a failed login: that of Ubuntu 22.04, and sudo-rs before 0.2.9. */
const AUTHENTICATES_ALWAYS = /^(?:Sudo version 1\.9\.9|sudo-rs 0\.(?:1\.\d+|2\.[0-8]))\b/m;

type Parts = {
  /** Runs a command line on the host. */
  readonly run: (line: string) => Promise<Outcome>;
  readonly clock: Clock;
  /** Whether the config says that sudo has a password. A cached login then doesn't count, since it may end at any time. */
  readonly expectsPassword: boolean;
};

/** Creates the memory of what `sudo -n` does on one host. */
export function createSudoRights({ run, clock, expectsPassword }: Parts) {
  let rights: Promise<SudoRights> | null = null;
  let list: Promise<string> | null = null;
  /** When the refusal in `rights` expires; null if there is none. */
  let refusedUntil: Millis | null = null;
  let hasRunShell = false;
  let pause = FIRST_PAUSE;

  const forget = () => {
    [rights, list, refusedUntil] = [null, null, null];
  };

  const remember = (failure: Refusal): Refusal => {
    // Any other failure may be over at the next try.
    if (!expectsPassword && explainShellError(failure.outcome.stderr) === null) forget();
    else if (refusedUntil === null) {
      rights = Promise.resolve(failure);
      refusedUntil = hasRunShell ? clock.now() + pause : Number.POSITIVE_INFINITY;
    }
    return failure;
  };

  const ask = async (): Promise<SudoRights> => {
    const outcome = await run(`env LC_ALL=C sudo ${expectsPassword ? '-k ' : ''}-n true`);
    if (outcome.kind === 'exited')
      return outcome.code === 0 ? { kind: 'free' } : remember({ kind: 'refused', outcome });
    forget();
    return { kind: 'unknown', outcome };
  };

  const askForList = async (): Promise<string> => {
    const version = await run('env LC_ALL=C sudo -V');
    if (!succeeded(version) || AUTHENTICATES_ALWAYS.test(`${version.stdout}\n${version.stderr}`)) return '';
    const outcome = await run('env LC_ALL=C sudo -n -l');
    return succeeded(outcome) ? outcome.stdout : '';
  };

  return {
    get: (): Promise<SudoRights> => {
      if (refusedUntil !== null && clock.now() >= refusedUntil) {
        forget();
        pause *= 2;
      }
      rights ??= ask();
      return rights;
    },
    /** Returns sudo's list of the allowed commands, which is free once any needs no password; otherwise nothing. */
    list: (): Promise<string> => {
      list ??= askForList();
      return list;
    },
    /** Notes that sudo has started a shell without a password. */
    noteStart: (): void => {
      hasRunShell = true;
      pause = FIRST_PAUSE;
    },
    /** Notes that sudo has not started a shell. If it did so before, the right was withdrawn. */
    noteFailure: (outcome: Exited) => remember({ kind: hasRunShell ? 'refused' : 'limited', outcome }),
    /** Forgets a refusal. */
    retry: (): void => {
      if (refusedUntil !== null) forget();
    },
  };
}
