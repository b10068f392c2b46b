import type { Clock, Millis } from '../base/time.ts';
import { mayShareAddress } from '../cluster/address-holders.ts';
import { buildView } from '../cluster/build-view.ts';
import { allHosts, type ClusterView } from '../cluster/cluster-view.ts';
import { currentNaming } from '../cluster/describe/naming.ts';
import { hostsInMaintenance } from '../cluster/maintenance.ts';
import { waitFactor } from '../cluster/slow-hosts.ts';
import type { TrafficTest } from '../cluster/traffic/traffic-test.ts';
import type { HistoryPart } from '../host/history.ts';
import type { HostEvent } from '../host/host-state.ts';
import type { HostAddress, HostConfig, Inventory } from '../host/inventory.ts';
import { wasRead, wasReadSince } from '../host/peer-state.ts';
import type { RetryOptions } from '../ports.ts';
import { waitForCondition } from './emitter.ts';
import type { Session } from './model.ts';
import { type HistoryReader, watchHistories } from './polling/history.ts';
import { awaitsLogin, searchHosts } from './polling/host-search.ts';
import type { PollingParts } from './polling/poll-once.ts';
import { type HostPoller, startPolling } from './polling/polling.ts';
import { createAlarmGate } from './view/alarm-gate.ts';
import { createChangeTracker } from './view/change-tracker.ts';
import { createHostStates } from './view/host-states.ts';
import { createMaintenanceTracker } from './view/maintenance-tracker.ts';
import { createModelStore, type ModelStore } from './view/model-store.ts';
import { createRecordKeeper } from './view/record-keeper.ts';
import { startViewTimer } from './view/view-timer.ts';

// Answers flow one way: `polling` fetches them, `hosts` keeps the latest of each host, `timer` decides when to
// `rebuild` the view of the cluster from them, and `store` publishes it to the screens.

/** The dependencies of a session: the hosts, a way to poll each of them, and a clock. */
export type SessionParts = PollingParts & {
  /** Lets these hosts connect at once, although the last attempt failed a moment ago. */
  readonly retryNow: (ids?: readonly HostAddress[], options?: RetryOptions) => void;
  readonly close: () => Promise<void>;
  /** How often the facts of each host are read. By default see `defaultReadInterval`. */
  readonly readInterval?: Millis;
  /** How often the view is rebuilt without news; by default every second. */
  readonly idleInterval?: Millis;
  /** Set for the console, whose texts name hosts by their labels. */
  readonly hasLabels?: true;
  /** The last traffic test from before this session. */
  readonly lastTraffic?: TrafficTest | null;
  /** Returns the last traffic test that any console on this machine has saved. */
  readonly loadTraffic?: (inventory: Inventory) => TrafficTest | null;
  /** Reads what the hosts tell of their past, for the timeline. No host is asked until `isWanted`. */
  readonly history?: { readonly read: HistoryReader; readonly isWanted: () => boolean };
};

/** How long `readAgain` waits for slow hosts. */
const maxReadWait: Millis = 10_000;
/** How often the session looks for a traffic test of another console. */
const trafficLoadInterval: Millis = 5_000;
const logLines = 40;

/**
 * Returns how often each host is read: every 15 s or 5 polls. In a large cluster it is up to 45 s, so that about three
 * hosts are read in a second. A host whose weave stops or starts is read at once.
 */
const defaultReadInterval = ({ interval, hosts }: Inventory): Millis =>
  Math.max(15_000, interval * 5, Math.min(45_000, hosts.length * 300));

/** Whether a host is no member of the cluster. */
const isSpare = ({ outside }: ClusterView, id: HostAddress): boolean =>
  outside.some(({ peer }) => peer.address === id);

/** Waits until the view has readings of these hosts from after `since`, or they are overdue. */
const untilReadAfter = (store: ModelStore, ids: readonly HostAddress[], since: Millis, clock: Clock) =>
  waitForCondition(store, () => {
    const { view } = store.snapshot();
    const wanted = allHosts(view).filter(({ peer }) => ids.includes(peer.address));
    const isRead = wanted.every(({ reading }) => (reading?.at ?? 0) > since);
    const isOverdue = clock.now() - since > maxReadWait * waitFactor(view);
    return isRead || isOverdue;
  });

/** Reads the log of a host's unit into the model. Only one log is on the screen, so earlier ones are dropped. */
const readUnitLog = async (
  store: ModelStore,
  id: HostAddress,
  poller: HostPoller | undefined,
): Promise<void> => {
  if (poller === undefined || store.snapshot().logs.get(id)?.kind === 'asking') return;
  store.publish({ logs: new Map([[id, { kind: 'asking' }]]) });
  const log = await poller.log(logLines);
  store.publish({ logs: new Map(store.snapshot().logs).set(id, log) });
};

/** Whether all members were read since the time `since`, and all other hosts at least once. */
const areFilesRead = (
  { peers, outside, awaitsRecords }: ClusterView,
  hostCount: number,
  since: Millis,
): boolean => {
  // Records may show that a silent host is a member.
  if (awaitsRecords) return false;
  // A host that was just added is missing from this view, so it can't count as read.
  if (peers.length + outside.length < hostCount) return false;
  return peers.every(wasReadSince(since)) && outside.every((host) => wasRead({ host }));
};

/**
 * Opens a session, which polls the hosts of the inventory until it is stopped and keeps the cluster view and
 * the events up to date.
 */
export const openSession = (parts: SessionParts): Session => {
  const { clock, inventory, idleInterval, readInterval = defaultReadInterval(inventory) } = parts;
  let traffic = parts.loadTraffic?.(inventory) ?? parts.lastTraffic ?? undefined;
  let trafficLoadedAt = clock.now();
  let isStopped = false;
  /** Has one entry for each call of `pauseHistories` that is still in effect. */
  const historyPauses = new Map<symbol, readonly HistoryPart[]>();
  /** The lock's last known state, and how often it has changed. Each time, the hosts' audit logs are read again. */
  const lock = { state: null as string | null, changes: 0 };
  const pollers = new Map<HostAddress, HostPoller>();
  const hosts = createHostStates(inventory.hosts);
  const change = createChangeTracker(hosts, clock);
  const maintenance = createMaintenanceTracker(clock);
  const alarms = createAlarmGate(clock, () => {
    if (!isStopped) timer.rebuildSoon();
  });
  const firstView = buildView(inventory.cluster, hosts.all(), {
    now: clock.now(),
    naming: inventory.naming,
    traffic,
  });
  const store = createModelStore(inventory, firstView, clock);
  const { snapshot, subscribe, isOpening } = store;
  // A history needs no view of its own: the next tick shows it.
  const histories = parts.history && watchHistories(parts.history.read, clock, hosts.addHistory);

  const records = createRecordKeeper({
    clock,
    store: parts.identityStore,
    pollerOf: ({ address }) => pollers.get(address),
    onRead: () => {
      if (!isStopped) timer.rebuildSoon();
    },
  });

  /** Hosts keep their labels while a plan or a change is open. */
  const labelMode = (): 'frozen' | 'current' | undefined => {
    if (!parts.hasLabels) return undefined;
    return polling.isForChange() ? 'frozen' : 'current';
  };

  const takeNewerTraffic = (now: Millis): void => {
    if (now - trafficLoadedAt < trafficLoadInterval) return;
    trafficLoadedAt = now;
    const saved = parts.loadTraffic?.(snapshot().inventory);
    if (saved && saved.wall > (traffic?.wall ?? 0)) traffic = saved;
  };

  const watchHosts = (next: Inventory): void => {
    hosts.setHosts(next.hosts);
    // Creating a poller registers the host with the connections, so that a request for it fails as unsent.
    for (const peer of next.hosts.filter(awaitsLogin)) parts.pollerOf(peer);
    polling.setHosts(next.hosts.filter((peer) => !awaitsLogin(peer)));
    store.update({ inventory: next });
  };

  const setInventory = (next: Inventory): void => {
    watchHosts(next);
    store.publish({});
    timer.rebuildSoon();
  };

  const setLogin = (resolved: HostConfig): void => {
    if (isStopped) return;
    const { inventory: current } = snapshot();
    const isAwaited = (host: HostConfig) =>
      host.address === resolved.address && host.unresolved !== undefined;
    setInventory({ ...current, hosts: current.hosts.map((host) => (isAwaited(host) ? resolved : host)) });
  };

  /** Watches the members that the view lacks, and returns whether there are any. */
  const followMembers = (view: ClusterView): boolean => {
    const update = searchHosts(snapshot().inventory, view);
    if (update === null) return false;
    watchHosts(update.inventory);
    for (const login of update.logins) void login.then(setLogin);
    return true;
  };

  const rebuild = (): void => {
    const now = clock.now();
    takeNewerTraffic(now);
    const previous = snapshot().view;
    const build = () =>
      buildView(snapshot().inventory.cluster, hosts.all(), {
        now,
        previous,
        change: change.current(previous),
        maintenance: maintenance.current(previous),
        naming: currentNaming(snapshot().inventory, previous),
        traffic,
        labels: labelMode(),
        ...records.forView(),
      });
    let view = build();
    if (records.update(previous, view, store.isSettled(view))) view = build();
    if (followMembers(view)) view = build();
    // A plan or a change of this console needs each answer at once.
    const mayWait = store.isSettled(previous) && !isOpening() && !polling.isForChange();
    if (mayWait && alarms.holdsBack(previous, view)) return;
    store.publishView(view, now);
    // Spares that became members were polled slowly until now.
    polling.pollNow(view.peers.map(({ id }) => id).filter((id) => isSpare(previous, id)));
    // Histories wait until the first readings are in, so that they don't delay the dashboard.
    if (store.isSettled(view) && parts.history?.isWanted())
      histories?.update(view, lock.changes, [...historyPauses.values()].flat());
  };

  const onEvent = (event: HostEvent): void => {
    const before = hosts.get(event.id);
    hosts.apply(event);
    // The start of a poll is nothing to show. If it takes long, the next tick shows that.
    if (before !== undefined && event.kind !== 'polling') timer.onAnswer(before, event);
  };

  const createPoller = (peer: HostConfig): HostPoller => {
    const poller = parts.pollerOf(peer);
    pollers.set(peer.address, poller);
    return poller;
  };

  const pace = {
    interval: inventory.interval,
    readInterval,
    isSpare: (id: HostAddress) => isSpare(snapshot().view, id),
    isSuspect: (id: HostAddress) => mayShareAddress(snapshot().view, id),
  };
  const polling = startPolling(inventory.hosts, createPoller, pace, clock, onEvent);
  const timer = startViewTimer({
    clock,
    hosts,
    readInterval,
    idleInterval,
    model: snapshot,
    isOpening,
    rebuild,
  });

  return {
    snapshot,
    subscribe,
    pollNow: (ids, options) => {
      timer.expectAnswers();
      parts.retryNow(ids, options);
      polling.pollNow(ids);
      if (options?.isManual) polling.readNow(ids);
    },
    pollFast: polling.pollFast,
    postponeReadings: () => polling.postponeReadings(waitFactor(snapshot().view)),
    pauseHistories: (paused) => {
      const pause = Symbol();
      historyPauses.set(pause, paused);
      return () => void historyPauses.delete(pause);
    },
    pollForChange: polling.pollForChange,
    readAgain: async (ids) => {
      const since = clock.now();
      timer.expectAnswers();
      polling.readNow(ids);
      await untilReadAfter(store, ids, since, clock);
    },
    trackTrafficTest: (testing) => {
      store.publish({ traffic: { isRunning: true, since: clock.now() } });
      void testing.then((test) => {
        traffic = test;
        store.update({ traffic: { isRunning: false } });
        timer.rebuildNow();
      });
    },
    readLog: (id) => void readUnitLog(store, id, pollers.get(id)),
    setInventory,
    setLogin,
    setChange: (next) => {
      const isNews = change.set(next);
      if (!isNews) return;
      // A change has ended, and may have edited the hosts' files.
      if (next === null) polling.readNow();
      // `isPeer` is set once a host was added or removed. The "done" screen must show the new count at once.
      if (next?.isPeer !== undefined) timer.rebuildNow();
      else timer.rebuildSoon();
    },
    setMaintenance: (news) => {
      if (news === undefined) return;
      const { isNews, over } = maintenance.set(news);
      // A change of this console polls and reads its hosts itself.
      if (!isNews || polling.isForChange()) return;
      if (over) {
        const ids = [...hostsInMaintenance({ ...snapshot().view, maintenance: over.work })];
        parts.retryNow(ids);
        polling.pollNow();
        polling.readNow(over.isLast ? undefined : ids);
      }
      timer.rebuildSoon();
    },
    askLockFirst: alarms.use,
    setLockState: (state) => {
      if (lock.state !== null && state !== lock.state) lock.changes += 1;
      lock.state = state;
    },
    addSightings: (sightings = []) => {
      if (records.carry(sightings)) timer.rebuildNow();
    },
    filesRead: () => areFilesRead(snapshot().view, hosts.all().length, change.filesChangedAt()),
    stop: async () => {
      isStopped = true;
      timer.stop();
      polling.stop();
      histories?.stop();
      store.close();
      await parts.close();
    },
  };
};
