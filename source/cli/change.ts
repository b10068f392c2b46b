import { UsageProblem } from '../base/text/problem.ts';
import { names } from '../base/text/words.ts';
import { type ChangeKind, changeKinds, procedures } from '../change/procedures/index.ts';
import type { UpgradeRequest } from '../change/procedures/upgrade-goal.ts';
import type { Inventory } from '../host/inventory.ts';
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
import { needTerminal, terminalOf } from './terminal.ts';
import { checkWish, upgradeOptions, wishFrom, wishWords } from './upgrade.ts';

/** A change as it was typed. `all`: restart every peer. */
type Typed = UpgradeRequest & {
  readonly verb: ChangeKind;
  readonly hosts: readonly string[];
  readonly all?: boolean;
};

/** The change and its target. Throws UsageProblem if a host is missing, or there are too many. */
export const changeFrom = (
  { verb, hosts, all, back }: Typed,
  { hosts: known }: Pick<Inventory, 'hosts'>,
): { readonly kind: ChangeKind; readonly host: string | null } => {
  if (back) return { kind: 'upgrade-back', host: null };
  const kind = verb === 'restart-peer' && all ? 'restart-all' : verb;
  const name = procedures[kind].command;
  const [host = null, ...more] = kind === 'bootstrap' ? [] : hosts;
  const wantsHost = procedures[kind].of !== 'cluster';
  if (wantsHost && host === null)
    throw new UsageProblem(
      `${name}: which host${verb === 'align' ? ' is right' : ''}?${verb === 'restart-peer' ? ' Or add --all.' : ''}` +
        ` The config has ${names(known.map(({ address }) => address))}.` +
        (verb === 'add-peer' ? ' Any other host that SSH reaches can be added, too.' : ''),
    );
  if (!wantsHost && host !== null) throw new UsageProblem(`${name} is for all peers. Leave out ${host}.`);
  if (more.length > 0) throw new UsageProblem(`${name}: one host at a time. Leave out ${more.join(' ')}.`);
  return { kind, host };
};

export const typedWords = (typed: Typed): readonly string[] => [
  procedures[typed.verb].command,
  ...(typed.all ? ['--all'] : []),
  ...wishWords(typed),
  ...typed.hosts,
];

/** The changes that have a command of their own. */
export const commandKinds = changeKinds.filter((kind) => kind !== 'restart-all' && kind !== 'upgrade-back');

export const changeCommands = ({ program, start }: CommandLine): void => {
  for (const verb of commandKinds) {
    const { command: name, formerly, does, of } = procedures[verb];
    const command = clusterOptions(program.command(name))
      .description(does)
      .option('--reason <TEXT>', 'a ticket or a reason: for the log, and for whoever meets the lock', '');
    if (formerly !== undefined) command.alias(formerly);
    if (verb === 'bootstrap') command.argument('[HOSTS...]', 'only these hosts of the config');
    else if (of !== 'cluster')
      command.argument(verb === 'add-peer' ? '[ADDRESS]' : '[PEER]', 'address or name');
    if (verb === 'restart-peer') command.option('--all', 'every peer, one after the other');
    if (verb === 'upgrade') upgradeOptions(command).argument('[PEER]', 'with --back: only this peer');
    if (verb === 'prime')
      command.option(
        '--absent <LIST>',
        'without a terminal: peers that you know to be away, with commas',
        list,
      );
    command.action(() =>
      start(change, {
        ...command.opts<{ reason: string; all?: boolean }>(),
        verb,
        hosts: command.args,
      }),
    );
  }
  clusterOptions(program.command('resume'))
    .description('resume an unfinished change')
    .argument('[ADDRESS]', 'not needed: the lock knows the host')
    .action((_: string | undefined, options: CommonOptions) => start(resume, options));
};

const change = async (options: Typed & CommonOptions & { readonly reason: string }): Promise<number> => {
  const { verb, hosts, reason } = options;
  const { command, yieldsToCluster } = procedures[verb];
  if (yieldsToCluster && reason === '' && hidesCommand(command, options))
    return openCluster({ ...options, cluster: command });
  const wish = verb === 'upgrade' ? wishFrom(options, hosts) : undefined;
  if (verb === 'prime' && !terminalOf(process, options).interactive)
    return primeInScript(options, hosts[0] ?? null);
  const plan = sameCluster(['plan', ...typedWords(options)], options);
  const terminal = needTerminal(options, command, `To print the plan: ${plan}`);
  const cluster = await clusterFor(verb, hosts, await theCluster(options));
  const isWatch = verb === 'prime' && (hosts.length === 0 || cluster.inventory.readOnly);
  // The config screen shows how the hosts differ, and there a person chooses the right one.
  const isChoice = verb === 'align' && hosts.length === 0;
  const { kind, host } =
    isWatch || isChoice ? { kind: verb, host: hosts[0] ?? null } : changeFrom(options, cluster.inventory);
  if (!isWatch) refuseReadOnly(cluster);
  if (wish) await checkWish(wish, cluster.inventory);
  const target =
    host === null ? null : await (isWatch ? findTarget : findTargetForConsole)(kind, host, cluster.inventory);
  const { openConsole } = await import('./open-console.tsx');
  return openConsole(cluster, terminal, {
    opening: isWatch
      ? { screen: 'prime', id: target }
      : isChoice
        ? { screen: 'config' }
        : { screen: 'change', request: { kind, target, reason, wish } },
    resume: resumeCommand(options),
  });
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
