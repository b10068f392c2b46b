import type { Queue } from '../../base/queue.ts';
import type { Clock, Millis } from '../../base/time.ts';
import { isDockerIn } from '../../host/docker-outage.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { FactsReading, HostReading } from '../../host/host-state.ts';
import { repeat } from './repeat.ts';

// A reading starts Docker's client and the firewall's tools, as root. So while all is calm, the console only looks at
// the dates of the host's files at each `readInterval`, and reads the host if they have changed or the reading is old.

/** Reads the facts of one host. No method rejects. */
export interface HostReader {
  /** Reads the host's files, its unit and its container. */
  read(): Promise<HostReading>;
  /** Whether the files of this reading are as they were at the last call, and the host has not rebooted. */
  areFilesUnchanged?(reading: FactsReading): Promise<boolean>;
}

/** The age at which a host is read in any case. With the time that this takes, all news shows within a minute. */
const maxReadingAge: Millis = 56_000;
/** A slow host is left alone for so many times as long as its reading took. */
const slowHostRest = 9;
/** A host is read again soon while its unit or Docker starts or stops or it is at a job, but only so many times in a row. */
const transitionInterval: Millis = 2000;
const maxTransitionReadings = 5;

const isInTransition = (reading: HostReading): boolean =>
  reading.kind === 'facts' &&
  (knownValue(reading.facts.restarting) === true ||
    isDockerIn(reading.facts, 'starting', 'stopping') ||
    ['activating', 'deactivating', 'reloading'].includes(knownValue(reading.facts.unit)?.active ?? ''));

/** Whether a reading is whole, and shows a host at rest. */
const isSettled = (reading: HostReading): reading is FactsReading =>
  reading.kind === 'facts' && !reading.facts.timedOut && !isInTransition(reading);

/** Returns the loop that keeps the reading of a host up to date. `askSoon` always leads to a new reading. */
export function repeatReadings(
  reader: HostReader,
  state: () => { readonly readInterval: Millis; readonly isCalm: boolean },
  onReading: (reading: HostReading) => void,
  queue: Queue,
  clock: Clock,
) {
  let readingsInTransition = 0;
  let last: { readonly reading: HostReading; readonly dueAt: Millis } | null = null;
  let isRequested = false;
  let beganAt: Millis = 0;

  const stillHolds = async (): Promise<boolean> => {
    if (last === null || isRequested || !state().isCalm) return false;
    // A timer may fire a moment early.
    if (!isSettled(last.reading) || clock.now() > last.dueAt - 100) return false;
    return (await reader.areFilesUnchanged?.(last.reading)) === true;
  };

  const loop = repeat(
    async () => {
      if (await stillHolds()) return null;
      isRequested = false;
      beganAt = clock.now();
      return reader.read();
    },
    (reading) => {
      const { readInterval } = state();
      if (reading !== null) {
        const rest = reading.slowness ? slowHostRest * (clock.now() - beganAt) : 0;
        const lifetime = Math.max(rest, readInterval, Math.min(maxReadingAge, 4 * readInterval));
        last = { reading, dueAt: clock.now() + lifetime };
        readingsInTransition = isInTransition(reading) ? readingsInTransition + 1 : 0;
        onReading(reading);
      }
      const isSoon = readingsInTransition > 0 && readingsInTransition <= maxTransitionReadings;
      const delay = isSoon ? Math.min(transitionInterval, readInterval) : readInterval;
      const jitter = 0.9 + 0.2 * clock.random();
      return Math.max(0, Math.min(delay * jitter, (last?.dueAt ?? 0) - clock.now()));
    },
    queue,
    clock,
  );
  return {
    stop: loop.stop,
    askSoon: (): void => {
      isRequested = true;
      loop.askSoon();
    },
  };
}
