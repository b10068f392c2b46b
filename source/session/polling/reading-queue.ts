import { createQueue, type Queue } from '../../base/queue.ts';
import type { Clock, Millis } from '../../base/time.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';

/** How long readings wait for any host's first poll. Starting earlier, they would compete with the SSH logins. */
const readingsWait: Millis = 1500;
/** How long readings wait for the next host once one was polled. Hosts that take longer probably hang. */
const stragglersWait: Millis = 500;
/** The pause between the starts of two readings. */
const readingsGap: Millis = 20;
/** The time limit of `postpone`. It lets the dashboard show the state of the unit if a restart of weave hangs. */
const maxPostponement: Millis = 15_000;

/**
 * Creates the queue for readings, the scripts that collect the facts of a host. They cost more than polls of weave's
 * report, so they start one after the other, and only once `hosts` have answered their first poll or are late.
 */
export const createReadingQueue = (hosts: readonly HostConfig[], clock: Clock) => {
  const unpolled = new Set(hosts.map(({ address }) => address));
  const { promise: canRead, resolve: startReadings } = Promise.withResolvers<void>();
  let cancelWait = clock.after(readingsWait, startReadings);
  const rateLimited = createQueue(1, { clock, gap: readingsGap });
  const postponements = new Set<Promise<void>>();

  const enqueue: Queue = async (task) => {
    await canRead;
    if (postponements.size > 0) await Promise.all(postponements);
    return rateLimited(task);
  };
  return {
    enqueue,
    onPolled: (id: HostAddress): void => {
      const isFirstPoll = unpolled.delete(id);
      if (!isFirstPoll) return;
      cancelWait();
      cancelWait = clock.after(unpolled.size === 0 ? readingsGap : stragglersWait, startReadings);
    },
    /** Holds back new readings until the returned function is called. `factor` multiplies the time limit. */
    postpone: (factor: number) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      const end = (): void => {
        cancelLimit();
        postponements.delete(promise);
        resolve();
      };
      const cancelLimit = clock.after(maxPostponement * factor, end);
      postponements.add(promise);
      return end;
    },
    stop: () => cancelWait(),
  };
};
