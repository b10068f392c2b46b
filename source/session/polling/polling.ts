import { createQueue, type Queue } from '../../base/queue.ts';
import type { Clock, Millis } from '../../base/time.ts';
import { answerKind, type HostEvent, type HostReading, type PollResult } from '../../host/host-state.ts';
import { type HostAddress, type HostConfig, isNewlyResolved } from '../../host/inventory.ts';
import type { LogLines } from '../model.ts';

/** Fetches weave's report, the facts and the log of one host. No method rejects: a failure is returned as a result. */
export interface HostPoller {
  /**
   * Asks weave for its report. `onlyWatching`: no check of a change reads it, so a summary may confirm the last one.
   */
  poll(onlyWatching?: boolean): Promise<PollResult>;
  /** Reads the host's files, its unit and its container. */
  read(): Promise<HostReading>;
  /** Reads the last lines of the unit's log. */
  log(lines: number): Promise<LogLines>;
}

/** The shortest time between two polls, or two readings, of a host. */
type Pace = { readonly interval: Millis; readonly readInterval: Millis };
type HostPace = Pace & { readonly onlyWatching: boolean };

/** The polling interval for hosts that are no members. */
const slowInterval: Millis = 30_000;
/** The polling interval while a person waits for something. Each change is then visible within about a second. */
const fastInterval: Millis = 700;
/** How long the first readings wait until all hosts were polled. They would compete with the other logins. */
const readingsWait: Millis = 1500;
/** What that wait is reset to after each host's first answer. Hosts that are later than this probably hang. */
const stragglersWait: Millis = 500;
/** The pause between the starts of two readings. */
const readingsGap: Millis = 20;
/**
 * The time limit of `postponeReadings`. It lets the dashboard show the state of the unit if a restart of weave hangs.
 */
const maxPostponement: Millis = 15_000;
/** A host is read again soon while its unit starts or stops, but only so many times in a row. */
const transitionInterval: Millis = 2000;
const maxTransitionReadings = 5;
/**
 * How many polls start together; the next ones start `pollsGap` later. Otherwise their answers would delay key presses.
 */
const pollsAtOnce = 10;
const pollsGap: Millis = 1;

const isInTransition = (reading: HostReading): boolean =>
  reading.kind === 'facts' &&
  reading.facts.unit.known &&
  ['activating', 'deactivating', 'reloading'].includes(reading.facts.unit.value.active);

/**
 * Returns a loop that calls `ask` again and again, one call at a time. `onAnswer` returns the delay until the next
 * call. `start` makes a call at once, and `now` as soon as the queue allows.
 */
const repeat = <T>(
  ask: () => Promise<T>,
  onAnswer: (answer: T) => Millis,
  queue: Queue,
  clock: Clock,
): Readonly<Record<'start' | 'now' | 'stop', () => void>> => {
  let isAsking = false;
  let isRequestedAgain = false;
  let stopped = false;
  let cancel = () => {};
  const run = async (): Promise<void> => {
    if (stopped) return;
    if (isAsking) {
      isRequestedAgain = true;
      return;
    }
    isAsking = true;
    cancel();
    const answer = await ask();
    isAsking = false;
    if (stopped) return;
    const delay = onAnswer(answer);
    cancel = clock.after(isRequestedAgain ? 0 : delay, now);
    isRequestedAgain = false;
  };
  const now = (): void => void queue(run);
  return {
    start: () => void run(),
    now,
    stop: () => {
      stopped = true;
      cancel();
    },
  };
};

/** Polls a host at each interval. Reads it less often, and whenever its weave stops or comes back. */
const watchHost = (
  peer: HostConfig,
  poller: HostPoller,
  pace: () => HostPace,
  queues: { readonly polls: Queue; readonly readings: Queue },
  clock: Clock,
  emit: (event: HostEvent) => void,
) => {
  const id = peer.address;
  let transitions = 0;
  const readings = repeat(
    () => poller.read(),
    (reading) => {
      emit({ kind: 'read', id, reading });
      transitions = isInTransition(reading) ? transitions + 1 : 0;
      const { readInterval } = pace();
      const isSoon = transitions > 0 && transitions <= maxTransitionReadings;
      const delay = isSoon ? Math.min(transitionInterval, readInterval) : readInterval;
      return delay * (0.9 + 0.2 * clock.random());
    },
    queues.readings,
    clock,
  );
  let started: Millis = 0;
  let lastAnswerKind: string | null = null;
  const polls = repeat(
    () => {
      started = clock.now();
      emit({ kind: 'polling', id, at: started });
      return poller.poll(pace().onlyWatching);
    },
    (result) => {
      emit({ kind: 'polled', id, result });
      const isReachable = result.kind !== 'silent' || result.why.layer === 'weave';
      if (isReachable && lastAnswerKind !== answerKind(result)) readings.now();
      lastAnswerKind = answerKind(result);
      return Math.max(0, started + pace().interval - clock.now());
    },
    queues.polls,
    clock,
  );
  return {
    peer,
    start: polls.start,
    poll: polls.now,
    read: readings.now,
    stop: () => {
      polls.stop();
      readings.stop();
    },
  };
};

/**
 * Starts to poll and read all hosts, each at its own pace, and passes every answer to `emit`. `Session` documents most
 * methods.
 */
export const startPolling = (
  hosts: readonly HostConfig[],
  pollerOf: (peer: HostConfig) => HostPoller,
  { interval, readInterval, isSpare }: Pace & { readonly isSpare: (id: HostAddress) => boolean },
  clock: Clock,
  emit: (event: HostEvent) => void,
) => {
  const unpolled = new Set(hosts.map(({ address }) => address));
  const { promise: canRead, resolve: startReadings } = Promise.withResolvers<void>();
  let cancelWait = clock.after(readingsWait, startReadings);
  const onEvent = (event: HostEvent): void => {
    emit(event);
    if (event.kind !== 'polled' || !unpolled.delete(event.id)) return;
    cancelWait();
    cancelWait = clock.after(unpolled.size === 0 ? readingsGap : stragglersWait, startReadings);
  };
  const polls = createQueue(pollsAtOnce, { clock, gap: pollsGap });
  const spaced = createQueue(1, { clock, gap: readingsGap });
  const postponements = new Set<Promise<void>>();
  const readings: Queue = async (task) => {
    await canRead;
    if (postponements.size > 0) await Promise.all(postponements);
    return spaced(task);
  };

  const fastPollRequests = new Set<symbol>();
  const hostsOfOpenChanges = new Set<readonly HostAddress[]>();
  const isPolledRarely = (id: HostAddress): boolean =>
    isSpare(id) && ![...hostsOfOpenChanges].some((ids) => ids.includes(id));
  const paceOf = (id: HostAddress): HostPace => {
    const memberInterval = fastPollRequests.size > 0 ? Math.min(interval, fastInterval) : interval;
    const hostInterval = isPolledRarely(id) ? Math.max(interval, slowInterval) : memberInterval;
    return {
      interval: hostInterval,
      readInterval: Math.max(readInterval, hostInterval),
      onlyWatching: hostsOfOpenChanges.size === 0,
    };
  };

  const watched = new Map<HostAddress, ReturnType<typeof watchHost>>();
  /** Polls at once. Default: all members, and the spares of `pollForChange`. */
  const pollNow = (
    ids: readonly HostAddress[] = [...watched.keys()].filter((id) => !isPolledRarely(id)),
  ): void => {
    for (const id of ids) watched.get(id)?.poll();
  };
  const setHosts = (wanted: readonly HostConfig[]): void => {
    const peers = new Map(wanted.map((peer) => [peer.address, peer]));
    for (const [id, host] of watched) {
      const peer = peers.get(id);
      if (peer !== undefined && !isNewlyResolved(host.peer, peer)) continue;
      host.stop();
      watched.delete(id);
    }
    const added = wanted.filter(({ address }) => !watched.has(address));
    for (const peer of added) {
      const id = peer.address;
      const pace = () => paceOf(id);
      watched.set(id, watchHost(peer, pollerOf(peer), pace, { polls, readings }, clock, onEvent));
    }
    // The first polls bypass the queue, so that each sshd can prepare its login while the screens load.
    for (const { address } of added) watched.get(address)?.start();
  };
  setHosts(hosts);

  return {
    setHosts,
    pollNow,
    readNow: (ids: readonly HostAddress[] = [...watched.keys()]) => {
      for (const id of ids) watched.get(id)?.read();
    },
    pollFast: () => {
      const watcher = Symbol();
      fastPollRequests.add(watcher);
      pollNow();
      return () => void fastPollRequests.delete(watcher);
    },
    postponeReadings: () => {
      const { promise, resolve } = Promise.withResolvers<void>();
      const end = (): void => {
        cancelLimit();
        postponements.delete(promise);
        resolve();
      };
      const cancelLimit = clock.after(maxPostponement, end);
      postponements.add(promise);
      return end;
    },
    pollForChange: (ids: readonly HostAddress[]) => {
      hostsOfOpenChanges.add(ids);
      pollNow(ids);
      return () => void hostsOfOpenChanges.delete(ids);
    },
    /** Whether a plan or a change is open. */
    isForChange: () => hostsOfOpenChanges.size > 0,
    stop: () => {
      cancelWait();
      for (const host of watched.values()) host.stop();
    },
  };
};
