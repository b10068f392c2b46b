import { resolve } from 'node:path';
import { listedMembers } from '../../cluster/members/members.ts';
import type { ClusterConfig, HostEntry } from '../../disk/config-schema.ts';
import { type InventoryReading, type Overrides, readInventory } from '../../disk/inventory.ts';
import { addCluster, addHost, moveHost } from '../../disk/save-config.ts';
import { parseDestination, parseHostPort } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import {
  type AddressChange,
  afterAddressChange,
  type HostAddress,
  type HostConfig,
  type Inventory,
  type Route,
  withNewAddress,
  withNewPeer,
} from '../../host/inventory.ts';
import { createSshConfig } from '../../ssh/ssh-config.ts';
import { type CommonOptions, formatCommandLine } from '../options.ts';
import { requireDestination } from './destination.ts';
import { type Discovery, type PlannedHost, planLogins } from './discovery.ts';

/** The address of a new peer in PEERS, if people log in at another one, and the route that has led to it. */
type NewPeer = { readonly clusterAddress?: string; readonly route?: Route['kind'] };

/** The cluster that a command works on: its inventory of hosts, and functions to discover, add and save hosts. */
export type Cluster = InventoryReading & {
  /** Hosts that a config of format 1 keeps out of a new cluster. */
  readonly spares?: readonly string[];
  /**
   * Returns the config for `[USER@]HOST`. A host that the config lacks is reached like the others. Throws
   * UsageProblem.
   */
  readonly hostAt: (destination: string) => Promise<HostConfig>;
  /** Adds a new peer to the config. */
  readonly addHost: (address: string, how?: NewPeer) => void;
  /** Returns the config of a host at its new address. Its own settings stay, and ssh_config is asked anew. */
  readonly movedHost: (change: AddressChange) => Promise<HostConfig>;
  /** Gives a host its new address in the config. */
  readonly moveHost: (change: AddressChange) => void;
  /** Returns the inventory of all peers that this host lists, or null. Set only if a single host was named. */
  readonly discover?: (host: HostState) => Promise<Inventory | null>;
  /** Saves the cluster in the config, and returns a message on how to open it. Set only if it is in no config. */
  readonly save?: (routeTo?: (id: HostAddress) => Route['kind'] | undefined) => string;
};

/** The reader of ssh_config. It is shared, so that each host is looked up only once. */
const sshConfig = createSshConfig();

const wholeInventory = async (
  name: string,
  config: ClusterConfig,
  overrides: Overrides,
): Promise<Inventory> => (await readInventory(name, config, overrides, sshConfig)).whole();

/** Returns the settings of planned hosts and of their routes. `cluster` has the settings that they share. */
const resolvePlanned = (
  cluster: ClusterConfig,
  planned: readonly PlannedHost[],
  overrides: Overrides,
): Promise<readonly HostConfig[]> => {
  const resolveEntry = async (entry: HostEntry) =>
    (await wholeInventory('', { ...cluster, hosts: [entry] }, overrides)).hosts[0] as HostConfig;
  const resolveHost = async ({ entry, routes }: PlannedHost): Promise<HostConfig> => {
    const host = await resolveEntry(entry);
    if (routes === undefined) return host;
    const resolved = routes.map(async ({ entry: routeEntry, ...route }) => ({
      ...route,
      login: await resolveEntry(routeEntry),
    }));
    return { ...host, routes: await Promise.all(resolved) };
  };
  return Promise.all(planned.map(resolveHost));
};

/**
 * Returns the entry to save for a host: that of the route that has worked, or else of the first one that
 * needs no check of the host's identity (`expected`).
 */
const entryToSave = (
  { entry, routes = [] }: PlannedHost,
  workingRoute: Route['kind'] | undefined,
): HostEntry => {
  const route = workingRoute
    ? routes.find(({ kind }) => kind === workingRoute)
    : routes.find(({ expected }) => expected === undefined);
  return route?.entry ?? entry;
};

/**
 * Returns a config entry for this address with the settings of the first host that is not reached through
 * another one.
 */
const entryLikeOthers = ({ hosts }: ClusterConfig, address: string): HostEntry => {
  const isBehindPeer = ({ jump = '' }: HostEntry) => {
    const lastDestination = parseDestination(jump.split(',').at(-1) ?? '');
    const lastHop = parseHostPort(lastDestination.host).host;
    return hosts.some((host) => (host.host ?? host.address) === lastHop);
  };
  return { ...(hosts.find((host) => !isBehindPeer(host)) ?? hosts[0]), host: undefined, address };
};

const withUser = ({ entry, routes }: PlannedHost, user: string): PlannedHost => ({
  entry: { ...entry, user },
  routes: routes?.map((route) => ({ ...route, entry: { ...route.entry, user } })),
});

/**
 * Returns the functions that find out how to reach a host that the config lacks. `current` returns the config
 * as it is now.
 */
const hostFinders = (
  current: () => ClusterConfig,
  overrides: Overrides,
  discovery: () => Discovery | null = () => null,
) => {
  const plannedByAddress = new Map<string, PlannedHost>();
  const planLogin = async (address: string): Promise<PlannedHost> => {
    const entry = current().hosts.find((host) => host.address === address);
    if (entry !== undefined) return { entry };
    return (await discovery()?.newHost(address)) ?? { entry: entryLikeOthers(current(), address) };
  };
  const resolveOne = async (planned: PlannedHost, options = overrides) =>
    (await resolvePlanned(current(), [planned], options))[0] as HostConfig;
  return {
    hostAt: async (destination: string) => {
      const { address, user } = requireDestination(destination);
      const usual = await planLogin(address);
      const planned = user === undefined ? usual : withUser(usual, user);
      plannedByAddress.set(address, planned);
      return resolveOne(planned, user === undefined ? overrides : { ...overrides, user });
    },
    movedHost: (change: AddressChange) => {
      const entry =
        current().hosts.find(({ address }) => address === change.from) ??
        entryLikeOthers(current(), change.from);
      const routes = discovery()
        ?.hosts.find((host) => host.entry.address === change.from)
        ?.routes?.map((route) => ({
          ...route,
          entry: withNewAddress(route.entry, change),
          expected: route.expected && { ...route.expected, ip: change.to },
        }));
      return resolveOne({ entry: withNewAddress(entry, change), routes });
    },
    /** Returns the entry to save for a host that `hostAt` has found. */
    newEntry: (address: string, route?: Route['kind']): HostEntry =>
      entryToSave(plannedByAddress.get(address) ?? { entry: entryLikeOthers(current(), address) }, route),
  };
};

/** Builds the `Cluster` for an entry of the config file at `path`. */
export const configuredCluster = async (
  path: string,
  name: string,
  config: ClusterConfig,
  overrides: Overrides,
): Promise<Cluster> => {
  const { newEntry, ...finders } = hostFinders(() => config, overrides);
  return {
    ...(await readInventory(name, config, overrides, sshConfig)),
    ...finders,
    moveHost: (change) => moveHost(path, name, change),
    addHost: (address, how) => addHost(path, name, newEntry(address), how?.clusterAddress),
  };
};

/** Moves each of these settings from the hosts to the cluster, if all hosts have that value. */
const withSharedSettings = (config: ClusterConfig, settings: object): ClusterConfig => {
  const shared = Object.fromEntries(
    Object.entries(settings).filter(([key, value]) =>
      config.hosts.every((host) => host[key as keyof HostEntry] === value),
    ),
  );
  const hosts = config.hosts.map(
    (host) => Object.fromEntries(Object.entries(host).filter(([key]) => !(key in shared))) as HostEntry,
  );
  return { ...config, ...shared, hosts };
};

/**
 * Returns the config for the words of `--peers`. `--user` and `--jump` become settings of the cluster, so
 * that a host can have its own.
 */
const configFromPeers = (peers: readonly string[], { user, jump }: Overrides): ClusterConfig => {
  const entries = peers.map((word) => requireDestination(word, '--peers'));
  const hosts = [...new Map(entries.map((entry) => [entry.address, entry])).values()];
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
  routeTo?: (id: HostAddress) => Route['kind'] | undefined,
) {
  const { interval: intervalMs, identity, naming: _, ...settings } = overrides;
  const keyFiles = identity?.map((path) => (path.startsWith('~') ? path : resolve(path)));
  const hosts = config.hosts.map((entry) => {
    const planned = discovery?.hosts.find((host) => host.entry === entry);
    return planned ? entryToSave(planned, routeTo?.(entry.address)) : entry;
  });
  const reached = withSharedSettings({ ...config, hosts }, discovery?.inherited ?? {});
  return { ...reached, ...settings, ...(keyFiles && { identity: keyFiles }), intervalMs };
}

/** Builds the `Cluster` for the hosts of `--peers`, which need no config. Throws UsageProblem. */
export const clusterFromPeers = async (
  peers: readonly string[],
  { cluster: given, config: file }: CommonOptions,
  { user, jump, ...overrides }: Overrides,
): Promise<Cluster> => {
  let config = configFromPeers(peers, { user, jump });
  const defaultName = () => (peers.length === 1 ? parseDestination(peers[0] ?? '').host : 'unnamed');
  const name = given ?? defaultName();
  let discovery: Discovery | null = null;
  let saved: { readonly path: string; readonly name: string } | null = null;
  const { newEntry, ...finders } = hostFinders(
    () => config,
    overrides,
    () => discovery,
  );
  const reading = await readInventory(name, config, overrides, sshConfig);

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
    save: (routeTo) => {
      saved = addCluster(name, configToSave(config, overrides, discovery, routeTo), file, true);
      const mode = overrides.readOnly ? ', read-only' : '';
      const command = formatCommandLine([], { cluster: saved.name, config: file });
      return `Saved as ${saved.name}${mode}: ${command} opens it.`;
    },
  };
  if (peers.length !== 1) return cluster;

  const discover = async (host: HostState) => {
    const listed = listedMembers(host);
    if (listed === null) return null;
    discovery = await planLogins(host, listed, { user: config.user, port: overrides.port, jump }, sshConfig);
    config = { ...config, hosts: discovery.hosts.map(({ entry }) => entry) };
    return { ...reading.inventory, hosts: await resolvePlanned(config, discovery.hosts, overrides) };
  };
  return { ...cluster, discover };
};
