import type { Clock, Millis } from '../base/time.ts';
import { buildView } from '../cluster/build-view.ts';
import { allHosts, changedHosts, type RunningChange } from '../cluster/cluster-view.ts';
import { trackPrimeWaits } from '../cluster/ipam/election.ts';
import { waitFactor } from '../cluster/slow-hosts.ts';
import type { TrafficTest } from '../cluster/traffic/traffic-test.ts';
import { trackFindingTimes } from '../findings/index.ts';
import { viewChanges } from '../findings/timeline/events.ts';
import { type HostEvent, type HostState, newHostState, updateHost } from '../host/host-state.ts';
import { type HostAddress, type HostConfig, type Inventory, isNewlyResolved } from '../host/inventory.ts';
import { wasRead, wasReadSince } from '../host/peer-state.ts';
import { differsOnlyInUsage } from '../weave/report-summary.ts';
import { waitUntil } from './emitter.ts';
import type { ClusterEvent, LogLines, Model, Session } from './model.ts';
import { type HistoryReader, watchHistories } from './polling/history.ts';
import type { RawAnswers } from './polling/host-poller.ts';
import { type HostPoller, startPolling } from './polling/polling.ts';

/** The dependencies of a session: the hosts, a way to poll each of them, and a clock. */
export type SessionParts = {
  readonly inventory: Inventory;
  /** Creates the poller of a host. */
  readonly pollerOf: (peer: HostConfig, raw?: RawAnswers) => HostPoller;
  readonly clock: Clock;
  /** Lets these hosts connect at once, although the last attempt failed a moment ago. */
  readonly retryNow: (ids?: readonly HostAddress[]) => void;
  readonly close: () => Promise<void>;
  /** How often the facts of each host are read. By default see `defaultReadInterval`. */
  readonly readInterval?: Millis;
  /** Set for the console, whose texts name hosts by their labels. */
  readonly hasLabels?: true;
  /** The last traffic test from before this session. */
  readonly lastTraffic?: TrafficTest | null;
  /** Reads what the hosts tell of their past, for the timeline. No host is asked until `isWanted`. */
  readonly history?: { readonly read: HistoryReader; readonly isWanted: () => boolean };
};

/** The time within which answers are collected into one new view. */
const groupTime: Millis = 50;
/** How long the view waits after a host's first answer, since the other logins need the processor. A tick ends the wait. */
const loginPause: Millis = 150;
const tick: Millis = 1000;
/** The pause before the next view, as a multiple of the time that the last one took. Keys are handled in between. */
const restFactor = 3;
/** How long the first polls may take. Until then, nothing is an event. */
const openingTime: Millis = 5000;
/** How long to wait for the PEERS files after a change. */
const maxFilesWait: Millis = 20_000;
/** How long `readAgain` waits for slow hosts. */
const maxReadWait: Millis = 10_000;
const maxEvents = 500;
const logLines = 40;

/**
 * Returns how often each host is read: every 15 s or 5 polls. In a large cluster it is up to 45 s, so that about three hosts are
 * read in a second. A host whose weave stops or starts is read at once.
 */
const defaultReadInterval = ({ interval, hosts }: Inventory): Millis =>
  Math.max(15_000, interval * 5, Math.min(45_000, hosts.length * 300));

/**
 * Opens a session, which polls the hosts of the inventory until it is stopped and keeps the cluster view and
 * the events up to date.
 */
export const openSession = (parts: SessionParts): Session => {
  const { clock } = parts;
  let { inventory } = parts;
  let hosts = new Map<HostAddress, HostState>();
  const updateHosts = (): void => {
    hosts = new Map(
      inventory.hosts.map((host) => {
        const state = hosts.get(host.address);
        return [host.address, state && !isNewlyResolved(state.peer, host) ? state : newHostState(host)];
      }),
    );
  };
  updateHosts();
  const pollers = new Map<HostAddress, HostPoller>();
  const pollerOf = (peer: HostConfig): HostPoller => {
    const poller = parts.pollerOf(peer);
    pollers.set(peer.address, poller);
    return poller;
  };
  const listeners = new Set<() => void>();
  let change: RunningChange | null = null;
  let lastChange: { readonly change: RunningChange; readonly endedAt: Millis } | null = null;
  /**
   * Returns the running change. One that ended still counts until the PEERS files were read again: they say who is a
   * member.
   */
  const currentChange = (): RunningChange | null => {
    if (change !== null || lastChange === null) return change;
    const { endedAt } = lastChange;
    const isOld = model.view.peers.some(({ id }) => {
      const reading = hosts.get(id)?.reading;
      return reading?.kind === 'facts' && reading.at < endedAt;
    });
    return isOld && clock.now() - endedAt < maxFilesWait * waitFactor(model.view) ? lastChange.change : null;
  };
  let traffic = parts.lastTraffic ?? undefined;
  let model: Model = {
    inventory,
    view: buildView(inventory.cluster, [...hosts.values()], {
      now: clock.now(),
      naming: inventory.naming,
      traffic,
    }),
    events: [],
    elections: new Map(),
    found: new Map(),
    logs: new Map(),
    traffic: { isRunning: false },
    now: clock.now(),
  };
  /** Whether some host was not polled yet. Until then the view changes only because we learn about the cluster. */
  let isOpening = true;
  const openedAt = clock.now();
  let cancelRebuild: (() => void) | null = null;
  let restsUntil: Millis = 0;

  /** The state of the lock as it was last read, and how often it has changed since the first time. */
  const lock = { state: null as string | null, changes: 0 };
  // A history needs no view of its own: the next tick shows it.
  const histories =
    parts.history &&
    watchHistories(parts.history.read, clock, (id, history) => {
      const host = hosts.get(id);
      if (host) hosts.set(id, { ...host, history: { ...host.history, problem: undefined, ...history } });
    });

  const publish = (next: Partial<Model>) => {
    model = { ...model, ...next, now: clock.now() };
    for (const listener of listeners) listener();
  };

  const rebuildIn = (delay: Millis): void => {
    cancelRebuild?.();
    cancelRebuild = clock.after(Math.max(delay, restsUntil - clock.now()), rebuild);
  };
  const rebuildSoon = (): void => {
    if (cancelRebuild === null) rebuildIn(groupTime);
  };

  const rebuild = () => {
    cancelRebuild?.();
    cancelRebuild = null;
    const started = clock.now();
    const before = model.view;
    const view = buildView(inventory.cluster, [...hosts.values()], {
      now: started,
      previous: before,
      change: currentChange(),
      traffic,
      labels: parts.hasLabels && (polling.isForChange() ? 'frozen' : 'current'),
    });
    const stamp = { at: started, wall: clock.wall() };
    const events: ClusterEvent[] = isOpening
      ? []
      : viewChanges(before, view).map((event) => ({ ...stamp, ...event }));
    isOpening &&= started - openedAt < openingTime && view.peers.some((peer) => peer.host.poll === null);
    publish({
      view,
      found: trackFindingTimes(view, model),
      elections: trackPrimeWaits(model.elections, before, view, started),
      events: events.length === 0 ? model.events : [...events.reverse(), ...model.events].slice(0, maxEvents),
    });
    // Spares that became members were polled slowly until now.
    const spares = before.outside.map(({ peer }) => peer.address);
    polling.pollNow(spares.filter((id) => view.peers.some((peer) => peer.id === id)));
    // The first dashboard and the first readings come first.
    const isSettled = view.peers.every(wasRead) || started - openedAt > openingTime;
    if (isSettled && parts.history?.isWanted()) histories?.update(view, lock.changes);
    const ended = clock.now();
    restsUntil = ended + Math.min(restFactor * (ended - started), tick);
  };

  const readInterval = parts.readInterval ?? defaultReadInterval(inventory);
  let askedAt = Number.NEGATIVE_INFINITY;
  /**
   * Whether an answer needs no new view before the next tick: it is a routine reading, or the same report apart from
   * the usage of addresses, and nobody waits for it.
   */
  const canWaitForTick = (
    { poll, reading }: HostState,
    event: Exclude<HostEvent, { kind: 'polling' }>,
  ): boolean => {
    // Ticks can't keep such a pace, and `status --watch --json` prints a line for each interval.
    if (inventory.interval % tick !== 0) return false;
    if (model.view.change !== null || clock.now() - askedAt < tick || poll?.kind !== 'report') return false;
    return event.kind === 'polled'
      ? event.result.kind === 'report' && differsOnlyInUsage(event.result.report, poll.report)
      : reading?.kind === event.reading.kind && event.reading.at - reading.at > readInterval * 0.8;
  };

  const beingPolled = new Set<HostAddress>();
  const onEvent = (event: HostEvent) => {
    const host = hosts.get(event.id);
    if (host === undefined) return;
    hosts.set(event.id, updateHost(host, event));
    // Nothing new to show yet. If the poll takes long, the next tick shows that.
    if (event.kind === 'polling') {
      beingPolled.add(event.id);
      return;
    }
    if (event.kind === 'polled') beingPolled.delete(event.id);
    if (canWaitForTick(host, event)) return;
    if (event.kind === 'polled' && beingPolled.size === 0) {
      // No more answers will come soon.
      if (isOpening) restsUntil = 0;
      rebuildIn(0);
    } else if (event.kind === 'polled' && isOpening && host.poll === null) rebuildIn(loginPause);
    else rebuildSoon();
  };

  const setLog = (id: HostAddress, log: LogLines) => publish({ logs: new Map(model.logs).set(id, log) });

  const onTick = () => {
    // Some rules depend on how long something lasts.
    if (cancelRebuild === null || isOpening) rebuild();
    cancelTick = clock.after(tick, onTick);
  };

  const polling = startPolling(
    inventory.hosts,
    pollerOf,
    {
      interval: inventory.interval,
      readInterval,
      isSpare: (id) => model.view.outside.some(({ peer }) => peer.address === id),
    },
    clock,
    onEvent,
  );
  let cancelTick = clock.after(tick, onTick);

  const subscribe: Session['subscribe'] = (listener) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };

  return {
    snapshot: () => model,
    subscribe,
    pollNow: (ids) => {
      askedAt = clock.now();
      parts.retryNow(ids);
      polling.pollNow(ids);
    },
    pollFast: polling.pollFast,
    postponeReadings: polling.postponeReadings,
    pollForChange: polling.pollForChange,
    readAgain: async (ids) => {
      const since = clock.now();
      const isRead = () =>
        allHosts(model.view).every(
          ({ peer, reading }) => !ids.includes(peer.address) || (reading?.at ?? 0) > since,
        );
      askedAt = since;
      polling.readNow(ids);
      await waitUntil(
        { subscribe },
        () => isRead() || clock.now() - since > maxReadWait * waitFactor(model.view) || null,
      );
    },
    trackTrafficTest: (testing) => {
      publish({ traffic: { isRunning: true } });
      void testing.then((test) => {
        traffic = test;
        model = { ...model, traffic: { isRunning: false } };
        rebuild();
      });
    },
    readLog: (id) => {
      const poller = pollers.get(id);
      if (poller === undefined || model.logs.get(id)?.kind === 'asking') return;
      // Only one log is on the screen, so earlier ones are dropped.
      publish({ logs: new Map([[id, { kind: 'asking' }]]) });
      void poller.log(logLines).then((log) => setLog(id, log));
    },
    setInventory: (next) => {
      inventory = next;
      updateHosts();
      polling.setHosts(next.hosts);
      for (const id of beingPolled) if (!hosts.has(id)) beingPolled.delete(id);
      publish({ inventory });
      rebuildSoon();
    },
    setChange: (next) => {
      const isSame = next?.kind === change?.kind && changedHosts(next).join() === changedHosts(change).join();
      if (isSame && next?.isPeer === undefined) return;
      if (change !== null && next === null) {
        lastChange = { change, endedAt: clock.now() };
        polling.readNow();
      }
      change = next;
      if (next?.isPeer === undefined) return rebuildSoon();
      // The screen that says "done" counts the peers, too.
      rebuild();
    },
    setLockState: (state) => {
      if (lock.state !== null && state !== lock.state) lock.changes += 1;
      lock.state = state;
    },
    filesRead: () => {
      const since = change === null && lastChange !== null ? lastChange.endedAt : Number.NEGATIVE_INFINITY;
      const { peers, outside } = model.view;
      // A host that was just added is in the next view.
      if (peers.length + outside.length < hosts.size) return false;
      return peers.every(wasReadSince(since)) && outside.every((host) => wasRead({ host }));
    },
    stop: async () => {
      cancelTick();
      cancelRebuild?.();
      polling.stop();
      histories?.stop();
      listeners.clear();
      await parts.close();
    },
  };
};
