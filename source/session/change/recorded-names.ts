import { runningChange } from '../../change/procedures/index.ts';
import { savedEntry } from '../../change/steps/peer-lists.ts';
import { addedHosts, allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { createEntryResolver } from '../../cluster/members/entry-resolver.ts';
import { hostPart } from '../../host/address.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { wasRead } from '../../host/peer-state.ts';
import { loginInUse } from '../../host/routes.ts';
import type { LockRecord } from '../../lock/record.ts';
import { waitForCondition } from '../emitter.ts';
import type { Session } from '../model.ts';

/**
 * Returns the hosts under the addresses that a lock record has for them, since its steps and saved state use those. One
 * console may know a host by its login address, and another by its address in PEERS. A new host that was only found in
 * PEERS, and can't be read there, is left out: the record has the address at which people log in to it.
 */
export const hostsAsRecorded = (
  hosts: readonly HostConfig[],
  view: ClusterView,
  record: LockRecord,
): readonly HostConfig[] => {
  const states = allHosts(view);
  const configAddressOf = createEntryResolver(states);
  const added = addedHosts(runningChange(record.procedure, record.target, record.newHosts));
  const peersEntryOf = (id: HostAddress) =>
    added.includes(id) ? hostPart(savedEntry(record.step?.notes ?? {}, id)) : id;

  // Maps a host's address in the config to its address in the record, where the two differ.
  const recordedAddresses = new Map<HostAddress, HostAddress>();
  for (const recorded of record.peers) {
    const isInConfig = hosts.some(({ address }) => address === recorded);
    if (isInConfig) continue;
    const configAddress = configAddressOf(recorded) ?? configAddressOf(peersEntryOf(recorded));
    if (configAddress !== null) recordedAddresses.set(configAddress, recorded);
  }

  const result: HostConfig[] = [];
  for (const host of hosts) {
    const address = recordedAddresses.get(host.address);
    const state = states.find(({ peer }) => peer.address === host.address);
    const keepsAddress = address === undefined || state === undefined || record.peers.includes(host.address);
    if (keepsAddress) {
      result.push(host);
      continue;
    }
    const isUnreadNewHost = added.includes(address) && state.lastReading === null;
    if (!isUnreadNewHost) result.push({ ...loginInUse(state), address });
  }
  return result;
};

/** Makes a session call the hosts as a lock record does, and waits until they were read under those addresses. */
export const adoptRecordedNames = async (session: Session, record: LockRecord): Promise<void> => {
  const { inventory, view } = session.snapshot();
  const hosts = hostsAsRecorded(inventory.hosts, view, record);
  const replaced = inventory.hosts.filter((host) => !hosts.includes(host)).map(({ address }) => address);
  if (replaced.length === 0) return;
  session.setInventory({ ...inventory, hosts });
  const isSettled = () =>
    allHosts(session.snapshot().view).every(
      (host) => !replaced.includes(host.peer.address) && wasRead({ host }),
    );
  await waitForCondition(session, isSettled);
};
