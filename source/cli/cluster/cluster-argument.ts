import { UsageProblem } from '../../base/text/usage-problem.ts';
import { type ConfigEntry, loadConfigEntries } from '../../disk/config.ts';
import { parseDestination } from '../../host/address.ts';
import type { CommonOptions } from '../options.ts';

type Selection = Pick<CommonOptions, 'cluster' | 'config' | 'peers' | 'isClusterFromEnvironment'>;

/** Returns the options with the cluster that WEAVE_CONSOLE_CLUSTER names, unless they name a cluster or peers. */
export const withClusterFromEnvironment = <Options extends Selection>(
  options: Options,
  env: Readonly<Record<string, string | undefined>> = process.env,
): Options => {
  if (env.WEAVE_CONSOLE_CLUSTER && options.cluster === undefined && options.peers === undefined)
    return { ...options, cluster: env.WEAVE_CONSOLE_CLUSTER, isClusterFromEnvironment: true };
  return options;
};

/** Returns the options as they were typed, without a cluster that only the environment names. */
export const typedOptions = <Options extends Selection>(options: Options): Options => {
  if (!options.isClusterFromEnvironment) return options;
  return { ...options, cluster: undefined, isClusterFromEnvironment: undefined };
};

/** Returns the clusters of the config; none if there is no config. */
export const configuredEntries = ({ config }: Selection): readonly ConfigEntry[] =>
  loadConfigEntries(config)?.entries ?? [];

/** Whether `word` is the name of a cluster in the config, while no option chooses a cluster. */
const isClusterName = (word: string, options: Selection): boolean =>
  options.cluster === undefined &&
  options.peers === undefined &&
  configuredEntries(options).some(({ name }) => name === word);

/**
 * Returns the options with a positional word added: as `cluster` if the config has a cluster of that name and
 * `--cluster` isn't given, otherwise as a `[USER@]HOST` in `peers`. Throws UsageProblem if `--peers` is given, too.
 */
export const withNamedTarget = <Options extends CommonOptions>(
  word: string | undefined,
  given: Options,
): Options => {
  if (word === undefined) return given;
  const options = typedOptions(given);
  if (options.peers !== undefined) throw new UsageProblem(`Name either ${word} or --peers, not both.`);
  if (isClusterName(word, options)) return { ...options, cluster: word };
  const { user = options.user, host, port } = parseDestination(word);
  return { ...options, peers: [host], user, ...(port && { port: options.port ?? port }) };
};

const hasHost = (entry: ConfigEntry | undefined, word: string): boolean =>
  entry !== undefined &&
  entry.problem === undefined &&
  entry.config.hosts.some(({ address, host }) => word === address || word === host);

/** How many words a command needs for itself, and whether the first may be a host. */
type ExpectedArguments = { readonly needed?: number; readonly takesHosts?: boolean };

/**
 * Moves the first word into `options.cluster` if it names a cluster, and returns the remaining `words`. The word stays
 * in two cases, in which it more likely means something else:
 *
 * - It is also a host of the default cluster, as in `restart web1` after the cluster was saved as `web1`.
 * - The command would lack an argument without it, as in `find prod`, and the config has no other cluster.
 */
export const splitClusterWord = <Options extends Selection>(
  words: readonly string[],
  options: Options,
  { needed = 0, takesHosts = false }: ExpectedArguments = {},
): { readonly options: Options; readonly words: readonly string[] } => {
  const [first, ...rest] = words;
  const typed = typedOptions(options);
  if (first === undefined || !isClusterName(first, typed)) return { options, words };
  const entries = configuredEntries(options);
  const isOnlyCluster = entries.length === 1;
  // No cluster was typed as an option, so `options.cluster` can only come from WEAVE_CONSOLE_CLUSTER.
  const clusterFromEnvironment = entries.find(({ name }) => name === options.cluster);
  // The default cluster is the one that the command would use without the word.
  const defaultCluster = isOnlyCluster ? entries[0] : clusterFromEnvironment;
  const namesHost = takesHosts && hasHost(defaultCluster, first);
  const isRequiredArgument = isOnlyCluster && rest.length < needed;
  if (namesHost || isRequiredArgument) return { options, words };
  return { options: { ...typed, cluster: first }, words: rest };
};
