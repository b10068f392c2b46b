import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { clean } from '../../base/text/clean.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { type ChangeKind, procedures } from '../../change/procedures/index.ts';
import { type ConfigEntries, type ConfigEntry, loadConfigEntries, noSuchCluster } from '../../disk/config.ts';
import { isAddress } from '../../disk/config-schema.ts';
import type { Overrides } from '../../disk/inventory.ts';
import { parseDestination, withLoginOf } from '../../host/address.ts';
import { withHostConfig } from '../../host/inventory.ts';
import { pollHostOnce } from '../../session/polling/poll-once.ts';
import { findHostsNamed } from '../find/find-host.ts';
import { type CommonOptions, formatClusterOptions, formatCommandLine } from '../options.ts';
import { type Cluster, clusterFromPeers, configuredCluster } from './cluster.ts';
import { configuredEntries, typedOptions, withNamedTarget } from './cluster-argument.ts';
import { connect, newSharedAnswers, withWaitClock } from './connect.ts';

// Turns a command line into the `Cluster` that the command works on. `chooseCluster` and `loadCluster` find it in the
// config or by `--peers`. For a change such as adding a peer, `clusterForChange` then adjusts its list of hosts.

/** The cluster that was asked for, or the config with the clusters to choose from. `--peers` needs no config. */
type Choice =
  | { readonly kind: 'one'; readonly cluster: Cluster; readonly config?: ConfigEntries }
  | { readonly kind: 'several'; readonly config: ConfigEntries };

const listClusterNames = (entries: readonly ConfigEntry[]) =>
  clean(entries.map(({ name }) => name).join(', '));

/** Returns the options of the command line that override settings of the config. */
const configOverrides = (options: CommonOptions): Overrides => {
  const { user, port, jump, identity, interval, readOnly, timeout } = options;
  const timeoutMs = timeout && Math.round(timeout * 1000);
  // `naming`: the options with which printed commands select this cluster, such as `--cluster prod`.
  const naming = options.isDemo ? undefined : formatClusterOptions(options) || undefined;
  const given = Object.entries({ user, port, jump, identity, interval, timeoutMs, readOnly, naming });
  return Object.fromEntries(given.filter(([, value]) => value !== undefined));
};

/** Loads the clusters of the config file. Throws UsageProblem if there is none. */
export const requireClusters = ({ config }: Pick<CommonOptions, 'config'>): ConfigEntries => {
  const loaded = loadConfigEntries(config);
  if (loaded === null)
    throw new UsageProblem(
      'No cluster is configured yet.\n' +
        '  weave-console demo                                    try a simulated cluster\n' +
        '  weave-console [USER@]HOST                             open its cluster\n' +
        '  weave-console --peers 10.0.0.11,...                   open these peers\n' +
        '  weave-console config add NAME --hosts 10.0.0.11,...   save them as a cluster',
    );
  if (loaded.entries.length === 0)
    throw new UsageProblem(
      `${loaded.path}: there is no cluster in it yet. To add one: ${formatCommandLine(['config', 'add'], { config })}`,
    );
  return loaded;
};

/** Builds the `Cluster` for an entry of the config file at `path`. Throws UsageProblem if it or ssh_config is wrong. */
export const clusterFromEntry = async (
  path: string,
  entry: ConfigEntry,
  options: CommonOptions,
): Promise<Cluster> => {
  if (entry.problem !== undefined) throw new UsageProblem(entry.problem);
  const { name, config, spares } = entry;
  const cluster = { ...(await configuredCluster(path, name, config, configOverrides(options))), spares };
  // A rehearsal may list real hosts, which it must never reach.
  return options.isDemo ? filterHosts(cluster, () => true) : cluster;
};

/**
 * Finds the cluster by `--peers`, `--config` and `--cluster`. If the config has several clusters and none is named,
 * returns them to choose from. Throws UsageProblem if there is no such cluster.
 */
export const chooseCluster = async (options: CommonOptions): Promise<Choice> => {
  const { peers, cluster: name } = options;
  if (peers !== undefined)
    return { kind: 'one', cluster: await clusterFromPeers(peers, options, configOverrides(options)) };
  const config = requireClusters(options);
  const { path, entries } = config;
  if (name === undefined && entries.length > 1) return { kind: 'several', config };
  const entry = name === undefined ? entries[0] : entries.find((entry) => entry.name === name);
  if (entry !== undefined)
    return { kind: 'one', cluster: await clusterFromEntry(path, entry, options), config };
  const origin = options.isClusterFromEnvironment ? ' The name comes from WEAVE_CONSOLE_CLUSTER.' : '';
  const names = entries.map((entry) => entry.name);
  throw new UsageProblem(noSuchCluster(path, name ?? '', names) + origin);
};

/**
 * Whether the name of the cluster's first host resolves. Also returns true if we can't tell: the host is behind a jump
 * host or proxy, or its ssh_config is not read yet (`unresolved`).
 */
export const canResolveHost = async (options: CommonOptions): Promise<boolean> => {
  const choice = await chooseCluster(options);
  const [host] = choice.kind === 'one' ? choice.cluster.inventory.hosts : [];
  if (host === undefined || host.unresolved) return true;
  const isBehindProxy = host.jump.length > 0 || host.ssh?.hasProxyCommand;
  if (isBehindProxy) return true;
  return lookup(host.host).then(Boolean, () => false);
};

const unknownTargetProblem = (quotedTarget: string, options: CommonOptions, hint: string): UsageProblem => {
  const names = listClusterNames(configuredEntries(options));
  const sentences = [`${quotedTarget} is neither a cluster of the config nor a host that can be found.`];
  if (names !== '') sentences.push(`The config has: ${names}.`);
  if (hint !== '') sentences.push(hint);
  return new UsageProblem(sentences.join(' '));
};

/**
 * Turns the positional argument `target` into an option: `prod` into `--cluster prod` if the config has that cluster,
 * and a host into `--peers HOST`. Throws UsageProblem, ending in `hint`, if it is neither. Otherwise a typo would be
 * reported as a cluster that doesn't answer.
 */
export const withClusterArgument = async <Options extends CommonOptions & { readonly target?: string }>(
  options: Options,
  hint = '',
): Promise<Options> => {
  // Only a typed `--cluster` conflicts with the argument. WEAVE_CONSOLE_CLUSTER does not.
  const { target, cluster } = typedOptions(options);
  if (target === undefined || target === cluster) return options;
  const quotedTarget = JSON.stringify(clean(target, 100));
  if (cluster !== undefined) throw new UsageProblem(`Name either ${quotedTarget} or --cluster, not both.`);
  const withTarget = withNamedTarget(target, options);
  // Without `peers`, the target is a cluster of the config.
  if (withTarget.peers === undefined) return withTarget;
  const isResolvableHost = withTarget.peers.every(isAddress) && (await canResolveHost(withTarget));
  if (isResolvableHost) return withTarget;
  throw unknownTargetProblem(quotedTarget, options, hint);
};

/** Returns the cluster once the ssh_config of all hosts is read. `late` lists the hosts that are still being read. */
const waitForSshConfig = async (cluster: Cluster): Promise<Cluster> => {
  const { hosts } = await withWaitClock('Reading ssh_config', cluster.whole());
  return { ...cluster, inventory: { ...cluster.inventory, hosts }, late: [] };
};

/** Asks the cluster's host for its peers over SSH. Only a cluster that was named by a single host has `discover`. */
const withDiscoveredPeers = async (cluster: Cluster, meanwhile?: () => void): Promise<Cluster> => {
  const [host] = cluster.inventory.hosts;
  if (cluster.discover === undefined || host === undefined) return cluster;
  const { sharedAnswers } = cluster;
  const { parts: connection } = await connect(cluster.inventory, undefined, { sharedAnswers });
  const hostState = await pollHostOnce(host, connection.pollerOf(host), meanwhile).finally(connection.close);
  sharedAnswers?.remember([hostState]);
  const inventory = await cluster.discover(hostState);
  if (inventory === null) return cluster;
  // `discover` is removed, because a second discovery would drop any host that a change has added to the inventory.
  return { ...cluster, inventory, discover: undefined };
};

/**
 * Loads the cluster that the options name, with all its hosts. Throws UsageProblem unless they name exactly one.
 * `meanwhile` is called if there is time to spare, while a host is read for its peers.
 */
export const loadCluster = async (options: CommonOptions, meanwhile?: () => void): Promise<Cluster> => {
  const choice = await chooseCluster(options);
  if (choice.kind === 'several')
    throw new UsageProblem(
      `Which cluster? Add --cluster NAME: ${listClusterNames(choice.config.entries)}. ` +
        `To see the state of all: ${formatCommandLine(['status', '--all'], options)}`,
    );
  const cluster = await waitForSshConfig(choice.cluster);
  return withDiscoveredPeers({ ...cluster, sharedAnswers: newSharedAnswers() }, meanwhile);
};

/** Returns the options for a change. If it creates a cluster that the config lacks, its `hosts` become `--peers`. */
export const optionsForChange = <Options extends CommonOptions>(
  kind: ChangeKind,
  hosts: readonly string[],
  options: Options,
): Options => {
  const needsNoConfig = procedures[kind].members === 'new' && hosts.length > 0 && options.peers === undefined;
  if (!needsNoConfig) return options;
  const names = configuredEntries(options).map(({ name }) => name);
  const { cluster } = typedOptions(options);
  const isNew = names.length === 0 || (cluster !== undefined && !names.includes(cluster));
  return isNew ? { ...options, peers: hosts } : options;
};

/** Adds the host `[USER@]HOST`, or updates its login user if the cluster already has the host. */
const addOrUpdateHost = async (cluster: Cluster, destination: string): Promise<Cluster> => {
  const { inventory } = cluster;
  if (inventory.hosts.some((host) => host.address === destination)) return cluster;
  const hosts = withHostConfig(inventory.hosts, await cluster.hostAt(destination));
  return { ...cluster, inventory: { ...inventory, hosts } };
};

/** Like `addOrUpdateHost`, but also recognises a listed host by another name, such as `h1` for 10.0.0.11. */
const addHostUnlessAlias = async (cluster: Cluster, word: string): Promise<Cluster> => {
  const { host, user, port } = parseDestination(word);
  const extended = await addOrUpdateHost(cluster, word);
  const wasAlreadyListed = extended.inventory.hosts.length === cluster.inventory.hosts.length;
  if (wasAlreadyListed) return extended;
  const [existingHost, secondMatch] = await findHostsNamed(host, cluster);
  if (existingHost === undefined) return extended;
  // The word is an alias, so no host is added. `admin@h1` still changes the login user of 10.0.0.11.
  const isAmbiguous = secondMatch !== undefined;
  if ((user ?? port) === undefined || isAmbiguous) return cluster;
  return addOrUpdateHost(cluster, withLoginOf(word, existingHost.address));
};

/** Returns the cluster with only some of its hosts. Whatever their files say, no other host is looked for. */
const filterHosts = ({ inventory, ...cluster }: Cluster, isKept: (address: string) => boolean): Cluster => ({
  ...cluster,
  inventory: {
    ...inventory,
    hosts: inventory.hosts.filter(({ address }) => isKept(address)),
    findLogin: undefined,
  },
});

/** Returns the cluster with only the named hosts. If none is named, it has all that the config doesn't mark spare. */
const clusterToCreate = async (cluster: Cluster, addresses: readonly string[]): Promise<Cluster> => {
  if (addresses.length === 0) return filterHosts(cluster, (address) => !cluster.spares?.includes(address));
  let extended = cluster;
  for (const address of addresses) extended = await addOrUpdateHost(extended, address);
  const named = addresses.map((word) => parseDestination(word).host);
  return filterHosts(extended, (address) => named.includes(address));
};

/**
 * Returns the cluster with the hosts that a change needs: also the hosts to add; for a new cluster, only the
 * named hosts.
 */
export const clusterForChange = async (
  kind: ChangeKind,
  addresses: readonly string[],
  cluster: Cluster,
): Promise<Cluster> => {
  const { scope, members } = procedures[kind];
  const createsCluster = members === 'new';
  if (createsCluster) return clusterToCreate(cluster, addresses);
  // Unless the change only adds hosts, the first address is the existing peer to work on, and only the rest are new.
  const onlyAddsHosts = scope === 'spare';
  const added = onlyAddsHosts ? addresses : addresses.slice(1);
  // IP addresses are added first, so that a name for one of these hosts is recognised and not added again.
  const ipsFirst = added.toSorted((a, b) => isIP(b) - isIP(a));
  let extended = cluster;
  for (const word of ipsFirst) extended = await addHostUnlessAlias(extended, word);
  return extended;
};

/** Throws UsageProblem if the config or `--read-only` forbids changes. */
export const refuseReadOnly = (
  { inventory }: Cluster,
  { readOnly, config }: Pick<CommonOptions, 'readOnly' | 'config'>,
): void => {
  if (!inventory.readOnly) return;
  const findConfig = formatCommandLine(['config', 'path'], { config });
  const advice = readOnly
    ? 'leave out --read-only'
    : `remove "readOnly" from this cluster in the config. To find that file: ${findConfig}`;
  throw new UsageProblem(
    `${inventory.cluster} is read-only here. Nothing was changed. To allow changes, ${advice}.`,
  );
};
