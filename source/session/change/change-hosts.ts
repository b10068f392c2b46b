import type { Clock } from '../../base/time.ts';
import { type ChangeKind, procedures } from '../../change/procedures/index.ts';
import { hostsForChange } from '../../cluster/members/queries.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { type HostAddress, type HostConfig, withHostConfig } from '../../host/inventory.ts';
import { isPeerName } from '../../remote/weave.ts';
import { waitUntil } from '../emitter.ts';
import type { Session } from '../model.ts';
import type { ChangeServiceParts } from './model.ts';

/** How long a change waits for the files of slow hosts, in ms. */
const filesReadTimeout = 20_000;

/**
 * Waits until the PEERS files were read, since they say who is a member.
 * Gives up after `filesReadTimeout`, multiplied by the wait factor of the slowest host.
 */
export const untilFilesRead = async (session: Session, clock: Clock): Promise<void> => {
  const { promise: timedOut, resolve } = Promise.withResolvers<boolean>();
  let cancel = clock.after(filesReadTimeout, () => {
    // By now it is known whether a host is slow.
    const extraTime = filesReadTimeout * (waitFactor(session.snapshot().view) - 1);
    if (extraTime > 0) cancel = clock.after(extraTime, () => resolve(false));
    else resolve(false);
  });
  // Null means "keep waiting".
  await waitUntil(session, () => session.filesRead() || null, timedOut);
  cancel();
};

/** Returns the config of a host that the session watches; null for any other. */
export const findHostConfig = (session: Session, id: HostAddress | null): HostConfig | null =>
  session.snapshot().inventory.hosts.find(({ address }) => address === id) ?? null;

/** Returns the hosts that a change of this kind would work with now. Usually these are the cluster's members. */
export const participatingHosts = (session: Session, kind: ChangeKind): readonly HostConfig[] => {
  const { inventory, view } = session.snapshot();
  return hostsForChange(procedures[kind].members, inventory, view);
};

/** Lets a session watch hosts that a planned change names, such as a host to add. */
export const createTemporaryHosts = (parts: ChangeServiceParts) => {
  const { session, clock } = parts;
  const temporaryHosts = new Set<HostAddress>();
  return {
    /** Starts to watch `[USER@]HOST` if it is new. Then waits for the PEERS files, also without a target. */
    prepare: async (target: HostAddress | null): Promise<void> => {
      // It may be a member that has yet to be found.
      if (findHostConfig(session, target) === null) await untilFilesRead(session, clock);
      // A weave peer name has the form of a MAC address, so SSH can't connect to it.
      if (target !== null && !isPeerName(target) && findHostConfig(session, target) === null) {
        const host = await parts.hostAt(target);
        const { inventory } = session.snapshot();
        // Without its `USER@`, the host may be known after all.
        if (findHostConfig(session, host.address) === null) temporaryHosts.add(host.address);
        session.setInventory({ ...inventory, hosts: withHostConfig(inventory.hosts, host) });
      }
      await untilFilesRead(session, clock);
    },
    /** Stops watching a host, if it is a temporary one. */
    forget: (target: HostAddress): void => {
      const { inventory } = session.snapshot();
      const hosts = inventory.hosts.filter(({ address }) => address !== target);
      const wasTemporary = temporaryHosts.delete(target);
      if (wasTemporary) session.setInventory({ ...inventory, hosts });
    },
    /** Keeps all temporary hosts in the session, because their change has begun. */
    keep: (): void => temporaryHosts.clear(),
  };
};
