import { groupsBy, majorityOf } from '../../base/majority.ts';
import type { ClusterConfig, HostEntry } from '../../disk/config-schema.ts';
import { type Overrides, readInventory } from '../../disk/inventory.ts';
import { parseDestination, parseHostPort } from '../../host/address.ts';
import {
  type AddressChange,
  type HostConfig,
  type Inventory,
  type Route,
  withNewAddress,
} from '../../host/inventory.ts';
import { createSshConfig } from '../../ssh/ssh-config.ts';
import { requireDestination } from './destination.ts';
import { type Discovery, type PlannedHost, planLogins } from './discovery.ts';

// Works out how to log in to hosts. A `HostEntry` is a host as the config file has it. A `PlannedHost` adds the routes
// to try, such as directly or through a peer. A `HostConfig` is complete, with ssh_config and the defaults applied.

/** The reader of ssh_config. It is shared, so that each host is looked up only once. */
export const sshConfig = createSshConfig();

/** Makes the last jump host, which is a peer, use the known_hosts files of its cluster. */
const throughPeer = (login: HostConfig): HostConfig => ({
  ...login,
  jump: login.jump.map((hop, at, all) =>
    at === all.length - 1 ? { ...hop, knownHosts: login.knownHosts } : hop,
  ),
});

/** Returns the settings of planned hosts and of their routes. `cluster` has the settings that they share. */
export const resolvePlanned = (
  cluster: ClusterConfig,
  planned: readonly PlannedHost[],
  overrides: Overrides,
): Promise<readonly HostConfig[]> => {
  // An entry is resolved as a nameless cluster of that one host.
  const resolveEntry = async (entry: HostEntry) => {
    const reading = await readInventory('', { ...cluster, hosts: [entry] }, overrides, sshConfig);
    const { hosts } = await reading.whole();
    return hosts[0] as HostConfig;
  };
  const resolveHost = async ({ entry, routes }: PlannedHost): Promise<HostConfig> => {
    const host = await resolveEntry(entry);
    if (routes === undefined) return host;
    const resolved = routes.map(async ({ entry: routeEntry, ...route }) => {
      const login = await resolveEntry(routeEntry);
      return { ...route, login: route.kind === 'jump' && cluster.knownHosts ? throughPeer(login) : login };
    });
    return { ...host, routes: await Promise.all(resolved) };
  };
  return Promise.all(planned.map(resolveHost));
};

/**
 * Returns the entry to save for a host: that of the route that has worked, or else of the first one that
 * surely leads to this host. A route with `expected` may lead to another machine, so it is not saved untried.
 */
export const entryToSave = (
  { entry, routes = [] }: PlannedHost,
  workingRoute: Route['kind'] | undefined,
): HostEntry => {
  const route = workingRoute
    ? routes.find(({ kind }) => kind === workingRoute)
    : routes.find(({ expected }) => expected === undefined);
  return route?.entry ?? entry;
};

/** Returns the settings that most hosts have, of those that are not reached through another one. */
const usualSettings = ({ hosts }: ClusterConfig): Omit<HostEntry, 'address'> => {
  const isBehindPeer = ({ jump = '' }: HostEntry) => {
    // `jump` is a chain of `[USER@]HOST[:PORT]`, separated by commas.
    const lastDestination = parseDestination(jump.split(',').at(-1) ?? '');
    const lastHop = parseHostPort(lastDestination.host).host;
    return hosts.some((host) => (host.host ?? host.address) === lastHop);
  };
  const direct = hosts.filter((host) => !isBehindPeer(host));
  const examples = direct.length > 0 ? direct : hosts;
  // `host` is where SSH goes for one host, so no other has it.
  const settings = examples.flatMap(({ address: _, host: __, ...own }) => Object.entries(own));
  const usual = groupsBy(settings, JSON.stringify).filter(
    ({ length }) => length >= majorityOf(examples.length),
  );
  return Object.fromEntries(usual.map(([setting]) => setting));
};

const entryLikeOthers = (config: ClusterConfig, address: string): HostEntry => ({
  ...usualSettings(config),
  address,
});

/** Returns the function that works out the login of a member that was found in PEERS. */
export const loginFinder =
  (currentConfig: () => ClusterConfig, overrides: Overrides): NonNullable<Inventory['findLogin']> =>
  async (peer, wayIn) => {
    const config = { ...currentConfig(), ...usualSettings(currentConfig()) };
    const { hosts } = await planLogins(wayIn, [peer], { ...config, ...overrides }, sshConfig);
    return (await resolvePlanned(config, hosts, overrides))[0] as HostConfig;
  };

const withLogin = ({ entry, routes }: PlannedHost, login: Pick<HostEntry, 'user' | 'port'>): PlannedHost => ({
  entry: { ...entry, ...login },
  routes: routes?.map((route) => ({ ...route, entry: { ...route.entry, ...login } })),
});

/**
 * Returns the functions that find out how to reach a host that the config lacks. `currentConfig` returns the config
 * as it is now. `discovery` returns the logins that were planned from one named host, if the cluster was opened so.
 */
export const hostFinders = (
  currentConfig: () => ClusterConfig,
  overrides: Overrides,
  discovery: () => Discovery | null = () => null,
) => {
  const plannedByAddress = new Map<string, PlannedHost>();
  const planLogin = async (address: string): Promise<PlannedHost> => {
    const entry = currentConfig().hosts.find((host) => host.address === address);
    if (entry !== undefined) return { entry };
    return (await discovery()?.newHost(address)) ?? { entry: entryLikeOthers(currentConfig(), address) };
  };
  const resolveOne = async (planned: PlannedHost, options = overrides) =>
    (await resolvePlanned(currentConfig(), [planned], options))[0] as HostConfig;
  return {
    /** Returns the config for `[USER@]HOST`, and remembers its routes for `newEntry`. */
    hostAt: async (destination: string) => {
      const { address, ...login } = requireDestination(destination);
      const planned = withLogin(await planLogin(address), login);
      plannedByAddress.set(address, planned);
      return resolveOne(planned, { ...overrides, ...login });
    },
    /** Returns the config of a host, and of its routes, at its new address. */
    movedHost: (change: AddressChange) => {
      const configured = currentConfig().hosts.find(({ address }) => address === change.from);
      const entry = configured ?? entryLikeOthers(currentConfig(), change.from);
      const discovered = discovery()?.hosts.find((host) => host.entry.address === change.from);
      const routes = discovered?.routes?.map((route) => ({
        ...route,
        entry: withNewAddress(route.entry, change),
        expected: route.expected && { ...route.expected, ip: change.to },
      }));
      return resolveOne({ entry: withNewAddress(entry, change), routes });
    },
    /** Returns the entry to save for a host that `hostAt` has found. */
    newEntry: (address: string, route?: Route['kind']): HostEntry =>
      entryToSave(
        plannedByAddress.get(address) ?? { entry: entryLikeOthers(currentConfig(), address) },
        route,
      ),
  };
};
