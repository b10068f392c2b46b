import type { HostAddress } from '../host/inventory.ts';
import type { PeerLock } from './answers.ts';
import { formatPosition, type LockRecord } from './record.ts';
import { isOwnRecord, type LockState } from './state.ts';
import { isConsented, isObsolete, type PeerLocks } from './votes.ts';

// The cluster lock is normally taken on a majority of the peers. If the operator agreed to go on without a majority
// (`options.survivors`), a peer that was down may come back with the record of a change that somebody else left
// unfinished.

/** Returns the last known lock of each peer, with our own record where we wrote it since. */
const currentPeerLocks = ({ voters, record }: LockState): PeerLocks => {
  const ownRecord = { kind: 'record', record, sum: null, age: null } as const;
  const locks = new Map<HostAddress, PeerLock>();
  for (const [peer, { peerLock, writtenRevision }] of voters) {
    if (peerLock === null) continue;
    const hasOurRecord = writtenRevision !== null && peerLock.kind === 'seen';
    locks.set(peer, hasOurRecord ? { ...peerLock, record: ownRecord } : peerLock);
  }
  return locks;
};

/**
 * Returns the record of another session's unfinished change in a peer's lock, or `unreadable` if the record is broken.
 * Returns null if there is none, if the operator agreed to take it over, or if we took the lock with a majority.
 */
export const findUnfinishedChange = (state: LockState, seen: PeerLock): LockRecord | 'unreadable' | null => {
  const { survivors, takeover, members } = state.options;
  if (survivors === null) return null;
  // A change whose lease is still busy is running, not unfinished.
  if (seen.kind !== 'seen' || seen.lease.kind !== 'free') return null;
  if (seen.record.kind === 'absent' || isConsented(takeover, seen.record)) return null;
  if (seen.record.kind === 'broken') return 'unreadable';
  const { record } = seen.record;
  if (isOwnRecord(state, record)) return null;
  if (isObsolete(record, currentPeerLocks(state), members)) return null;
  return record;
};

/**
 * Describes the first unfinished change or unreadable lock file that `findUnfinishedChange` finds on a peer that we
 * don't hold. Null if there is none.
 */
export const describeUnfinished = (state: LockState): string | null => {
  for (const [peer, { peerLock, lease, writtenRevision }] of state.voters) {
    const isHeldByUs = lease.kind === 'live' || writtenRevision !== null;
    if (peerLock === null || isHeldByUs) continue;
    const found = findUnfinishedChange(state, peerLock);
    if (found === 'unreadable') return `${peer} came back with an unreadable lock file`;
    if (found === null) continue;
    const { procedure, target, step, who } = found;
    const place = formatPosition({ step });
    let work = procedure;
    if (target !== null) work += ` of ${target}`;
    if (place !== '') work += `, ${place}`;
    return `${peer} came back with an unfinished change of ${who} (${work})`;
  }
  return null;
};
