import type { HostReading } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';

/** A cache of the facts that were last read over SSH from each host of a change. The change's checks work on these. */
export type HostReadings = {
  readonly latest: () => ReadonlyMap<HostAddress, HostReading>;
  /**
   * Reads hosts. One that is being read is read once more afterwards, since its answer may be from before a command.
   * With `renews`, the call is only a periodic refresh, and such a host is not read twice.
   */
  readonly read: (hosts: readonly HostAddress[], renews?: boolean) => void;
};

/** Creates an empty cache of host facts. It calls `onReading` whenever a host has answered, unless the change has ended. */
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
