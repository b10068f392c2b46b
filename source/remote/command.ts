import type { Message } from '../base/text/message.ts';
import type { Secret } from '../base/text/secret.ts';
import type { Millis } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import type { PullProgress } from './pull-progress.ts';
import { quote } from './quote.ts';

/** A remote command as a value. `commandLine` makes the string that is sent, shown to people and tested. */
export type Command<Effect extends 'reads' | 'changes' = 'reads' | 'changes'> = {
  /** Names the command in the log, and in `ps` on the host. */
  readonly name: string;
  /** A line that root can paste on the host to do the same: `weave reset`. */
  readonly says?: string;
  /** A sentence about what it does that no such line can. */
  readonly does?: Message;
  /** What a question shows in place of those two, if `says` is too long for it, or is not how it is sent. */
  readonly brief?: { readonly says?: string; readonly does?: Message };
  /** The script, in POSIX sh. `args` are its positional parameters. */
  readonly script: string;
  readonly args: readonly string[];
  /**
   * Its standard input: for long texts and for secrets. Every user of a host can see the command line.
   */
  readonly input?: Secret;
  /** More standard input, which is streamed from another host after `input`. */
  readonly feed?: Feed;
  /** Set if it prints the progress of a pull, which is shown while it runs. */
  readonly reportsPull?: true;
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
   * `if-possible`: otherwise it runs as the account itself.
   */
  readonly privileged: boolean | 'if-possible';
  /**
   * Set if its script calls sudo itself. After a refusal it gets sudo's words as `$sudo_said`, and must not try again.
   * With `explains` it then also gets `$sudo_allows`, the list of allowed commands.
   */
  readonly usesSudo?: 'tries' | 'explains';
  /** The shell variables that are set before its script. */
  readonly variables?: Readonly<Record<string, string>>;
  /** The change and the step that it belongs to, for the host's sudo log. */
  readonly purpose?: { readonly kind: string; readonly change: string; readonly step?: string };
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

/** The progress of a running command: that of its pull, or how many bytes of its feed were sent. */
export type Progress = PullProgress | { readonly sent: number; readonly total: number };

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

/**
 * Returns the line that runs a command: `sh -c SCRIPT NAME ARG...`. With `sudo` it is the line for logs and for people;
 * `remote/sudo.ts` says how that reaches sudo.
 */
export const commandLine = (command: Command, { sudo }: { readonly sudo: SudoMode }): string => {
  const { slowness = 1, variables } = command;
  const assignments = Object.entries({
    ...(slowness > 1 && { slowness: Math.ceil(slowness) }),
    ...variables,
  }).map(([name, value]) => `${name}=${quote(String(value))}\n`);
  const words = ['sh', '-c', assignments.join('') + command.script, command.name, ...command.args]
    .map(quote)
    .join(' ');
  if (!sudo || !command.privileged) return words;
  return `sudo ${sudo === 'password' ? '-k' : '-n'} ${words}`;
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

/** Returns all that decides what a command does on its host, in a form to compare. That includes its secrets. */
export const commandKey = ({ name, script, feed, args, input }: Command): string =>
  JSON.stringify([name, script, feed, args, input?.reveal()]);

/** Returns how this account runs commands that need root. */
export const sudoModeFor = (account: { readonly user: string; readonly sudo: string }): SudoMode => {
  if (account.user === 'root') return false;
  return account.sudo === 'prompt' ? 'password' : account.sudo === 'passwordless';
};
