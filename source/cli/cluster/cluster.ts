import { lookup } from 'node:dns/promises';
import { resolve } from 'node:path';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { type ListedMembers, listedMembers } from '../../cluster/members/members.ts';
import { type ClusterConfig, type HostEntry, isAddress } from '../../disk/config-schema.ts';
import { type InventoryReading, type Overrides, readInventory } from '../../disk/inventory.ts';
import { addCluster, addHost, moveHost } from '../../disk/save-config.ts';
import { isLoopback } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import {
  type AddressChange,
  afterAddressChange,
  type HostConfig,
  type Inventory,
  withNewAddress,
} from '../../host/inventory.ts';
import { createSshConfig } from '../../ssh/ssh-config.ts';
import type { SshHostSettings } from '../../ssh/ssh-settings.ts';
import { type CommonOptions, formatCommandLine } from '../options.ts';

/** The cluster that a command works on: its inventory of hosts, and functions to discover, add and save hosts. */
export type Cluster = InventoryReading & {
  /** Hosts that a config of format 1 keeps out of a new cluster. */
  readonly spares?: readonly string[];
  /** Returns the config for any other address, which is reached like the first host. Throws UsageProblem. */
  readonly hostAt: (address: string) => Promise<HostConfig>;
  /** Adds a new peer to the config. */
  readonly addHost: (address: string) => void;
  /** Returns the config of a host at its new address. Its own settings stay, and ssh_config is asked anew. */
  readonly movedHost: (change: AddressChange) => Promise<HostConfig>;
  /** Gives a host its new address in the config. */
  readonly moveHost: (change: AddressChange) => void;
  /** Returns the inventory of all peers that this host lists, or null. Set only if a single host was named. */
  readonly discover?: (host: HostState) => Promise<Inventory | null>;
  /** Saves the cluster in the config, and returns a message on how to open it. Set only if it is in no config. */
  readonly save?: () => string;
};

/** The reader of ssh_config. It is shared, so that each host is looked up only once. */
const sshConfig = createSshConfig();

const wholeInventory = async (name: string, config: ClusterConfig, over: Overrides): Promise<Inventory> =>
  (await readInventory(name, config, over, sshConfig)).whole();

/** Returns a config entry for this address with the settings of the first host. */
const entryLikeFirstHost = ({ hosts }: ClusterConfig, address: string): HostEntry => ({
  ...hosts[0],
  host: undefined,
  address,
});

/** Returns the functions that find out how to reach a host that the config lacks. `current` returns the config as it is now. */
const hostFinders = (
  current: () => ClusterConfig,
  over: Overrides,
): Pick<Cluster, 'hostAt' | 'movedHost'> => {
  const resolveEntry = async (entry: HostEntry) =>
    (await wholeInventory('', { ...current(), hosts: [entry] }, over)).hosts[0] as HostConfig;
  return {
    hostAt: async (address) => {
      if (isAddress(address)) return resolveEntry(entryLikeFirstHost(current(), address));
      throw new UsageProblem(
        `${JSON.stringify(address)} is not an address. Use a host name or an IP address, without port and user.`,
      );
    },
    movedHost: (change) => {
      const old = current().hosts.find(({ address }) => address === change.from);
      return resolveEntry(withNewAddress(old ?? entryLikeFirstHost(current(), change.from), change));
    },
  };
};

/** Builds the `Cluster` for an entry of the config file at `path`. */
export const configuredCluster = async (
  path: string,
  name: string,
  config: ClusterConfig,
  over: Overrides,
): Promise<Cluster> => ({
  ...(await readInventory(name, config, over, sshConfig)),
  ...hostFinders(() => config, over),
  moveHost: (change) => moveHost(path, name, change),
  addHost: (address) => addHost(path, name, entryLikeFirstHost(config, address)),
});

/**
 * Builds a config from the peers that the host `named` lists. If ssh_config says nothing about the others, they are
 * reached like that host.
 */
const configFromListedPeers = async (
  named: string,
  { members, itself, resolved }: ListedMembers,
  { user, port }: Overrides,
): Promise<ClusterConfig> => {
  const addresses = members.filter(isAddress);
  const target = (host: string) => ({ host, user, port });
  // ssh_config says about this name what it says about every host.
  const anyHost = 'nobody.invalid';
  await sshConfig.learn([...addresses, named, anyHost].map(target));
  const sshSettings = (way: SshHostSettings | null): Readonly<Record<string, unknown>> =>
    way === null ? {} : { user: way.user, port: way.port, jump: way.proxyJump, identity: way.identity };
  const usual = sshSettings(sshConfig.way(target(anyHost)));
  const ownSettings = (host: string): Partial<ClusterConfig> =>
    Object.fromEntries(
      Object.entries(sshSettings(sshConfig.way(target(host)))).filter(
        ([key, value]) => value !== undefined && JSON.stringify(value) !== JSON.stringify(usual[key]),
      ),
    );
  const others = addresses.filter((address) => address !== itself);
  const areKnown = others.some((host) => Object.keys(ownSettings(host)).length > 0);
  /**
   * Returns the entry of a peer. A name that only the peers can resolve is reached by the address that they find for it.
   */
  const hostEntry = async (address: string): Promise<HostEntry> => {
    if (address === itself) return address === named ? { address } : { address, host: named };
    const [way, ip] = [sshConfig.way(target(address)), resolved[address]];
    const isDirect =
      way === null || (way.host === address && way.proxyJump === undefined && !way.ssh?.hasProxyCommand);
    const isUnknown =
      ip !== undefined &&
      isAddress(ip) &&
      !isLoopback(ip) &&
      isDirect &&
      !(await lookup(address).then(Boolean, () => false));
    return isUnknown ? { address, host: ip } : { address };
  };
  return { ...(areKnown ? {} : ownSettings(named)), hosts: await Promise.all(addresses.map(hostEntry)) };
};

/** Builds the `Cluster` for the hosts of `--peers`, which need no config. Throws UsageProblem. */
export const clusterFromPeers = async (
  peers: readonly string[],
  { cluster: given, config: file }: CommonOptions,
  over: Overrides,
): Promise<Cluster> => {
  const [first = ''] = peers;
  const name = given ?? (peers.length === 1 ? first : 'unnamed');
  const wrong = peers.find((peer) => !isAddress(peer));
  if (wrong !== undefined)
    throw new UsageProblem(
      `--peers: ${JSON.stringify(wrong)} is not a host name or an IP address. Use --port and --user for the rest.`,
    );
  let config: ClusterConfig = { hosts: [...new Set(peers)].map((address) => ({ address })) };
  let saved: { readonly path: string; readonly name: string } | null = null;
  return {
    ...(await readInventory(name, config, over, sshConfig)),
    ...hostFinders(() => config, over),
    addHost: (address) => {
      const host = entryLikeFirstHost(config, address);
      if (saved !== null) addHost(saved.path, saved.name, host);
      else if (config.hosts.every((one) => one.address !== address))
        config = { ...config, hosts: [...config.hosts, host] };
    },
    moveHost: (change) => {
      if (saved !== null) moveHost(saved.path, saved.name, change);
      else {
        const hosts = afterAddressChange(config.hosts, change, (old) => withNewAddress(old, change));
        config = { ...config, hosts };
      }
    },
    save: () => {
      const { interval: intervalMs, identity, naming: _, ...settings } = over;
      const files = identity?.map((path) => (path.startsWith('~') ? path : resolve(path)));
      const all = { ...config, ...settings, ...(files && { identity: files }), intervalMs };
      saved = addCluster(name, all, file, true);
      return `Saved as ${saved.name}${over.readOnly ? ', read-only' : ''}: ${formatCommandLine([], { cluster: saved.name, config: file })} opens it.`;
    },
    ...(peers.length === 1 && {
      discover: async (host: HostState) => {
        const listed = listedMembers(host);
        if (listed === null) return null;
        config = await configFromListedPeers(first, listed, over);
        return wholeInventory(name, config, over);
      },
    }),
  };
};
