import type { Message } from '../base/text/message.ts';
import type { Secret } from '../base/text/secret.ts';
import type { Millis } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import { quote } from './quote.ts';

/** A remote command as a value. `commandLine` makes the string that is sent, shown to people and tested. */
export type Command<Effect extends 'reads' | 'changes' = 'reads' | 'changes'> = {
  /** Names the command in the log, and in `ps` on the host. */
  readonly name: string;
  /** A line that root can paste on the host to do the same: `weave reset`. */
  readonly says?: string;
  /** A sentence about what it does that no such line can. */
  readonly does?: Message;
  /** The script, in POSIX sh. `args` are its positional parameters. */
  readonly script: string;
  readonly args: readonly string[];
  /**
   * Its standard input: for long texts and for secrets. Every user of a host can see the command line.
   */
  readonly input?: Secret;
  /** More standard input, which is streamed from another host after `input`. */
  readonly feed?: Feed;
  /** Whether its last line of output is shown while it runs. */
  readonly showsOutput?: true;
  readonly effect: Effect;
  /** Its time limit on a quick host. */
  readonly timeout: Millis;
  /**
   * The factor for the time limits within its script, which gets it as `$slowness`.
   * A command that reads gets at least the factor that was measured for its host.
   */
  readonly slowness?: number;
  /** Whether its first line of output tells how slow the host is. */
  readonly measuresHost?: true;
  /**
   * Whether it needs root, and so runs by sudo for other users.
   * `if-possible`: only if the password for sudo is known.
   */
  readonly privileged: boolean | 'if-possible';
};

/** Returns a builder of commands with this effect. They run as root unless `overrides` says otherwise. */
const commandBuilder =
  <Effect extends Command['effect']>(effect: Effect) =>
  (
    name: string,
    script: string,
    args: readonly string[],
    timeout: Millis,
    overrides?: Partial<Command>,
  ): Command<Effect> => ({ name, script, args, timeout, privileged: true, ...overrides, effect });

/** Builds a command that changes nothing on the host. It runs as root, unless `overrides` says otherwise. */
export const reads = commandBuilder('reads');

/** Builds a command that changes the host. It runs as root, unless `overrides` says otherwise. */
export const changes = commandBuilder('changes');

/** Input that comes from another host: the output of `command` on the host `from`. */
export type Feed = { readonly from: string; readonly command: Command<'reads'> };

/**
 * The word that the command of a `Feed` prints before its bytes, with their number.
 * A login may print a banner before it.
 */
export const BYTES_FOLLOW = 'weave-console-bytes';

/** The progress of a running command: its latest line of output, or how many bytes of its feed were sent. */
export type Progress = { readonly line: string } | { readonly sent: number; readonly total: number };

type Output = { readonly stdout: string; readonly stderr: string; readonly took: Millis };

/** How a remote command ended. `unsent`: it certainly didn't run. `lost`: it may have run, or may still run. */
export type Outcome =
  | (Output & { readonly kind: 'exited'; readonly code: number })
  | (Output & { readonly kind: 'killed'; readonly signal: string })
  | { readonly kind: 'unsent'; readonly why: ConnectionProblem }
  | { readonly kind: 'lost'; readonly why: ConnectionProblem; readonly stdout: string };

/** Whether a command exited with code 0. */
export const succeeded = (outcome: Outcome): outcome is Outcome & { kind: 'exited'; code: 0 } =>
  outcome.kind === 'exited' && outcome.code === 0;

/** How a command becomes root: not at all (false), by `sudo -n` (true), or with a `password` on standard input. */
export type SudoMode = boolean | 'password';

/** The line that follows sudo's password on standard input. The command's own input comes after it. */
export const endOfPassword = '.';

/**
 * Markers on standard error that tell, in any language, that sudo asks for the password or has let the command start.
 */
export const sudoMarks = { asks: 'weave-console:asks:', started: 'weave-console:root:' } as const;

/**
 * The script that sudo starts when it is given a password. sudo reads the password from standard input, but leaves
 * it there if it needs none. The command must not get it as input, so everything up to `endOfPassword` is dropped
 * first. Without that line nothing runs.
 *
 * The script begins by printing `sudoMarks.started`, which printf joins from two pieces. When sudo forbids a command,
 * its error quotes the script, and a whole mark in that quote would look like a start.
 */
const skipPassword =
  'printf %s:root: weave-console >&2; ' +
  `while IFS= read -r l; do [ "$l" != ${endOfPassword} ] || exec "$@"; done`;

/**
 * The prefix that runs a command by sudo with a password. `-k` ignores a cached login, `-S` reads standard input, and
 * `-p` sets the prompt. The last word is only the script's `$0`, so the command after it becomes `"$@"`.
 */
const sudoWithPassword = `env LC_ALL=C sudo -k -S -p ${sudoMarks.asks} sh -c ${quote(skipPassword)} sudo`;

/** Returns the exact string that is sent: `sh -c SCRIPT NAME ARG...`, by sudo if the command needs root. */
export const commandLine = (command: Command, { sudo }: { readonly sudo: SudoMode }): string => {
  const { slowness = 1 } = command;
  const script = slowness > 1 ? `slowness=${Math.ceil(slowness)}\n${command.script}` : command.script;
  const words = ['sh', '-c', script, command.name, ...command.args].map(quote).join(' ');
  if (!sudo || !command.privileged) return words;
  return sudo === 'password' ? `${sudoWithPassword} ${words}` : `sudo -n ${words}`;
};

/** Returns a command's standard input in plain text. It may hold secrets. */
export const revealInput = (command: Command): string => command.input?.reveal() ?? '';

/** Returns sentences that describe a command's standard input without revealing it; none if it has no input. */
export const describeInput = ({ input, feed }: Command): readonly string[] => {
  if (feed)
    return [`Its standard input comes from ${feed.from}: ${commandLine(feed.command, { sudo: false })}`];
  if (input) return ['Its standard input has any new content, and the checksum of a file that it edits.'];
  return [];
};

/**
 * Whether two commands have the same name, script, arguments, input and feed. Other fields, such as the timeout, may
 * differ.
 */
export const isSameCommand = (a: Command | null, b: Command | null): boolean => {
  const comparedFields = (command: Command | null) => [
    command?.name,
    command?.script,
    command?.feed,
    command?.args,
    command?.input?.reveal(),
  ];
  return JSON.stringify(comparedFields(a)) === JSON.stringify(comparedFields(b));
};

/** Returns how this account runs commands that need root. */
export const sudoModeFor = (account: { readonly user: string; readonly sudo: string }): SudoMode => {
  if (account.user === 'root') return false;
  return account.sudo === 'prompt' ? 'password' : account.sudo === 'passwordless';
};
