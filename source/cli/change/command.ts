import type { Command } from 'commander';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { positionalSpecs } from '../../change/params.ts';
import { takesNewHosts } from '../../change/procedure.ts';
import { type ChangeKind, procedures } from '../../change/procedures/index.ts';
import { primePeer } from '../../change/procedures/prime.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import { isLocked } from '../../session/change/lock-view.ts';
import type { Opening } from '../../ui/ui-state.ts';
import {
  clusterForChange,
  loadCluster,
  optionsForChange,
  refuseReadOnly,
} from '../cluster/choose-cluster.ts';
import { splitClusterWord } from '../cluster/cluster-argument.ts';
import { detectTerminal, requireTerminal } from '../console/terminal.ts';
import { findHostsForConsole, findTarget, findTargetForConsole } from '../find/find-host.ts';
import { readLock } from '../lock.ts';
import {
  addCommonOptions,
  allowClusterWord,
  type CommandLine,
  type CommonOptions,
  formatCommandLine,
  parseList,
  parseReason,
  resumeOptions,
} from '../options.ts';
import {
  addDeclaredOptions,
  commandKinds,
  hostWords,
  kindsOfCommand,
  parseChange,
  splitClusterFromChange,
  type TypedChange,
  typedWords,
} from './arguments.ts';
import { primeWithoutTerminal } from './prime.ts';
import { scriptReader } from './resolve-params.ts';

// Several kinds of change may share a command, as `restart h2` and `restart --all` do. `verb` is the kind that the
// command's name stands for, and `kind` the one that its flags select.

/** Declares the positional arguments of a change's command: its hosts, then those of the procedure. */
function addPositionalArguments(command: Command, verb: ChangeKind): void {
  const spec = procedures[verb];
  const createsCluster = spec.members === 'new';
  const addsHosts = spec.scope === 'spare';
  const replacesPeer = takesNewHosts(spec, 1);
  if (createsCluster) {
    command.argument('[HOSTS...]', 'each as [USER@]HOST; by default all hosts of the config');
  } else if (addsHosts) {
    command.argument('[ADDRESS...]', 'each as you log in to it: [USER@]HOST');
  } else if (replacesPeer) {
    command.argument('[OLD]', 'the peer: address or name').argument('[NEW]', 'the host that takes its place');
  } else if (spec.scope !== 'cluster') {
    command.argument('[PEER]', 'address or name');
  }

  // `<NAME>` is declared as the optional `[NAME]`, because the kinds that share this command need different
  // arguments. `parseChange` reports a missing one.
  const procedureArguments = kindsOfCommand(verb).flatMap((kind) =>
    positionalSpecs(procedures[kind].params?.args),
  );
  for (const [, { syntax, description }] of procedureArguments)
    command.argument(`[${syntax.slice(1, -1)}]`, description);
}

/** Adds a command for each kind of change, and `resume`, to the command line. */
export const changeCommands = ({ program, start }: CommandLine): void => {
  for (const verb of commandKinds) {
    const { command: name, description } = procedures[verb];
    const command = addCommonOptions(program.command(name))
      .description(description)
      .option('--reason <TEXT>', 'a ticket or a reason, stored in the log and the lock', parseReason, '');
    addPositionalArguments(command, verb);
    addDeclaredOptions(command, kindsOfCommand(verb));
    if (verb === primePeer.kind)
      command.option(
        '--absent <LIST>',
        'without a terminal: accept that these peers are down; comma-separated',
        parseList,
      );
    allowClusterWord(command).action(() =>
      start(runChangeCommand, { ...command.opts<{ reason: string }>(), verb, hosts: command.args }),
    );
  }
  addCommonOptions(program.command('resume'))
    .description('resume an unfinished change')
    .argument('[CLUSTER]', 'a cluster of the config file; a host is not needed, because the lock knows it')
    .action((word: string | undefined, options: CommonOptions) => {
      const words = word === undefined ? [] : [word];
      start((all) => runResumeCommand(splitClusterWord(words, all).options), options);
    });
};

type ChangeOptions = CommonOptions & {
  readonly verb: ChangeKind;
  /** All positional words: perhaps a cluster, then hosts and the arguments of the change. */
  readonly hosts: readonly string[];
  readonly reason: string;
};

/** Runs the command of a change: opens the console, usually at its plan. Only `prime` also runs without a terminal. */
const runChangeCommand = async (given: ChangeOptions): Promise<number> => {
  const { verb, reason } = given;
  const { options, words: changeWords } = splitClusterFromChange(verb, given.hosts, given);
  const typed = parseChange(verb, changeWords, options);
  if (typed.kind === primePeer.kind) {
    const [host = null, ...extraHosts] = typed.hosts;
    if (extraHosts.length > 0)
      throw new UsageProblem(`prime: one host at a time. Leave out ${extraHosts.join(' ')}.`);
    if (!detectTerminal(process, options).interactive) return primeWithoutTerminal(options, host);
  }
  return openConsoleForChange(procedures[verb].command, typed, reason, options);
};

/** Loads the cluster and opens the console at the screen on which this change begins. Returns the exit code. */
const openConsoleForChange = async (
  command: string,
  typed: TypedChange,
  reason: string,
  options: CommonOptions,
): Promise<number> => {
  const { kind, hosts, args } = typed;
  const planCommand = formatCommandLine(['plan', ...typedWords(typed)], options);
  const terminal = requireTerminal(options, command, `To print the plan: ${planCommand}`);
  const selection = optionsForChange(kind, hosts, options);
  const loadScreens = () => void import('../../ui/run.tsx');
  const cluster = await clusterForChange(kind, hosts, await loadCluster(selection, loadScreens));
  const { inventory } = cluster;
  const open = async (opening: Opening) => {
    const { openConsole } = await import('../console/open-console.tsx');
    return openConsole(cluster, terminal, { opening, clusterOptions: resumeOptions(selection) });
  };

  // Without a host, or on a read-only cluster, `prime` only shows what a prime waits for.
  if (kind === primePeer.kind && (hosts.length === 0 || inventory.readOnly))
    return open({
      screen: 'prime',
      id: hosts[0] === undefined ? null : await findTarget(kind, hosts[0], cluster),
    });
  // Without a host, `sync` shows how the hosts differ, and a person chooses the right one there.
  const choosesSyncSource = kind === syncConfig.kind && hosts.length === 0;
  const words = choosesSyncSource ? [] : hostWords(typed, inventory);
  refuseReadOnly(cluster, options);
  if (choosesSyncSource) return open({ screen: 'config', chooses: { kind, target: null, reason } });

  // Reject unknown hosts before the console opens: first in the change's own arguments, then among its targets.
  const findHost = (name: string) => findTargetForConsole(kind, name, cluster);
  await procedures[kind].params?.checkHostNames?.(args, scriptReader, findHost);
  // A half-done change can make this one look impossible, so a locked cluster opens anyway and shows its lock.
  const named = await findHostsForConsole(typed, words, cluster, async (view, read) =>
    isLocked(await readLock(view, read)),
  );
  return open({ screen: 'change', request: { kind, ...named, reason } });
};

/** Runs `resume`: opens the console at the unfinished change, or at the lock screen if there is none. */
const runResumeCommand = async (options: CommonOptions): Promise<number> => {
  const instead = `To print the unfinished change: ${formatCommandLine(['lock'], options)}`;
  const terminal = requireTerminal(options, 'resume', instead);
  const cluster = await loadCluster(options);
  refuseReadOnly(cluster, options);
  const { openConsole } = await import('../console/open-console.tsx');
  return openConsole(cluster, terminal, {
    opening: { screen: 'lock', resumes: true },
    clusterOptions: resumeOptions(options),
  });
};
