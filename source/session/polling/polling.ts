import { createQueue, type Queue } from '../../base/queue.ts';
import type { Clock, Millis } from '../../base/time.ts';
import { answerKind, type FactsReading, type HostEvent, type PollResult } from '../../host/host-state.ts';
import type { IdentityRecord } from '../../host/identity-record.ts';
import { type HostAddress, type HostConfig, isNewlyResolved } from '../../host/inventory.ts';
import type { LogLines } from '../model.ts';
import { createReadingQueue } from './reading-queue.ts';
import { type HostReader, repeatReadings } from './readings.ts';
import { repeat } from './repeat.ts';

// A poll fetches weave's report, which is cheap. A reading runs a script that collects the host's facts, which is not.
// A spare is a host of the config that is no member of the cluster.

/** Fetches weave's report, the facts and the log of one host. No method rejects: a failure is returned as a result. */
export interface HostPoller extends HostReader {
  /**
   * Asks weave for its report. `onlyWatching`: no maintenance depends on the answer, so it is enough to
   * ask for a short summary that confirms the last report.
   */
  poll(onlyWatching?: boolean): Promise<PollResult>;
  /** Reads the last lines of the unit's log. */
  log(lines: number): Promise<LogLines>;
  /** Reads from weave's log which peer was linked at which address; null if that fails. A snapshot has no such log. */
  links?(reading: FactsReading): Promise<readonly IdentityRecord[] | null>;
}

/** The shortest time between two polls, or two readings, of a host. */
type Pace = { readonly interval: Millis; readonly readInterval: Millis };
type HostPace = Pace & { readonly onlyWatching: boolean; readonly isSuspect: () => boolean };
/** `isSuspect`: only further readings of this host can confirm or clear a fault. */
type HostTraits = Readonly<Record<'isSpare' | 'isSuspect', (id: HostAddress) => boolean>>;

/** The polling interval for hosts that are no members. */
const slowInterval: Millis = 30_000;
/** The polling interval while a person waits for something. Each change is then visible within about a second. */
const fastInterval: Millis = 700;
/**
 * How many polls start together; the next ones start `pollsGap` later. Otherwise their answers would delay key presses.
 */
const pollsAtOnce = 10;
const pollsGap: Millis = 1;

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
  let doesWeaveAnswer = false;
  const readings = repeatReadings(
    poller,
    () => ({ readInterval: pace().readInterval, isCalm: doesWeaveAnswer && !pace().isSuspect() }),
    (reading) => emit({ kind: 'read', id, reading }),
    queues.readings,
    clock,
  );
  let pollStartedAt: Millis = 0;
  let lastAnswerKind: string | null = null;
  const polls = repeat(
    () => {
      pollStartedAt = clock.now();
      emit({ kind: 'polling', id, at: pollStartedAt });
      return poller.poll(pace().onlyWatching);
    },
    (result) => {
      emit({ kind: 'polled', id, result });
      doesWeaveAnswer = result.kind === 'report';
      // A reading needs only SSH, which also works if the poll got through to the host and weave didn't answer.
      const doesSshWork = result.kind !== 'silent' || result.why.layer === 'weave';
      if (doesSshWork && lastAnswerKind !== answerKind(result)) readings.askSoon();
      lastAnswerKind = answerKind(result);
      return Math.max(0, pollStartedAt + pace().interval - clock.now());
    },
    queues.polls,
    clock,
  );
  return {
    peer,
    start: polls.start,
    poll: polls.askSoon,
    read: readings.askSoon,
    stop: () => {
      polls.stop();
      readings.stop();
    },
  };
};

/** Starts to poll and read all hosts, each at its own pace, and passes every answer to `emit`. */
export const startPolling = (
  hosts: readonly HostConfig[],
  pollerOf: (peer: HostConfig) => HostPoller,
  { interval, readInterval, isSpare, isSuspect }: Pace & HostTraits,
  clock: Clock,
  emit: (event: HostEvent) => void,
) => {
  const readingQueue = createReadingQueue(hosts, clock);
  const queues = {
    polls: createQueue(pollsAtOnce, { clock, gap: pollsGap }),
    readings: readingQueue.enqueue,
  };
  const onEvent = (event: HostEvent): void => {
    emit(event);
    if (event.kind === 'polled') readingQueue.onPolled(event.id);
  };

  // Each set has one entry for each call of `pollFast` or `pollForChange` that is still in effect.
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
      isSuspect: () => isSuspect(id),
    };
  };

  const watched = new Map<HostAddress, ReturnType<typeof watchHost>>();
  /** Polls at once. Default: all members, and the spares of `pollForChange`. */
  const pollNow = (
    ids: readonly HostAddress[] = [...watched.keys()].filter((id) => !isPolledRarely(id)),
  ): void => {
    for (const id of ids) watched.get(id)?.poll();
  };
  /** Watches exactly these hosts from now on. A host starts anew once its ssh_config is read, or with a new login. */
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
      watched.set(id, watchHost(peer, pollerOf(peer), pace, queues, clock, onEvent));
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
    /** Polls the members at `fastInterval` until the returned function is called. */
    pollFast: () => {
      const request = Symbol();
      fastPollRequests.add(request);
      pollNow();
      return () => void fastPollRequests.delete(request);
    },
    postponeReadings: readingQueue.postpone,
    /** Notes that a change needs these hosts, spares included, until the returned function is called. */
    pollForChange: (ids: readonly HostAddress[]) => {
      hostsOfOpenChanges.add(ids);
      pollNow(ids);
      return () => void hostsOfOpenChanges.delete(ids);
    },
    /** Whether a plan or a change is open. */
    isForChange: () => hostsOfOpenChanges.size > 0,
    stop: () => {
      readingQueue.stop();
      for (const host of watched.values()) host.stop();
    },
  };
};
