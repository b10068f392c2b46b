import { type Outcome, succeeded } from '../remote/command.ts';
import { explainShellError } from '../remote/shell-errors.ts';

// The host logs each refusal of sudo as an alert, and pam_faillock may count it and lock the account. So sudo is asked
// once, and its refusal stands until a person asks again.

type Exited = Extract<Outcome, { kind: 'exited' }>;

/**
 * What `sudo -n` does for an account. `limited`: it runs some programs, but no shell. `unknown`: the question got no
 * answer.
 */
export type SudoRights =
  | { readonly kind: 'free' }
  | { readonly kind: 'refused' | 'limited'; readonly outcome: Exited }
  | { readonly kind: 'unknown'; readonly outcome: Outcome };

/** Creates the memory of what `sudo -n` does on one host. `run` runs a command line there. */
export function createSudoRights(run: (line: string) => Promise<Outcome>) {
  let rights: Promise<SudoRights> | null = null;
  let list: Promise<string> | null = null;
  let isRefused = false;
  let hasRunShell = false;

  /** Any other failure, as of a directory server, may be over at the next try. */
  const isRefusal = ({ stderr }: Exited) => explainShellError(stderr) !== null;

  const ask = async (): Promise<SudoRights> => {
    const outcome = await run('env LC_ALL=C sudo -n true');
    if (outcome.kind === 'exited' && outcome.code === 0) return { kind: 'free' };
    isRefused = outcome.kind === 'exited' && isRefusal(outcome);
    if (!isRefused) rights = null;
    return outcome.kind === 'exited' ? { kind: 'refused', outcome } : { kind: 'unknown', outcome };
  };

  return {
    get: (): Promise<SudoRights> => {
      rights ??= ask();
      return rights;
    },
    /** Returns sudo's list of the allowed commands, which is free once any needs no password; otherwise nothing. */
    list: (): Promise<string> => {
      list ??= run('env LC_ALL=C sudo -n -l').then((outcome) => (succeeded(outcome) ? outcome.stdout : ''));
      return list;
    },
    noteStart: (): void => {
      hasRunShell = true;
    },
    /** Notes that sudo has not started a shell. If it did so before, the right was withdrawn. */
    noteFailure: (outcome: Exited) => {
      const now = { kind: hasRunShell ? 'refused' : 'limited', outcome } as const;
      isRefused = isRefusal(outcome);
      rights = isRefused ? Promise.resolve(now) : null;
      return now;
    },
    /** Forgets a refusal. */
    retry: (): void => {
      if (isRefused) [rights, list, isRefused, hasRunShell] = [null, null, false, false];
    },
  };
}
