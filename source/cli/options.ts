import { resolve } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { clean } from '../base/text/clean.ts';
import { consoleCommand } from '../base/text/message.ts';
import { render } from '../base/text/render.ts';
import { jumpSchema } from '../disk/config-schema.ts';
import type { Overrides } from '../disk/inventory.ts';
import { quote } from '../remote/quote.ts';

/** Options that every command for a cluster takes. */
export type CommonOptions = Overrides & {
  readonly cluster?: string;
  /** Set if `cluster` comes from WEAVE_CONSOLE_CLUSTER, so that a typed name takes its place. */
  readonly isClusterFromEnvironment?: true;
  readonly config?: string;
  readonly peers?: readonly string[];
  /** False with `--no-color`. */
  readonly color: boolean;
  /** Whether the config is that of a demo or a rehearsal, which printed commands don't name. */
  readonly isDemo?: boolean;
  /** How long to wait for weave's answer, in seconds. */
  readonly timeout?: number;
  readonly ascii?: boolean;
  /** False with `--no-bell`. */
  readonly bell?: boolean;
};

/** What a command needs to register itself with the program. */
export type CommandLine = {
  readonly program: Command;
  /** Sets what runs after the command line was read. `run` also gets the options that stand before the command. */
  readonly start: <Input extends object>(
    run: (input: Input & CommonOptions) => Promise<number> | number,
    input: Input,
  ) => void;
};

/**
 * Returns a parser for an option that is a number from `low` to `high`; with `whole`, an integer. For any other text
 * the parser throws InvalidArgumentError, whose message calls the value `what`.
 */
export const numberParser =
  (what: string, low: number, high: number, { whole = false } = {}) =>
  (text: string): number => {
    const value = Number(text);
    const isInRange = text.trim() !== '' && value >= low && value <= high;
    if (isInRange && (!whole || Number.isInteger(value))) return value;
    const expected = whole ? 'a whole number' : 'a number';
    throw new InvalidArgumentError(`${what} must be ${expected} from ${low} to ${high}.`);
  };

/**
 * Parses a comma-separated list such as `a,b,c`, and drops blank items. Throws InvalidArgumentError if none
 * is left.
 */
export const parseList = (text: string): string[] => {
  const items = text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
  if (items.length === 0) throw new InvalidArgumentError('Name at least one peer.');
  return items;
};

/** Rejects an empty name, control characters, and a leading hyphen, which ssh would take for an option. */
const parseUserName = (text: string): string => {
  if (!/^(?!-)\P{C}+$/u.test(text)) throw new InvalidArgumentError('It must be a user name.');
  return text;
};

const parseJumpHosts = (text: string): string => {
  const read = jumpSchema.safeParse(text);
  if (!read.success) throw new InvalidArgumentError(`It ${read.error.issues[0]?.message}.`);
  return text;
};

const parseSecondsAsMs = (text: string): number => {
  const seconds = numberParser('SECONDS', 0.2, 3600)(text);
  return Math.round(seconds * 1000);
};

/** Adds the options for colour, ASCII, the bell and the polling interval to a command. */
export const addDisplayOptions = (command: Command): Command =>
  command
    .option('--no-color', 'no colour (or set NO_COLOR)')
    .option('--ascii', 'use only ASCII characters')
    .option('--no-bell', 'do not ring the bell after a long step')
    .option('--interval <SECONDS>', 'how often to check each peer (default 2)', parseSecondsAsMs);

/** Creates the option for how fast a simulated cluster runs. */
export const speedOption = (): Option =>
  new Option('--speed <FACTOR>', 'run this many times faster than real weave')
    .argParser(numberParser('FACTOR', 0.1, 100))
    .default(1);

/** Adds the options for the SSH user, port, jump host and key to a command. */
export const addSshOptions = (command: Command): Command =>
  command
    .option('--user <NAME>', 'SSH user', parseUserName)
    .option('--port <PORT>', 'SSH port', numberParser('PORT', 1, 65535, { whole: true }))
    .option(
      '--jump <HOST>',
      'connect through [USER@]HOST[:PORT]; separate several with commas',
      parseJumpHosts,
    )
    .option(
      '--identity <FILE>',
      'SSH private key; may be repeated',
      (file: string, before: readonly string[] = []) => [...before, file],
    );

/** Adds the options that select a cluster of a config file to a command. */
export const addConfigOptions = (command: Command): Command =>
  command
    .option('--cluster <NAME>', 'a cluster of the config file (or set WEAVE_CONSOLE_CLUSTER)')
    .option('--config <FILE>', 'use this config file');

/** Adds all options of a command that works on a cluster: which cluster, SSH and display. */
export function addCommonOptions(command: Command): Command {
  addConfigOptions(command);
  command.option('--peers <LIST>', 'use these hosts instead of a config file; comma-separated', parseList);
  addSshOptions(command);
  command.option(
    '--timeout <SECONDS>',
    'wait this long for weave (default 5); raises all time limits',
    numberParser('SECONDS', 5, 600),
  );
  command.option('--read-only', 'refuse all changes');
  return addDisplayOptions(command);
}

/** Adds the argument that names the cluster to a command that has no arguments of its own. */
export const addClusterArgument = (command: Command): Command =>
  command.argument('[CLUSTER]', 'a cluster of the config file, or any peer as [USER@]HOST');

/** Lets the name of a cluster stand before the arguments of a command, which must then count its arguments itself. */
export const allowClusterWord = (command: Command): Command =>
  command.allowExcessArguments().usage(command.usage().replace('[options]', '[options] [CLUSTER]'));

/** Formats the options that lead to the same cluster, such as `--cluster prod`. */
export const formatClusterOptions = (given: Omit<CommonOptions, 'color'>): string => {
  const { config, cluster, peers, user, port, jump, identity = [] } = given;
  const options = Object.entries({ config, cluster, peers: peers?.join(','), user, port, jump });
  for (const file of identity) options.push(['identity', file]);
  return options
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--${name} ${quote(String(value))}`)
    .join(' ');
};

/** Formats `weave-console WORDS` for printing, with the options that lead to the same cluster. */
export const formatCommandLine = (words: readonly string[], options: Omit<CommonOptions, 'color'>): string =>
  render(consoleCommand(...words.map(quote)), { clusterOptions: formatClusterOptions(options) });

/**
 * Formats the options for resuming a change. The config path is absolute, since a colleague may be in another
 * folder.
 */
export const resumeOptions = ({ config, ...options }: CommonOptions): string =>
  formatClusterOptions({ ...options, config: config && resolve(config) });

/** Parses `--reason`. It becomes one line, since logs, locks and printed commands show it on one. */
export const parseReason = (text: string): string => clean(text).trim();
