import type { Clock, Millis } from '../../base/time.ts';
import type { StepReading } from '../../change/checks/check.ts';
import { showsPath } from '../../change/checks/network/tested-path.ts';
import type { HostAddress } from '../../host/inventory.ts';

/**
 * Returns how long no refresh follows a reading. A slow host's reading is old when it arrives. Refreshed at once, the
 * host would never be idle, and the next step would have to wait for a reading that is of no use to it.
 */
const restAfter = (took: Millis): Millis => Math.min(took / 4, 10_000);

/**
 * Creates an empty cache of the facts that were last read from each host of a change. The change's checks work on
 * these. It calls `onReading` whenever a host has answered, unless the change has ended.
 */
export const createHostReadings = (
  readHost: (host: HostAddress) => Promise<StepReading>,
  clock: Clock,
  hasEnded: () => boolean,
  onReading: () => void,
) => {
  const readings = new Map<HostAddress, StepReading>();
  const readingsWithPath = new Map<HostAddress, StepReading>();
  const underWay = new Set<HostAddress>();
  const readAgain = new Set<HostAddress>();
  const restsUntil = new Map<HostAddress, Millis>();

  /**
   * Reads hosts. One that is being read is read once more afterwards, since its answer may be from before a command.
   * With `renews`, the call is only a periodic refresh, and such a host is not read twice.
   */
  const read = (hosts: readonly HostAddress[], renews = false): void => {
    for (const host of hosts) {
      if (underWay.has(host)) {
        if (!renews) readAgain.add(host);
        continue;
      }
      const began = clock.now();
      if (renews && began < (restsUntil.get(host) ?? began)) continue;
      underWay.add(host);
      void readHost(host).then((result) => {
        underWay.delete(host);
        restsUntil.set(host, clock.now() + restAfter(clock.now() - began));
        readings.set(host, result);
        if (result.kind === 'facts' && showsPath(result.facts)) readingsWithPath.set(host, result);
        if (hasEnded()) return;
        if (readAgain.delete(host)) read([host]);
        onReading();
      });
    }
  };

  return { latest: () => new Map(readings), latestWithPath: () => new Map(readingsWithPath), read };
};
