import { isIP } from 'node:net';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { type ChangeKind, procedures } from '../change/procedures/index.ts';
import { loadConfig } from '../disk/config.ts';
import type { Overrides } from '../disk/inventory.ts';
import { pollHostOnce } from '../session/polling/poll-once.ts';
import { type Cluster, clusterFromPeers, configuredCluster } from './cluster.ts';
import { connect, printWaitNotice } from './connect.ts';
import { isHostName } from './find-host.ts';
import { type CommonOptions, formatClusterOptions } from './options.ts';

/** The cluster that was asked for, or the names to choose from. */
type Choice =
  | { readonly kind: 'one'; readonly cluster: Cluster }
  | { readonly kind: 'several'; readonly names: readonly string[] };

/** Returns the options of the command line that override settings of the config. */
const configOverrides = (options: CommonOptions): Overrides => {
  const { user, port, jump, identity, interval, readOnly } = options;
  const naming = options.isDemo ? undefined : formatClusterOptions(options) || undefined;
  const given = Object.entries({ user, port, jump, identity, interval, readOnly, naming });
  return Object.fromEntries(given.filter(([, value]) => value !== undefined));
};

/**
 * Whether `word` is the name of a cluster in the config, while no option chooses a cluster. `weave-console WORD` can
 * then open that cluster, although a command has the same name.
 */
export const isClusterName = (word: string, options: CommonOptions): boolean =>
  options.cluster === undefined &&
  options.peers === undefined &&
  Object.hasOwn(loadConfig(options.config)?.config.clusters ?? {}, word);

/**
 * Returns the options with a positional word added: as `cluster` if the config has a cluster of that name and
 * `--cluster` isn't given, otherwise as a `[USER@]HOST` in `peers`. Throws UsageProblem if `--peers` is given, too.
 */
export const withNamedTarget = (word: string | undefined, options: CommonOptions): CommonOptions => {
  if (word === undefined) return options;
  if (options.peers !== undefined) throw new UsageProblem(`Name either ${word} or --peers, not both.`);
  const { clusters = {} } = (options.cluster === undefined && loadConfig(options.config)?.config) || {};
  if (Object.hasOwn(clusters, word)) return { ...options, cluster: word };
  const [, user = options.user, host = word] = /^(.+)@(.+)$/.exec(word) ?? [];
  return { ...options, peers: [host], user };
};

/**
 * Finds the cluster by `--peers`, `--config` and `--cluster`. If the config has several clusters and none is named,
 * returns their names to choose from. Throws UsageProblem if there is no such cluster.
 */
export const chooseCluster = async (options: CommonOptions): Promise<Choice> => {
  const over = configOverrides(options);
  if (options.peers !== undefined)
    return { kind: 'one', cluster: await clusterFromPeers(options.peers, options, over) };
  const loaded = loadConfig(options.config);
  if (loaded === null)
    throw new UsageProblem(
      'No cluster is configured yet.\n' +
        '  weave-console demo                                    try a simulated cluster\n' +
        '  weave-console [USER@]HOST                             open its cluster\n' +
        '  weave-console --peers 10.0.0.11,...                   open these peers\n' +
        '  weave-console config add NAME --hosts 10.0.0.11,...   save them as a cluster',
    );
  const { path, config, stored } = loaded;
  const names = Object.keys(config.clusters);
  if (names.length === 0)
    throw new UsageProblem(`${path}: there is no cluster in it yet. To add one: weave-console config add`);
  if (options.cluster === undefined && names.length > 1) return { kind: 'several', names };
  const name = options.cluster ?? names[0] ?? '';
  const cluster = names.includes(name) ? config.clusters[name] : undefined;
  if (cluster === undefined)
    throw new UsageProblem(
      `${path}: there is no cluster ${JSON.stringify(name)}. It has: ${names.join(', ')}.`,
    );
  // Printed commands must get past a cluster that has the name of a command.
  const isHidden =
    ['traffic', 'find'].includes(name) ||
    Object.values(procedures).some(({ command, yieldsToCluster }) => yieldsToCluster && command === name);
  const named = isHidden ? configOverrides({ ...options, cluster: name }) : over;
  const spares = stored.clusters[name]?.spares?.map(({ address }) => address);
  return { kind: 'one', cluster: { ...(await configuredCluster(path, name, cluster, named)), spares } };
};

/**
 * Loads the one cluster that the options name, and waits until ssh_config is read. If `--peers` names a single host,
 * asks that host for its peers over SSH. Throws UsageProblem if the options name no cluster, or leave a choice.
 */
export const loadCluster = async (options: CommonOptions): Promise<Cluster> => {
  const choice = await chooseCluster(options);
  if (choice.kind === 'several')
    throw new UsageProblem(`Which cluster? Add --cluster NAME: ${choice.names.join(', ')}.`);
  if (choice.cluster.late.length > 0) printWaitNotice('Still reading ssh_config.');
  const cluster = { ...choice.cluster, inventory: await choice.cluster.whole(), late: [] };
  const [host] = cluster.inventory.hosts;
  if (cluster.discover === undefined || host === undefined) return cluster;
  const { parts } = await connect(cluster.inventory);
  const state = await pollHostOnce(host, parts.pollerOf(host)).finally(parts.close);
  const found = await cluster.discover(state);
  // Discovering the peers once more would drop the host that a change adds to the inventory.
  return found === null ? cluster : { ...cluster, inventory: found, discover: undefined };
};

const withHost = async (cluster: Cluster, address: string): Promise<Cluster> => {
  const { inventory } = cluster;
  if (inventory.hosts.some((host) => host.address === address)) return cluster;
  const hosts = [...inventory.hosts, await cluster.hostAt(address)];
  return { ...cluster, inventory: { ...inventory, hosts } };
};

/** Adds the host that `word` names, unless the cluster has it: a host must not count twice, by its address and by its name. */
const withNewHost = async (cluster: Cluster, word: string): Promise<Cluster> => {
  const wider = await withHost(cluster, word);
  const isKnown = wider !== cluster && isIP(word) === 0 && (await isHostName(word, cluster.inventory));
  return isKnown ? cluster : wider;
};

const filterHosts = ({ inventory, ...cluster }: Cluster, isKept: (address: string) => boolean): Cluster => ({
  ...cluster,
  inventory: { ...inventory, hosts: inventory.hosts.filter(({ address }) => isKept(address)) },
});

/**
 * Returns the cluster with the hosts that a change needs: also the hosts to add; for a new cluster, only the named hosts.
 */
export const clusterForChange = async (
  kind: ChangeKind,
  addresses: readonly string[],
  cluster: Cluster,
): Promise<Cluster> => {
  const { scope, members } = procedures[kind];
  const [first] = addresses;
  if (first === undefined)
    return members === 'new'
      ? filterHosts(cluster, (address) => !cluster.spares?.includes(address))
      : cluster;
  let whole = cluster;
  if (members !== 'new') {
    const added = addresses.slice(scope === 'spare' ? 0 : 1);
    // Addresses come first, so that a name can be found among them.
    for (const word of added.toSorted((a, b) => isIP(b) - isIP(a))) whole = await withNewHost(whole, word);
    return whole;
  }
  for (const address of addresses) whole = await withHost(whole, address);
  return filterHosts(whole, (address) => addresses.includes(address));
};

/** Throws UsageProblem if the config or `--read-only` forbids changes. */
export const refuseReadOnly = ({ inventory }: Cluster): void => {
  if (inventory.readOnly)
    throw new UsageProblem(`${inventory.cluster} is read-only here. Nothing was changed.`);
};
