import { Command, CommanderError } from 'commander';
import { attempt } from '../base/attempt.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { applyCommand } from './change/apply.ts';
import { changeCommands } from './change/command.ts';
import { planCommand } from './change/plan.ts';
import { withClusterFromEnvironment } from './cluster/cluster-argument.ts';
import { completionCommand } from './completion/command.ts';
import { configCommand } from './config.ts';
import { openCluster, openNamed } from './console/default-command.ts';
import { demoCommand } from './demo.ts';
import { exitCode, exitCodeHelp } from './exit-code.ts';
import { findCommand } from './find/command.ts';
import { formatHelp } from './help.ts';
import { historyCommand } from './history.ts';
import { lockCommands } from './lock.ts';
import { addCommonOptions, type CommandLine, type CommonOptions } from './options.ts';
import { snapshotCommands } from './snapshot/command.ts';
import { rehearseCommand } from './snapshot/rehearse.ts';
import { statusCommand } from './status/command.ts';
import { isPluginCall } from './status/nagios.ts';
import { trafficCommand } from './traffic.ts';

/** A parsed command line. `run` executes it and returns the exit code; `command` and `input` are for tests. */
export type ParsedCommand = {
  readonly command: string;
  readonly input: object;
  readonly run: () => Promise<number> | number;
};

/** Returns the name of a command, preceded by its parent commands: `history show`. */
const commandPath = (command: Command): string =>
  command.parent?.parent ? `${commandPath(command.parent)} ${command.name()}` : command.name();

const clusterHelp = `
With several clusters in the config, name one after the command: status prod,
restart prod h2. Or use --cluster prod, or set WEAVE_CONSOLE_CLUSTER.`;

/** Builds the Commander program with all commands and options. `write` receives help and error texts. */
export const createProgram = (
  version: string,
  write: (text: string) => void,
  start: CommandLine['start'],
): Command => {
  const program = addCommonOptions(new Command('weave-console'))
    .description('See the state of a Weave Net cluster, and change it one confirmed step at a time.')
    .usage('[options] [command | CLUSTER | [USER@]HOST]')
    .version(version, '-V, --version')
    .enablePositionalOptions()
    .exitOverride()
    .configureOutput({ writeOut: write, writeErr: write })
    .configureHelp({
      formatHelp,
      subcommandTerm: (command) =>
        [
          command.name(),
          ...command.registeredArguments.map((argument) =>
            argument.required ? argument.name() : `[${argument.name()}]`,
          ),
        ].join(' '),
    })
    .showHelpAfterError('(--help lists the commands and options)')
    .addHelpText('after', `${clusterHelp}\n${exitCodeHelp}`);
  // Commands take over the settings above, so they come after them.
  for (const add of [
    statusCommand,
    trafficCommand,
    findCommand,
    changeCommands,
    planCommand,
    applyCommand,
    rehearseCommand,
    lockCommands,
    historyCommand,
    snapshotCommands,
    configCommand,
    completionCommand,
    demoCommand,
  ])
    add({ program, start });
  return program;
};

/**
 * Parses a command line that has only common options; returns null for any other. Most starts are of this
 * kind, and need none of the commands to be set up.
 */
const parseConsoleOptions = (argv: readonly string[]): CommonOptions | null => {
  const command = addCommonOptions(new Command()).helpOption(false).exitOverride();
  command.configureOutput({ writeErr: () => {} });
  return attempt(() => command.parse(argv, { from: 'user' }).opts<CommonOptions>()) ?? null;
};

/** Matches Commander's suggestion for a mistyped word, and captures the suggested names. */
const SUGGESTION = /Did you mean (?:one of )?(.*)\?/;

/** Returns the command that prints what Commander has written: the help, the version, or a usage error. */
function textCommand(text: string, error: CommanderError, argv: readonly string[]): ParsedCommand {
  const isError = error.exitCode !== 0;
  const code = isError ? exitCode.usage : exitCode.done;
  const run = () => {
    // A monitor such as Nagios would read the usage exit code as CRITICAL. A thrown error gets the monitor's format.
    if (isError && isPluginCall(argv)) throw new UsageProblem(text);
    const stream = isError ? process.stderr : process.stdout;
    stream.write(text);
    return code;
  };
  return { command: 'text', input: { text, code }, run };
}

/**
 * Parses the command line into a command to run, and prints and runs nothing itself. For `--help` and for wrong
 * arguments, the returned command prints the text and returns the exit code.
 */
export const parseArgv = (argv: readonly string[], version: string): ParsedCommand => {
  const options = parseConsoleOptions(argv);
  if (options !== null)
    return {
      command: 'console',
      input: options,
      run: () => openCluster(withClusterFromEnvironment(options)),
    };

  // `program.parse` fills these three through callbacks: the hook names the chosen command, whose action calls `start`,
  // and any help or error text goes to `write`.
  let parsed: ParsedCommand | null = null;
  let commandName = 'console';
  let output = '';
  const write = (text: string): void => {
    output += text;
  };
  const start: CommandLine['start'] = (run, input) => {
    const programOptions = program.opts<CommonOptions>();
    // `--no-color` and `--no-bell` count before the command as well as after it.
    const color = programOptions.color && (input as Partial<CommonOptions>).color !== false;
    const all = { ...programOptions, ...input, color, ...(programOptions.bell === false && { bell: false }) };
    parsed = { command: commandName, input: all, run: () => run(withClusterFromEnvironment(all)) };
  };
  const program: Command = createProgram(version, write, start).hook('preAction', (_, command) => {
    commandName = commandPath(command);
  });

  try {
    program.parse([...argv], { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    const [word, ...more] = program.args;
    const isSingleWord =
      word !== undefined && more.length === 0 && program.opts<CommonOptions>().peers === undefined;
    if (error.code !== 'commander.unknownCommand' || !isSingleWord) return textCommand(output, error, argv);
    // A single word that is no command may name a cluster or a host.
    const [, similar = ''] = SUGGESTION.exec(output) ?? [];
    start(openNamed, { word, similar });
  }
  if (parsed === null) throw new Error('no command was started');
  return parsed;
};
