import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ConfigEntries, ConfigEntry } from '../../disk/config.ts';
import { canResolveHost, chooseCluster, clusterFromEntry } from '../cluster/choose-cluster.ts';
import { typedOptions, withNamedTarget } from '../cluster/cluster-argument.ts';
import { type CommonOptions, formatCommandLine, resumeOptions } from '../options.ts';
import type { Loaded } from './open-overview.ts';
import { requireTerminal, type Terminal } from './terminal.ts';

const noSshOptions = { user: undefined, port: undefined, jump: undefined, identity: undefined };

/**
 * Runs `weave-console` without a command: opens the console of the cluster, or the overview if the config has
 * several and none is named. Returns the exit code.
 */
export const openCluster = async (options: CommonOptions): Promise<number> => {
  const alternative = `To print the state: ${formatCommandLine(['status'], options)}`;
  const terminal = requireTerminal(options, 'The console', alternative);
  const choice = await chooseCluster(options);
  // The options that select this cluster, as text for the commands that the console suggests.
  const clusterOptions = resumeOptions(options);

  if (choice.kind === 'several') return openSeveral(choice.config, terminal, options);
  const { cluster, config } = choice;
  if (config && config.entries.length > 1) {
    // One of several clusters was named. SSH options such as --user apply only to that one.
    const optionsForOthers = { ...options, ...noSshOptions };
    const initialCluster = { cluster, clusterOptions };
    return openSeveral(config, terminal, optionsForOthers, initialCluster);
  }
  const { openConsole } = await import('./open-console.tsx');
  return openConsole(cluster, terminal, { clusterOptions });
};

/**
 * Opens the overview of all clusters in the config. With `initialCluster`, it starts in that cluster's console, and
 * the user can switch to the overview.
 */
const openSeveral = async (
  config: ConfigEntries,
  terminal: Terminal,
  options: CommonOptions,
  initialCluster?: Loaded,
) => {
  const { openOverview } = await import('./open-overview.ts');
  const load = async (entry: ConfigEntry) => {
    const entryOptions = { ...options, cluster: entry.name };
    return {
      cluster: await clusterFromEntry(config.path, entry, entryOptions),
      clusterOptions: resumeOptions(entryOptions),
    };
  };
  const statusCommand = formatCommandLine(['status', '--all'], { config: options.config });
  return openOverview(config, terminal, load, statusCommand, initialCluster);
};

/** A word that isn't a command. `similar` lists the commands that resemble it, and is empty if none does. */
type UnknownWord = CommonOptions & { readonly word: string; readonly similar: string };

/**
 * Runs `weave-console WORD`: opens a cluster of the config (`prod`), or the cluster of a host named as for ssh
 * (`ops@web1`).
 */
export const openNamed = async ({ word, similar, ...options }: UnknownWord): Promise<number> => {
  const named = withNamedTarget(word, options);
  // The word has become `cluster` if the config has a cluster of that name, and otherwise the host in `peers`.
  const isClusterName = named.peers === undefined;
  if (isClusterName) return openCluster(named);

  const notFound = `${JSON.stringify(word)} is neither a command nor a host that can be found.`;
  if (similar !== '') {
    const asHost = formatCommandLine([], { ...typedOptions(options), peers: [word] });
    throw new UsageProblem(`${notFound} Did you mean ${similar}? If it is a host: ${asHost}`);
  }
  if (await canResolveHost(named)) return openCluster(named);
  throw new UsageProblem(
    `${notFound} If it is a host, check its name in DNS or ssh_config. To list the commands: weave-console --help`,
  );
};
