import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ConfigEntries, ConfigEntry } from '../../disk/config.ts';
import { canResolveHost, chooseCluster, clusterFromEntry } from '../cluster/choose-cluster.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { typedOptions, withNamedTarget } from '../cluster/cluster-argument.ts';
import { type CommonOptions, formatCommandLine, resumeOptions } from '../options.ts';
import { requireTerminal, type Terminal } from './terminal.ts';

const noSshOptions = { user: undefined, port: undefined, jump: undefined, identity: undefined };

/**
 * Runs `weave-console` without a command: opens the console of the cluster, or the overview if the config has several and
 * none is named. Returns the exit code.
 */
export const openCluster = async (options: CommonOptions): Promise<number> => {
  const terminal = requireTerminal(
    options,
    'The console',
    `To print the state: ${formatCommandLine(['status'], options)}`,
  );
  const choice = await chooseCluster(options);
  if (choice.kind === 'several') return openSeveral(choice.config, terminal, options);
  if (choice.config && choice.config.entries.length > 1)
    return openSeveral(choice.config, terminal, options, choice.cluster);
  const { openConsole } = await import('./open-console.tsx');
  return openConsole(choice.cluster, terminal, { clusterOptions: resumeOptions(options) });
};

/** Opens the overview of a config with several clusters; or the console of `named`, from which a key leads there. */
const openSeveral = async (
  config: ConfigEntries,
  terminal: Terminal,
  options: CommonOptions,
  named?: Cluster,
): Promise<number> => {
  const [{ openOverview }, { watchCluster }] = await Promise.all([
    import('./open-overview.ts'),
    import('../cluster/watch-cluster.ts'),
  ]);
  // How the named cluster is reached says nothing about the others.
  const shared = named ? { ...options, ...noSshOptions } : options;
  const watch = async (entry: ConfigEntry) => {
    const own = { ...shared, cluster: entry.name };
    return watchCluster(await clusterFromEntry(config.path, entry, own), {
      clusterOptions: resumeOptions(own),
    });
  };
  const first = named && {
    name: named.inventory.cluster,
    cluster: await watchCluster(named, { clusterOptions: resumeOptions(options) }),
  };
  return openOverview(config, terminal, watch, first);
};

/** A word that is no command, and the commands that are like it. */
type UnknownWord = { readonly word: string; readonly similar: string };

/**
 * Runs `weave-console WORD`: opens a cluster of the config (`prod`), or the cluster of a host named as for ssh
 * (`ops@web1`).
 */
export const openNamed = async ({
  word,
  similar,
  ...options
}: CommonOptions & UnknownWord): Promise<number> => {
  const named = withNamedTarget(word, options);
  if (named.peers === undefined) return openCluster(named);
  if (similar !== '' || !(await canResolveHost(named)))
    throw new UsageProblem(
      `${JSON.stringify(word)} is neither a command nor a host that can be found. ` +
        (similar === ''
          ? 'To list the commands: weave-console --help'
          : `Did you mean ${similar}? If it is a host: ${formatCommandLine([], { ...typedOptions(options), peers: [word] })}`),
    );
  return openCluster(named);
};
