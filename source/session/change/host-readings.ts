import type { HostReading } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';

/** The newest reading of each host of a change. */
export type HostReadings = {
  readonly latest: () => ReadonlyMap<HostAddress, HostReading>;
  /**
   * Reads hosts. One that is being read is read once more afterwards, since its answer may be from before a command.
   * `renews`: the readings are merely aging, so one that is under way is enough.
   */
  readonly read: (hosts: readonly HostAddress[], renews?: boolean) => void;
};

/** Creates the readings of a change. `onReading` is called after each one, until the change `hasEnded`. */
export const createHostReadings = (
  readHost: (host: HostAddress) => Promise<HostReading>,
  hasEnded: () => boolean,
  onReading: () => void,
): HostReadings => {
  const readings = new Map<HostAddress, HostReading>();
  /** The hosts that are being read, and whether to read them once more afterwards. */
  const underWay = new Map<HostAddress, { again: boolean }>();

  const read: HostReadings['read'] = (hosts, renews = false) => {
    for (const host of hosts) {
      const current = underWay.get(host);
      if (current !== undefined) {
        current.again ||= !renews;
        continue;
      }
      const own = { again: false };
      underWay.set(host, own);
      void readHost(host).then((result) => {
        underWay.delete(host);
        readings.set(host, result);
        if (hasEnded()) return;
        if (own.again) read([host]);
        onReading();
      });
    }
  };

  return { latest: () => new Map(readings), read };
};
