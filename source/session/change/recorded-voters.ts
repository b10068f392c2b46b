import { type ChangeKind, procedures } from '../../change/procedures/index.ts';
import { changeState } from '../../change/saved-state.ts';
import type { Identities } from '../../cluster/identity/identities.ts';
import { withoutDefaultPort } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { LockRecord } from '../../lock/record.ts';
import { mergeVoters } from '../../lock/votes.ts';
import type { LockRequest } from '../lock/lock-client.ts';

type EntryLookup = Pick<Identities, 'byEntry'>;

/**
 * Whether a voter of the record is the target under another name. A dead target that only a person could match with its
 * entry in PEERS was counted twice at the start. The record has its address, but the entry may be a name.
 */
function isTargetAgain(voter: HostAddress, record: LockRecord, { byEntry }: EntryLookup): boolean {
  if (record.target === null || voter === record.target) return false;
  if (voter === record.addresses?.[0]) return true;
  const { id, kind } = byEntry(voter);
  if (id !== record.target) return false;
  if (kind !== 'guessed') return true;
  // A guess alone must not lower the majority. The confirmed change has to take this entry out of PEERS, too.
  const { peerList } = changeState.read(record.step?.notes ?? {});
  return peerList !== undefined && !peerList.map(withoutDefaultPort).includes(voter);
}

/**
 * Adds the peers that voted at the start of the change to a request for its lock. In a request, `peers` are all voters,
 * and `members` are the voters that belong to the cluster already, so without a host that is being added.
 */
export function withRecordedVoters(
  request: LockRequest,
  kind: ChangeKind,
  record: LockRecord,
  identities: EntryLookup,
): LockRequest {
  const { target, newHosts = [] } = record;
  // A peer that is being removed counts as it did at the start, although PEERS may lack it by now. That is safe for
  // one host only: majorities of two lists that differ by one host always overlap.
  const removesOneHost = procedures[kind].effect === 'removes' && newHosts.length === 0;
  const leaving = removesOneHost ? record.peers.filter((peer) => peer === target) : [];
  return {
    ...request,
    peers: [...request.peers, ...record.peers.filter((peer) => !isTargetAgain(peer, record, identities))],
    members: mergeVoters(request.members ?? request.peers, leaving),
  };
}
