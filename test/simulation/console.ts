import { resolveParams } from '../../source/cli/change/resolve-params.ts';
import type { Random } from '../../source/demo/world/random.ts';
import type { World } from '../../source/demo/world/world.ts';
import type { HostConfig, ListedPeer } from '../../source/host/inventory.ts';
import type { JournalEntry } from '../../source/journal/entry.ts';
import { openChangeService } from '../../source/session/change/service.ts';
import { createLockClient } from '../../source/session/lock/lock-client.ts';
import { createHostPoller } from '../../source/session/polling/host-poller.ts';
import { openSession } from '../../source/session/session.ts';
import { inventoryPeer } from '../support/cluster/inventory-peer.ts';
import { Route } from './world/connection.ts';
import type { Host } from './world/host.ts';
import { Process } from './world/process.ts';
import { Ssh, type Tap } from './world/ssh.ts';

export type Console = ReturnType<typeof openConsole>;

const unheard = { started: () => {}, ran: () => {}, answered: () => {} };

export type ConsoleParts = {
  readonly who: string;
  readonly world: World;
  readonly random: Random;
  readonly routes: readonly Route[];
  /** The addresses in its config. */
  readonly configured: readonly string[];
  /** The `host` of each address, if its config has one. */
  readonly loginOf?: (address: string) => string;
  /** What else its config says of the host with this address. */
  readonly settingsOf?: (address: string) => Partial<HostConfig> | undefined;
  /** Whether it is in the network for logins. It reaches only the addresses of one network. */
  readonly usesLogins?: boolean;
  /** Whether it reads the peers' audit logs, as a console with a dashboard does. */
  readonly readsAuditLogs?: boolean;
  /** Whether it calls hosts by their labels, as a console with screens does. */
  readonly hasLabels?: true;
  readonly tapOf: (host: Host) => Tap;
  readonly onEntry?: (entry: JournalEntry) => void;
  /** Opens a journal that is kept, in place of `onEntry`. */
  readonly openJournal?: Parameters<typeof openChangeService>[0]['openJournal'];
  /** Saves a new peer in its config. */
  readonly onAdded?: (address: string) => void;
  readonly cluster: string;
  /** How often it polls, in ms. Default: by chance. */
  readonly interval?: number;
};

/** The product's session, lock client and maintenance service on simulated ports. */
export const openConsole = ({
  who,
  world,
  random,
  routes,
  configured,
  loginOf = (address) => address,
  settingsOf,
  usesLogins,
  readsAuditLogs = false,
  hasLabels,
  tapOf,
  onEntry = () => {},
  onAdded = () => {},
  openJournal = () => ({ earlier: [], append: onEntry, close: () => {} }),
  cluster,
  // Slow polling costs less, and gives the checks older facts.
  interval = random.next() < 0.1 && !readsAuditLogs ? 2_000 : 10_000,
}: ConsoleParts) => {
  const clock = new Process(world, random);
  const links = new Map<string, Ssh>();
  const reachableAt = (host: Host) =>
    usesLogins ? [host.calledBy('login')] : [host.address, host.machine.host.address, host.calledBy('name')];
  /** The SSH host of each host that was polled. It stays when a resume renames the host. */
  const logins = new Map<string, string>();
  const routeTo = (address: string) =>
    routes.find(({ host }) => reachableAt(host).includes(logins.get(address) ?? address));
  const nowhere = new Ssh(Route.cutForGood(routes[0] as Route), clock, () => unheard);
  const ssh = (address: string): Ssh => {
    const [route, login] = [routeTo(address), logins.get(address) ?? address];
    if (route === undefined) return nowhere;
    const { host } = route;
    const leadsToHost = () => login !== host.address || login === host.machine.host.address;
    const link = links.get(login) ?? new Ssh(route, clock, tapOf(host), leadsToHost);
    links.set(login, link);
    return link;
  };
  const configOf = (address: string) =>
    inventoryPeer({ address, host: loginOf(address), ...settingsOf?.(address) });
  const hosts = configured.map(configOf);
  const findLogin = async ({ entry }: ListedPeer) =>
    inventoryPeer({ address: entry, host: entry, ...settingsOf?.(entry) });
  /** A member that was found is reached through another one, if its entry of PEERS leads nowhere from here. */
  const loginThroughPeer = (entry: string) =>
    routes.find(({ host }) => host.words.includes(entry))?.host.calledBy('login');
  const session = openSession({
    inventory: { cluster, color: null, readOnly: false, interval, quiet: 0, hosts, findLogin },
    clock,
    hasLabels,
    // A bad day is mostly waiting, in which each view is like the last.
    idleInterval: readsAuditLogs ? 4_000 : undefined,
    pollerOf: (peer) => {
      logins.set(peer.address, (peer.isFound && usesLogins && loginThroughPeer(peer.host)) || peer.host);
      return createHostPoller(
        {
          shell: ssh(peer.address),
          tunnel: ssh(peer.address),
          slowness: () => routeTo(peer.address)?.host.slowness(),
        },
        peer,
        clock,
        () => 'salt',
      );
    },
    history: {
      isWanted: () => readsAuditLogs,
      read: async ({ address }) => ({
        past: { readAt: clock.wall(), earlierBoots: [], contacts: [] },
        changes: { known: true, value: [...(routeTo(address)?.host.lock.log ?? [])] },
      }),
    },
    retryNow: () => {},
    close: async () => {},
  });
  // A lock draws the name of its session last.
  let lastName = '';
  const newName = () => {
    lastName = random.hex(10);
    return lastName;
  };
  const service = openChangeService({
    session,
    clock,
    lockClient: (ports) => createLockClient(ports, clock, newName),
    read: ssh,
    change: ssh,
    hostAt: async (address) => configOf(address),
    resolveParams: (kind, args) => resolveParams(kind, args, { ...session.snapshot(), read: ssh }),
    openJournal,
    who,
    host: 'desk',
    version: '0.0.0',
    onAdded,
  });
  const kill = () => {
    clock.isAlive = false;
    for (const { connection } of routes) connection?.close();
  };
  return {
    who,
    process: clock,
    session,
    service,
    ports: { read: ssh, change: ssh, clock },
    kill,
    lockSession: () => lastName,
  };
};
