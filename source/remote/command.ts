import type { Secret } from '../base/text/secret.ts';
import type { Millis } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import { quote } from './quote.ts';

/** A remote command as a value. `commandLine` makes the string that is sent, shown to people and tested. */
export type Command<Effect extends 'reads' | 'changes' = 'reads' | 'changes'> = {
  /** For the log and for `ps` on the host. */
  readonly name: string;
  /** The command as people type it: `weave reset`. */
  readonly says?: string;
  /** POSIX sh. `args` are its positional parameters. */
  readonly script: string;
  readonly args: readonly string[];
  /** Its standard input: what is too long for the command line, or must not be there: all users of a host can read that. */
  readonly input?: Secret;
  /** Follows `input`. */
  readonly feed?: Feed;
  /** Its last line of output is shown while it runs. */
  readonly showsOutput?: true;
  readonly effect: Effect;
  readonly timeout: Millis;
  /** Needs root, so it runs by sudo if the user isn't root. `if-possible`: only if the password for sudo is known. */
  readonly privileged: boolean | 'if-possible';
};

const commandThat =
  <Effect extends Command['effect']>(effect: Effect) =>
  (
    name: string,
    script: string,
    args: readonly string[],
    timeout: Millis,
    more?: Partial<Command>,
  ): Command<Effect> => ({ name, script, args, timeout, privileged: true, ...more, effect });

/** Commands run as root, unless they say otherwise. */
export const reads = commandThat('reads');
export const changes = commandThat('changes');

/** Bytes from another host. Its command prints `BYTES_FOLLOW` and their number first, because a login may print a banner. */
export type Feed = { readonly from: string; readonly command: Command<'reads'> };
export const BYTES_FOLLOW = 'weave-console-bytes';

export type Progress = { readonly line: string } | { readonly sent: number; readonly total: number };

type Output = { readonly stdout: string; readonly stderr: string; readonly took: Millis };

/** How a remote command ended. `unsent`: it certainly didn't run. `lost`: it may have run, or may still run. */
export type Outcome =
  | (Output & { readonly kind: 'exited'; readonly code: number })
  | (Output & { readonly kind: 'killed'; readonly signal: string })
  | { readonly kind: 'unsent'; readonly why: ConnectionProblem }
  | { readonly kind: 'lost'; readonly why: ConnectionProblem; readonly stdout: string };

export const succeeded = (outcome: Outcome): outcome is Outcome & { kind: 'exited'; code: 0 } =>
  outcome.kind === 'exited' && outcome.code === 0;

/** How a command becomes root: not at all, by `sudo -n`, or with a password on standard input. */
export type SudoMode = boolean | 'password';

export const endOfPassword = '.';

/** On standard error, in any language: sudo asks for the password, and sudo has let the command start. */
export const sudoMarks = { asks: 'weave-console:asks:', started: 'weave-console:root:' } as const;

/**
 * sudo reads the password from standard input, but leaves it there if it needs none. The command must not get it as input, so
 * everything up to `endOfPassword` is dropped first. Without that line nothing runs. The mark is printed in two
 * pieces, because sudo repeats a command that it forbids.
 */
const bySudo = `env LC_ALL=C sudo -k -S -p ${sudoMarks.asks} sh -c ${quote(`printf %s:root: weave-console >&2; while IFS= read -r l; do [ "$l" != ${endOfPassword} ] || exec "$@"; done`)} sudo`;

/** The exact string that is sent: `sh -c SCRIPT NAME ARG...`, by sudo if the command needs root. */
export const commandLine = (command: Command, { sudo }: { readonly sudo: SudoMode }): string => {
  const words = ['sh', '-c', command.script, command.name, ...command.args].map(quote).join(' ');
  if (!sudo || !command.privileged) return words;
  return sudo === 'password' ? `${bySudo} ${words}` : `sudo -n ${words}`;
};

export const inputOf = (command: Command): string => command.input?.reveal() ?? '';

/** What a command gets besides its arguments, for people. */
export const inputWords = ({ input, feed }: Command): readonly string[] =>
  feed
    ? [`Its standard input comes from ${feed.from}: ${commandLine(feed.command, { sudo: false })}`]
    : input
      ? ['Its standard input has any new content, and the checksum of a file that it edits.']
      : [];

/** Whether two commands are the same to the last byte, including their input. */
export const sameCommand = (a: Command | null, b: Command | null): boolean => {
  const whole = (one: Command | null) => [one?.name, one?.script, one?.feed, one?.args, one?.input?.reveal()];
  return JSON.stringify(whole(a)) === JSON.stringify(whole(b));
};

/** How this account runs commands that need root. */
export const needsSudo = (account: { readonly user: string; readonly sudo: string }): SudoMode => {
  if (account.user === 'root') return false;
  return account.sudo === 'prompt' ? 'password' : account.sudo === 'passwordless';
};
