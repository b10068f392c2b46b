import { resolve } from 'node:path';
import { listedMembers } from '../../cluster/members/listed-members.ts';
import { describeListedPeers, describeWayIn } from '../../cluster/members/listed-peers.ts';
import { type ClusterConfig, type HostEntry, isAddress } from '../../disk/config-schema.ts';
import { type InventoryReading, type Overrides, readInventory } from '../../disk/inventory.ts';
import { addCluster, addHost, moveHost } from '../../disk/save-config.ts';
import { parseDestination, withLoginOf } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import {
  type AddressChange,
  afterAddressChange,
  type HostAddress,
  type HostConfig,
  type Inventory,
  type Route,
  UNNAMED_CLUSTER,
  withNewAddress,
  withNewPeer,
} from '../../host/inventory.ts';
import type { SharedAnswers } from '../../session/polling/shared-answers.ts';
import { type CommonOptions, formatClusterOptions, formatCommandLine } from '../options.ts';
import { configuredEntries } from './cluster-argument.ts';
import { requireDestination } from './destination.ts';
import { type Discovery, planLogins } from './discovery.ts';
import { entryToSave, hostFinders, loginFinder, resolvePlanned, sshConfig } from './host-logins.ts';

/** What a change has learned about a new peer, for its entry in the config. */
type NewPeer = {
  /** The address by which the other peers know it, if SSH goes to another one. */
  readonly clusterAddress?: string;
  /** The way by which SSH has reached it: directly, by a name in ssh_config, or through a jump host. */
  readonly route?: Route['kind'];
};

/** The cluster that a command works on: its inventory of hosts, and functions to discover, add and save hosts. */
export type Cluster = InventoryReading & {
  /** What the hosts have just answered to this command, which its console begins with. */
  readonly sharedAnswers?: SharedAnswers;
  /** Hosts that a config of format 1 keeps out of a new cluster. */
  readonly spares?: readonly string[];
  /**
   * Returns how to log in to `[USER@]HOST`. A host that the config lacks is reached like the others. Throws
   * UsageProblem.
   */
  readonly hostAt: (destination: string) => Promise<HostConfig>;
  /** Adds a new peer to the config. */
  readonly addHost: (address: string, how?: NewPeer) => void;
  /** Returns how to log in to a host at its new address, by its own settings and ssh_config. It saves nothing. */
  readonly movedHost: (change: AddressChange) => Promise<HostConfig>;
  /** Saves the new address of a host in the config. */
  readonly moveHost: (change: AddressChange) => void;
  /** Returns the inventory of all peers that this host lists, or null. Set only if a single host was named. */
  readonly discover?: (host: HostState) => Promise<Inventory | null>;
  /** Saves a new cluster if the command line has given it a name that the config lacks. */
  readonly onCreated?: (workingRouteTo: (id: HostAddress) => Route['kind'] | undefined) => void;
  /** Says how to open a new cluster again. Set only if it was in no config. */
  readonly howToReopen?: () => string;
  /** Saves the cluster in the config, and returns a message on how to open it. Set only if it is in no config. */
  readonly save?: (workingRouteTo?: (id: HostAddress) => Route['kind'] | undefined) => string;
};

/** Builds the inventory of the hosts that a person has named, with the means to log in to further members. */
async function readNamedHosts(
  name: string,
  currentConfig: () => ClusterConfig,
  overrides: Overrides,
): Promise<InventoryReading> {
  const reading = await readInventory(name, currentConfig(), overrides, sshConfig);
  return {
    ...reading,
    inventory: { ...reading.inventory, findLogin: loginFinder(currentConfig, overrides) },
  };
}

/** Builds the `Cluster` for an entry of the config file at `path`. */
export const configuredCluster = async (
  path: string,
  name: string,
  config: ClusterConfig,
  overrides: Overrides,
): Promise<Cluster> => {
  const { newEntry, ...finders } = hostFinders(() => config, overrides);
  return {
    ...(await readNamedHosts(name, () => config, overrides)),
    ...finders,
    moveHost: (change) => moveHost(path, name, change),
    addHost: (address, how) => addHost(path, name, newEntry(address), how?.clusterAddress),
  };
};

/** Moves each of these settings from the hosts to the cluster, if all hosts have that value. */
const withSharedSettings = (config: ClusterConfig, settings: object): ClusterConfig => {
  const isOnAllHosts = ([key, value]: [string, unknown]) =>
    config.hosts.every((host) => host[key as keyof HostEntry] === value);
  const shared = Object.fromEntries(Object.entries(settings).filter(isOnAllHosts));
  const withoutShared = (host: HostEntry) =>
    Object.fromEntries(Object.entries(host).filter(([key]) => !(key in shared))) as HostEntry;
  const hosts = config.hosts.map(withoutShared);
  return { ...config, ...shared, hosts };
};

/**
 * Returns the config for the words of `--peers`. `--user` and `--jump` become settings of the cluster, so
 * that a host can have its own.
 */
const configFromPeers = (peers: readonly string[], { user, jump }: Overrides): ClusterConfig => {
  const entries = peers.map((word) => requireDestination(word, '--peers'));
  const entriesByAddress = new Map(entries.map((entry) => [entry.address, entry]));
  const hosts = [...entriesByAddress.values()];
  const config = { ...(user && { user }), ...(jump && { jump }), hosts };
  const firstUser = hosts[0]?.user;
  return firstUser === undefined ? config : withSharedSettings(config, { user: firstUser });
};

/**
 * Returns the config to save for a cluster from `--peers`: with the routes that have worked, and the command
 * line's settings.
 */
function configToSave(
  config: ClusterConfig,
  overrides: Overrides,
  discovery: Discovery | null,
  workingRouteTo?: (id: HostAddress) => Route['kind'] | undefined,
) {
  // `naming` only says how this command line has selected the cluster, so it is not saved.
  const { interval: intervalMs, identity, naming: _, ...settings } = overrides;
  const keyFiles = identity?.map((path) => (path.startsWith('~') ? path : resolve(path)));
  const hosts = config.hosts.map((entry) => {
    const planned = discovery?.hosts.find((host) => host.entry === entry);
    return planned ? entryToSave(planned, workingRouteTo?.(entry.address)) : entry;
  });
  const withLogins = withSharedSettings({ ...config, hosts }, discovery?.inherited ?? {});
  return { ...withLogins, ...settings, ...(keyFiles && { identity: keyFiles }), intervalMs };
}

/** Builds the `Cluster` for the hosts of `--peers`, which need no config. Throws UsageProblem. */
export const clusterFromPeers = async (
  peers: readonly string[],
  options: CommonOptions,
  { user, jump, ...overrides }: Overrides,
): Promise<Cluster> => {
  const { cluster: givenName, config: file } = options;
  let config = configFromPeers(peers, { user, jump });
  const [firstWord = ''] = peers;
  const named = parseDestination(firstWord);
  const name = givenName ?? (peers.length === 1 ? named.host : UNNAMED_CLUSTER);
  /** How to reach the other peers, once a single named host has listed them. */
  let discovery: Discovery | null = null;
  /** Where the cluster was saved. Until then, added and moved hosts only change `config` in memory. */
  let saved: { readonly path: string; readonly name: string } | null = null;
  // These work out how to log in to further hosts. They get getters, since `config` and `discovery` change later.
  const { newEntry, ...finders } = hostFinders(
    () => config,
    overrides,
    () => discovery,
  );
  const reading = await readNamedHosts(name, () => config, overrides);

  const describeSaved = (cluster: string): string =>
    `Saved as ${cluster}${overrides.readOnly ? ', read-only' : ''}: ${formatCommandLine([], { cluster, config: file })} opens it.`;
  const save: NonNullable<Cluster['save']> = (workingRouteTo) => {
    saved ??= addCluster(
      name,
      configToSave(config, overrides, discovery, workingRouteTo),
      file,
      /* numberIfTaken */ true,
    );
    return describeSaved(saved.name);
  };

  const cluster: Cluster = {
    ...reading,
    ...finders,
    addHost: (address, { clusterAddress, route } = {}) => {
      const host = newEntry(address, route);
      if (saved !== null) addHost(saved.path, saved.name, host, clusterAddress);
      else config = { ...config, hosts: withNewPeer(config.hosts, host, clusterAddress) };
    },
    moveHost: (change) => {
      if (saved !== null) moveHost(saved.path, saved.name, change);
      else {
        const hosts = afterAddressChange(config.hosts, change, (old) => withNewAddress(old, change));
        config = { ...config, hosts };
      }
    },
    save,
    onCreated: (workingRouteTo) => {
      const isTaken = configuredEntries({ config: file }).some((entry) => entry.name === name);
      if (givenName !== undefined && !isTaken) save(workingRouteTo);
    },
    howToReopen: () => {
      if (saved !== null) return describeSaved(saved.name);
      const hosts = config.hosts.map(({ address, host = address, user }) =>
        user ? `${user}@${host}` : host,
      );
      const login = {
        user: config.user,
        port: overrides.port,
        jump,
        identity: options.identity,
        config: file,
      };
      return `It is in no config. To save it: ${formatCommandLine(['config', 'add', 'NAME', '--hosts', hosts.join(',')], login)}`;
    },
  };
  if (peers.length !== 1) return cluster;

  const entry = {
    host: named.host,
    naming: (host: string) => formatClusterOptions({ ...options, peers: [withLoginOf(firstWord, host)] }),
  };
  // A single named host stands for its whole cluster, so the peers that it lists replace it in `config`.
  const discover = async (host: HostState) => {
    const listed = listedMembers(host);
    if (listed === null) return null;
    const others = describeListedPeers(host, listed).filter((peer) => isAddress(peer.entry));
    const given = { user: config.user, port: overrides.port ?? named.port, jump };
    const planned = await planLogins(describeWayIn(host, listed), others, given, sshConfig);
    // The named host keeps the login that was typed.
    const itself = (address: string) => ({
      entry: { address, ...(address !== named.host && { host: named.host }), ...planned.inherited },
    });
    const hosts = listed.members
      .filter(isAddress)
      .map((address) => planned.hosts.find((one) => one.entry.address === address) ?? itself(address));
    discovery = { ...planned, hosts };
    config = { ...config, hosts: hosts.map((one) => one.entry) };
    return { ...reading.inventory, entry, hosts: await resolvePlanned(config, hosts, overrides) };
  };
  return { ...cluster, discover };
};
