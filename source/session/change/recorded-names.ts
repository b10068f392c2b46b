import { runningChange } from '../../change/procedures/index.ts';
import { savedEntry } from '../../change/steps/peer-lists.ts';
import { addedHosts, allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import type { Identities } from '../../cluster/identity/identities.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { hostPart } from '../../host/address.ts';
import { currentReport } from '../../host/host-state.ts';
import { type HostAddress, type HostConfig, withSuccessors } from '../../host/inventory.ts';
import { wasRead } from '../../host/peer-state.ts';
import { loginInUse } from '../../host/routes.ts';
import type { LockRecord } from '../../lock/record.ts';
import { waitForCondition } from '../emitter.ts';
import type { Session } from '../model.ts';

// Two consoles may know one host by different addresses, say `h2.example.com` for SSH and `10.0.0.2` from weave's PEERS
// list. The steps and saved state in a lock record use the addresses of the console that began the change, so a console
// that resumes the change must switch to them.

/**
 * Returns the address here and in the record of a target that is dead, and so can't say who it is. The members can't
 * change under the lock, so it is the one that is left over once all others are `matched` or `renamed`.
 */
function findDeadTarget(
  view: ClusterView,
  { peers, target }: LockRecord,
  matched: readonly HostAddress[],
  renamed: readonly HostAddress[],
): readonly [here: HostAddress, recorded: HostAddress] | null {
  const [unmatched, ...moreUnmatched] = peers.filter((id) => !matched.includes(id));
  const [leftOver, ...moreLeftOver] = view.peers.filter(
    ({ id }) => !peers.includes(id) && !renamed.includes(id),
  );
  if (unmatched !== target || leftOver?.host.lastReading !== null) return null;
  const isOnlyOne = moreUnmatched.length + moreLeftOver.length + findMoves(view).length === 0;
  return isOnlyOne ? [leftOver.id, unmatched] : null;
}

/**
 * Finds a host by the peer that it was, which also works if only the other console knows it as `recorded`. A host that the
 * change has reset is no peer any more, and is found by its addresses.
 */
function findHostOfRow(
  { byPeer, hostOnRecord }: Identities,
  { identities }: LockRecord,
  recorded: HostAddress,
): HostAddress | null {
  const row = identities?.find(({ id }) => id === recorded);
  if (row === undefined) return null;
  const { id, kind } = byPeer(row);
  if (id !== null && kind !== 'guessed') return id;
  const [host = null, ...others] = new Set(row.addresses.flatMap((address) => hostOnRecord(address) ?? []));
  return others.length === 0 ? host : null;
}

/** Returns the hosts, each renamed to the address that the lock record uses for it. */
export const hostsAsRecorded = (
  hosts: readonly HostConfig[],
  view: ClusterView,
  record: LockRecord,
): readonly HostConfig[] => {
  const states = allHosts(view);
  const { hostOf } = view.identities;
  const hostOfRow = (recorded: HostAddress) => findHostOfRow(view.identities, record, recorded);
  const hostsOfRows = record.peers.map(hostOfRow);
  const added = addedHosts(runningChange(record.procedure, record.target, record.newHosts));
  // A host that the change adds may be listed in PEERS under another address, which the change has saved.
  const peersEntryOf = (id: HostAddress) =>
    added.includes(id) ? hostPart(savedEntry(record.step?.notes ?? {}, id)) : id;

  // Maps a host's address in the config to its address in the record, where the two differ.
  const recordedAddresses = new Map<HostAddress, HostAddress>();
  const configured = hosts.map(({ address }) => address);
  for (const recorded of record.peers.filter((id) => !configured.includes(id))) {
    // A namesake must not take the place of a host that the record identifies.
    const guesses = [hostOf(recorded), hostOf(peersEntryOf(recorded))];
    const configAddress =
      hostOfRow(recorded) ?? guesses.find((id) => id !== null && !hostsOfRows.includes(id)) ?? null;
    // A moved host is the same peer, but its login in this config may lead nowhere.
    const hasMoved = findMoves(view).some(({ host }) => host === configAddress);
    const answers = states.some((state) => state.peer.address === configAddress && currentReport(state));
    if (configAddress !== null && (answers || !hasMoved)) recordedAddresses.set(configAddress, recorded);
  }

  const matched = [...configured, ...recordedAddresses.values(), ...added];
  const deadTarget = findDeadTarget(view, record, matched, [...recordedAddresses.keys()]);
  if (deadTarget) recordedAddresses.set(...deadTarget);

  const result: HostConfig[] = [];
  for (const host of hosts) {
    const recordedAddress = recordedAddresses.get(host.address);
    const state = states.find(({ peer }) => peer.address === host.address);
    const needsRenaming = recordedAddress !== undefined && !record.peers.includes(host.address);
    if (!needsRenaming || state === undefined) {
      result.push(host);
      continue;
    }
    // Drop a new host that was never read at its address in PEERS. Its real login address is the one in the record.
    const isUnreadNewHost = added.includes(recordedAddress) && state.lastReading === null;
    if (!isUnreadNewHost) result.push({ ...loginInUse(state), address: recordedAddress });
  }
  return result;
};

/** Makes a session call the hosts as a lock record does, and waits until they were read under those addresses. */
export const adoptRecordedNames = async (session: Session, record: LockRecord): Promise<void> => {
  const { inventory, view } = session.snapshot();
  const hosts = hostsAsRecorded(inventory.hosts, view, record);
  const replaced = inventory.hosts.filter((host) => !hosts.includes(host)).map(({ address }) => address);
  if (replaced.length === 0) return;
  session.setInventory(withSuccessors(inventory, hosts));
  const isSettled = () =>
    allHosts(session.snapshot().view).every(
      (host) => !replaced.includes(host.peer.address) && wasRead({ host }),
    );
  await waitForCondition(session, isSettled);
};
