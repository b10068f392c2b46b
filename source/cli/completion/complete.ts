import type { Command, Option } from 'commander';
import { takesNewHosts } from '../../change/procedure.ts';
import { procedures } from '../../change/procedures/index.ts';
import type { ConfigEntry } from '../../disk/config.ts';
import type { JournalHeading } from '../../disk/journal.ts';
import { changeKindsByCommand } from '../change/arguments.ts';
import { LAST_CHANGE, selectLogs } from '../history.ts';

/** The local files from which completion takes names. It never contacts a host. */
export type LocalNames = {
  /** Returns the clusters of this config file, by default of the user's own. */
  readonly clusters: (config: string | undefined) => readonly ConfigEntry[];
  readonly logs: () => readonly JournalHeading[];
};

/** The words before the cursor, as far as they can be read. */
type Typed = {
  readonly command: Command;
  readonly args: readonly string[];
  /** The options by their long flags. One that takes no value has the empty text. */
  readonly options: ReadonlyMap<string, string>;
  /** The option whose value comes next. */
  readonly pendingOption: Option | undefined;
};

/** How many words are offered after `history show`: `last`, and the ids of the 20 newest changes. */
const MAX_IDS = 21;

/** Splits `--cluster=prod` into the flag and its value. bash passes it as three words, and the other shells as one. */
function splitAssignment(word: string): readonly string[] {
  if (word === '=') return [];
  const match = /^(--[\w-]+)=(.*)$/.exec(word);
  return match === null ? [word] : match.slice(1);
}

/** Sorts the finished words into subcommand, options and arguments. Unlike Commander, it accepts an incomplete line. */
const readWords = (program: Command, words: readonly string[]): Typed => {
  let command = program;
  let pendingOption: Option | undefined;
  const args: string[] = [];
  const options = new Map<string, string>();
  for (const word of words.flatMap(splitAssignment)) {
    const option = command.options.find(({ short, long }) => [short, long].includes(word));
    const namedSubcommand = command.commands.find((subcommand) => subcommand.name() === word);
    if (pendingOption) {
      options.set(pendingOption.long ?? '', word);
      pendingOption = undefined;
    } else if (option) {
      options.set(option.long ?? '', '');
      // To Commander, `required` means that the option takes a value.
      if (option.required) pendingOption = option;
    } else if (namedSubcommand && args.length === 0) command = namedSubcommand;
    else args.push(word);
  }
  return { command, args, options, pendingOption };
};

/** Returns how many hosts the command of a change takes. */
const countHostWords = (word: string, { options }: Typed): number => {
  const kind = changeKindsByCommand.get(word);
  if (kind === undefined || options.has('--all') || options.has('--together')) return 0;
  const { scope, members } = procedures[kind];
  const createsCluster = members === 'new';
  const addsHosts = scope === 'spare';
  if (createsCluster || addsHosts) return Number.POSITIVE_INFINITY;
  if (scope === 'cluster') return 0;
  const takesOldAndNewHost = takesNewHosts(procedures[kind], 1);
  return takesOldAndNewHost ? 2 : 1;
};

/** Returns the hosts of a cluster, by default of the only one; null if the config has no such valid cluster. */
function configuredHosts(
  entries: readonly ConfigEntry[],
  cluster: string | undefined,
): readonly string[] | null {
  if (cluster === undefined && entries.length > 1) return null;
  const entry = cluster === undefined ? entries[0] : entries.find(({ name }) => name === cluster);
  if (entry === undefined || entry.problem !== undefined) return null;
  return entry.config.hosts.map(({ address }) => address);
}

/** Splits `restart prod h2`, or `plan restart prod h2`, into the verb, the cluster if one is named, and the rest. */
function splitArguments({ command, args: words, options }: Typed, clusterNames: readonly string[]) {
  const [verb = '', ...args] = command.name() === 'plan' ? words : [command.name(), ...words];
  const acceptsClusterWord = !options.has('--cluster') && !options.has('--peers');
  if (acceptsClusterWord && args[0] !== undefined && clusterNames.includes(args[0]))
    return { verb, args: args.slice(1), typedCluster: args[0], mayClusterFollow: false };
  const isForAllClusters = verb === 'status' && options.has('--all');
  return { verb, args, mayClusterFollow: acceptsClusterWord && args.length === 0 && !isForAllClusters };
}

/** Returns the names that may be the next argument of a command that works on a cluster. */
function offerClusterArguments(
  typed: Typed,
  local: LocalNames,
  entries: readonly ConfigEntry[],
  defaultCluster: string | undefined,
): readonly string[] {
  const { command, options } = typed;
  const clusterNames = entries.map(({ name }) => name);
  const { verb, args, typedCluster, mayClusterFollow } = splitArguments(typed, clusterNames);
  const cluster = typedCluster ?? options.get('--cluster') ?? defaultCluster;
  if (command.parent?.name() === 'history') {
    const logs = selectLogs(local.logs(), { cluster, demo: options.has('--demo') });
    return args.length === 0 && logs.length > 0 ? [LAST_CHANGE, ...logs.map(({ run }) => run)] : [];
  }

  // Hosts are offered if the command takes another one and its cluster is known, and otherwise clusters.
  const clusters = mayClusterFollow ? clusterNames : [];
  if (args.length >= countHostWords(verb, typed)) return clusters;
  const hosts = options.get('--peers')?.split(',') ?? configuredHosts(entries, cluster);
  return hosts?.filter((host) => !args.includes(host)) ?? clusters;
}

/** Returns the names that may be the next argument or value: of clusters, hosts or changes. */
const offerNames = (
  typed: Typed,
  local: LocalNames,
  defaultCluster: string | undefined,
): readonly string[] => {
  const { command, options, pendingOption } = typed;
  const entries = local.clusters(options.get('--config'));
  const clusterNames = entries.map(({ name }) => name);
  if (pendingOption !== undefined) return pendingOption.long === '--cluster' ? clusterNames : [];
  const isPlan = command.name() === 'plan';
  // The word after `plan` names a change, which `offerKeywords` offers.
  if (isPlan && typed.args.length === 0) return [];
  const parent = command.parent?.name();
  if (parent === 'config') return command.name() === 'remove' && typed.args.length === 0 ? clusterNames : [];
  const worksOnCluster = command.options.some(({ long }) => long === '--cluster');
  if (!worksOnCluster) return [];
  return offerClusterArguments(typed, local, entries, defaultCluster);
};

/** Returns the words that the program itself defines for this place: subcommands, and the choices of an argument. */
function offerKeywords({ command, args, pendingOption }: Typed): readonly string[] {
  if (pendingOption) return pendingOption.argChoices ?? [];
  const choices = command.registeredArguments[args.length]?.argChoices ?? [];
  if (args.length > 0) return choices;
  const subcommands = command.createHelp().visibleCommands(command);
  return [...subcommands.map((subcommand) => subcommand.name()), ...choices];
}

/**
 * Whether a shell takes this name as it is. Others aren't offered, since each shell would need them quoted in
 * its own way.
 */
const isPlainWord = (name: string): boolean => /^[\p{L}\p{N}_][\p{L}\p{N}_.-]*$/u.test(name);

/**
 * Returns the completions for the last of `words`, which may be incomplete. `defaultCluster` is the cluster that the
 * environment names. Options are offered only after a hyphen.
 */
export const complete = (
  program: Command,
  words: readonly string[],
  local: LocalNames,
  defaultCluster?: string,
): readonly string[] => {
  const typed = readWords(program, words.slice(0, -1));
  const { command, pendingOption } = typed;
  const prefix = words.at(-1) ?? '';
  const matching = (all: readonly string[]) => all.filter((word) => word.startsWith(prefix));
  const help = command.createHelp();
  if (pendingOption === undefined && prefix.startsWith('-'))
    return matching(help.visibleOptions(command).map(({ long }) => long ?? ''));
  const keywords = matching(offerKeywords(typed));
  const names = matching(offerNames(typed, local, defaultCluster).filter(isPlainWord));
  const limit = command.parent?.name() === 'history' ? MAX_IDS : undefined;
  return [...new Set([...keywords, ...names.slice(0, limit)])];
};
