import packageJson from '../../../package.json' with { type: 'json' };
import { allHosts } from '../../cluster/cluster-view.ts';
import type { TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import { systemClock } from '../../disk/clock.ts';
import { journalFolder, openJournal } from '../../disk/journal.ts';
import { saveLastTraffic } from '../../disk/last-traffic.ts';
import type { HostAddress, Inventory, Route } from '../../host/inventory.ts';
import type { Journal } from '../../ports.ts';
import type { ChangeService } from '../../session/change/model.ts';
import { openChangeService } from '../../session/change/service.ts';
import { createLockClient } from '../../session/lock/lock-client.ts';
import type { Session } from '../../session/model.ts';
import { openSession } from '../../session/session.ts';
import { localIdentity, newUniqueId } from '../../ssh/local-identity.ts';
import { resolveParams } from '../change/resolve-params.ts';
import type { Cluster } from './cluster.ts';
import { type Connections, connect, outsideHostReacher } from './connect.ts';

/** Connects to the cluster and polls it while `work` runs, then closes the connections. */
export const withSession = async <T>(
  inventory: Inventory,
  work: (session: Session, connections: Connections) => Promise<T>,
): Promise<T> => {
  const connections = await connect(inventory);
  const session = openSession(connections.parts);
  return work(session, connections).finally(session.stop);
};

/** Returns which of its routes has led to a host; undefined if none has, or if there was no choice. */
export const routeInUse = (session: Session, id: HostAddress): Route | undefined =>
  allHosts(session.snapshot().view).find(({ peer }) => peer.address === id)?.poll?.route;

/** Returns a function that saves a traffic test on disk, as the last one of the session's cluster. */
export const createTrafficKeeper =
  (session: Session) =>
  (test: TrafficTest): void =>
    saveLastTraffic(session.snapshot().inventory, test);

/** Whether this is a demo cluster, also one that `demo --headless` runs. No real peer has a loopback address. */
const isDemoCluster = ({ cluster, hosts }: Inventory): boolean =>
  cluster.startsWith('demo-') && hosts.some(({ address }) => address.startsWith('127.77.'));

/** Opens the log of a change. That of a demo cluster is marked, which keeps it out of `history`. */
export const openLog = (inventory: Inventory, run: string): Journal => {
  const log = openJournal(journalFolder(), run);
  if (!isDemoCluster(inventory)) return log;
  return {
    ...log,
    append: (entry) => log.append(entry.kind === 'opened' ? { ...entry, demo: true } : entry),
  };
};

/**
 * Creates the service that plans and runs changes, with the real clock, lock client and log files. `resume`: what to
 * tell a person who wants to resume a change. `onTrafficTested`: what becomes of the traffic tests of a change.
 */
export const createChangeService = (
  connections: Connections,
  session: Session,
  {
    hostAt,
    addHost,
    movedHost,
    moveHost,
    onCreated,
  }: Pick<Cluster, 'hostAt' | 'addHost' | 'movedHost' | 'moveHost' | 'onCreated'>,
  resume?: string,
  onTrafficTested = createTrafficKeeper(session),
): ChangeService =>
  openChangeService({
    session,
    clock: systemClock,
    lockClient: (ports) => createLockClient(ports, systemClock, newUniqueId),
    read: connections.read,
    change: connections.change,
    resolveParams: (kind, args) =>
      resolveParams(kind, args, {
        ...session.snapshot(),
        read: connections.read,
        reachHost: outsideHostReacher(connections, hostAt),
      }),
    hostAt,
    openJournal: (run) => openLog(session.snapshot().inventory, run),
    ...localIdentity(),
    version: packageJson.version,
    resume,
    onTrafficTested,
    onAdded: (id, clusterAddress) => addHost(id, { clusterAddress, route: routeInUse(session, id)?.kind }),
    onCreated: () => onCreated?.((id) => routeInUse(session, id)?.kind),
    movedHost,
    onMoved: moveHost,
  });
