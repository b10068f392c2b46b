import { positionalSpecs } from '../change/params.ts';
import { type ChangeKind, procedures } from '../change/procedures/index.ts';
import { primePeer } from '../change/procedures/prime.ts';
import { syncConfig } from '../change/procedures/sync.ts';
import type { Opening } from '../ui/ui-state.ts';
import {
  addDeclaredOptions,
  commandKinds,
  kindsOfCommand,
  parseChange,
  targetWord,
  typedWords,
} from './change-arguments.ts';
import { clusterFor, hidesCommand, refuseReadOnly, theCluster } from './choose-cluster.ts';
import { openCluster } from './console.ts';
import { findTarget, findTargetForConsole } from './find-host.ts';
import {
  type CommandLine,
  type CommonOptions,
  clusterOptions,
  list,
  resumeCommand,
  sameCluster,
} from './options.ts';
import { primeInScript } from './prime.ts';
import { scriptReader } from './resolve-params.ts';
import { needTerminal, terminalOf } from './terminal.ts';

/** Adds a command for each procedure, and `resume`. */
export const changeCommands = ({ program, start }: CommandLine): void => {
  for (const verb of commandKinds) {
    const { command: name, alias, description, scope, members } = procedures[verb];
    const command = clusterOptions(program.command(name))
      .description(description)
      .option('--reason <TEXT>', 'a ticket or a reason: for the log, and for whoever meets the lock', '');
    if (alias !== undefined) command.alias(alias);
    if (members === 'new') command.argument('[HOSTS...]', 'only these hosts of the config');
    else if (scope !== 'cluster')
      command.argument(scope === 'spare' ? '[ADDRESS]' : '[PEER]', 'address or name');
    addDeclaredOptions(command, kindsOfCommand(verb));
    // Commander must take them as optional, because a variant or `plan` may need others. `parseChange` reports a missing one.
    for (const [, { syntax, description }] of kindsOfCommand(verb).flatMap((kind) =>
      positionalSpecs(procedures[kind].params?.args),
    ))
      command.argument(`[${syntax.slice(1, -1)}]`, description);
    if (verb === primePeer.kind)
      command.option(
        '--absent <LIST>',
        'without a terminal: peers that you know to be away, with commas',
        list,
      );
    command.action(() => start(change, { ...command.opts<{ reason: string }>(), verb, hosts: command.args }));
  }
  clusterOptions(program.command('resume'))
    .description('resume an unfinished change')
    .argument('[ADDRESS]', 'not needed: the lock knows the host')
    .action((_: string | undefined, options: CommonOptions) => start(resume, options));
};

type ChangeOptions = CommonOptions & {
  readonly verb: ChangeKind;
  readonly hosts: readonly string[];
  readonly reason: string;
};

const change = async (options: ChangeOptions): Promise<number> => {
  const { verb, reason } = options;
  const { command, yieldsToCluster } = procedures[verb];
  if (yieldsToCluster && reason === '' && hidesCommand(command, options))
    return openCluster({ ...options, cluster: command });
  const typed = parseChange(verb, options.hosts, options);
  const { kind, hosts, args } = typed;
  if (kind === primePeer.kind && !terminalOf(process, options).interactive)
    return primeInScript(options, hosts[0] ?? null);
  const plan = sameCluster(['plan', ...typedWords(typed)], options);
  const terminal = needTerminal(options, command, `To print the plan: ${plan}`);
  const cluster = await clusterFor(kind, hosts, await theCluster(options));
  const { inventory } = cluster;
  const open = async (opening: Opening) => {
    const { openConsole } = await import('./open-console.tsx');
    return openConsole(cluster, terminal, { opening, resume: resumeCommand(options) });
  };
  // Without a host, `prime` only shows what a prime waits for.
  if (kind === primePeer.kind && (hosts.length === 0 || inventory.readOnly))
    return open({
      screen: 'prime',
      id: hosts[0] === undefined ? null : await findTarget(kind, hosts[0], inventory),
    });
  // Without a host, `sync` shows how the hosts differ, and a person chooses the right one there.
  const isChoice = kind === syncConfig.kind && hosts.length === 0;
  const word = isChoice ? null : targetWord(typed, inventory);
  refuseReadOnly(cluster);
  if (isChoice) return open({ screen: 'config' });
  const findHost = (name: string) => findTargetForConsole(kind, name, inventory);
  await procedures[kind].params?.checkHostNames?.(args, scriptReader, findHost);
  const target = word === null ? null : await findHost(word);
  return open({ screen: 'change', request: { kind, target, reason, args } });
};

const resume = async (options: CommonOptions): Promise<number> => {
  const terminal = needTerminal(
    options,
    'resume',
    `To print the unfinished change: ${sameCluster(['lock'], options)}`,
  );
  const cluster = await theCluster(options);
  refuseReadOnly(cluster);
  const { openConsole } = await import('./open-console.tsx');
  return openConsole(cluster, terminal, {
    opening: { screen: 'lock' },
    resume: resumeCommand(options),
  });
};
