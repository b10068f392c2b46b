import type { Millis } from '../base/time.ts';
import type { ExpectedRecord } from '../remote/lock/swap.ts';
import type { LeaseLine, PeerLock, SwapResult } from './answers.ts';
import { recordPrefix } from './record.ts';
import {
  isOwnRecord,
  type Lease,
  type LockEvent,
  type LockState,
  ownLeaseToken,
  type Voter,
  withVoter,
} from './state.ts';
import { findUnfinishedChange } from './unfinished.ts';

// This file notes each answer of a peer in our state
// of that voter. A record is written by compare-and-swap, and the voter's `expected` is what the swap must find.
// Setting it to null makes a holder read the peer before it writes.

/** Returns what our next compare-and-swap must find on this peer; null if we must not write there. */
const expectedRecord = (state: LockState, seen: PeerLock): ExpectedRecord | null => {
  if (seen.kind !== 'seen' || seen.record.kind === 'broken') return null;
  if (seen.record.kind === 'absent') return { kind: 'absent' };
  if (isOwnRecord(state, seen.record.record)) return { kind: 'own', prefix: recordPrefix(state.record) };
  // The record is another session's. Unless its change is unfinished, it may be replaced, given its exact checksum.
  if (findUnfinishedChange(state, seen) !== null) return null;
  return seen.record.sum === null ? null : { kind: 'exact', sum: seen.record.sum };
};

/** Returns why we can't hold a peer that shows this lock; null if nothing speaks against it. */
const findLockProblem = (state: LockState, peerLock: PeerLock): string | null => {
  if (peerLock.kind !== 'seen') return peerLock.why;
  if (peerLock.record.kind === 'broken') return `its lock file is broken: ${peerLock.record.why}`;
  if (state.phase.kind === 'held' && findUnfinishedChange(state, peerLock) !== null)
    return 'it has an unfinished change of another session';
  return null;
};

/** Returns the update of a voter whose lock was just read. */
const voterAfterRead = (state: LockState, voter: Voter, peerLock: PeerLock): Partial<Voter> => {
  const afterRead = { peerLock, asking: false, problem: findLockProblem(state, peerLock) };
  // While taking the lock, `decideLock` judges all records together. Only a holder judges each as it is read.
  if (state.phase.kind !== 'held' || peerLock.kind !== 'seen') return afterRead;
  const { record } = peerLock;
  const hasOurRecord = record.kind === 'record' && isOwnRecord(state, record.record);
  return {
    ...afterRead,
    expected: expectedRecord(state, peerLock),
    mayHoldRecord: voter.mayHoldRecord || hasOurRecord,
    writtenRevision: hasOurRecord ? voter.writtenRevision : null,
    replaced: !hasOurRecord,
  };
};

/**
 * Returns the update of a voter whose lease has ended. Without the lease, somebody else may have replaced our record.
 */
const leaseGone = (retryAt: Millis): Partial<Voter> => ({
  lease: { kind: 'none' },
  writtenRevision: null,
  expected: null,
  retryAt,
});

/** Returns the update of a voter whose lease could not be opened or kept. `busy`: another session holds it. */
export const leaseRefused = (problem: string, retryAt: Millis, { busy = false } = {}): Partial<Voter> => ({
  ...leaseGone(retryAt),
  lease: { kind: 'refused', busy },
  problem,
});

/** Returns the lease after the peer has answered heartbeat `beat`. */
const leaseAfterHeartbeat = (lease: Lease, beat: number): Lease => {
  if (lease.kind !== 'live') return lease;
  const answered = lease.sent.find((heartbeat) => heartbeat.beat === beat);
  return answered === undefined
    ? lease
    : {
        ...lease,
        provenAt: answered.at,
        answered: beat,
        sent: lease.sent.filter((heartbeat) => heartbeat.beat > beat),
      };
};

/** Returns the update of a voter whose lease channel sent this line. */
const voterAfterLeaseLine = (
  state: LockState,
  lease: Lease,
  line: LeaseLine,
  now: Millis,
): Partial<Voter> => {
  const retryAt = now + state.options.timing.retryInterval;
  switch (line.kind) {
    case 'held': {
      if (lease.kind !== 'opening') return {};
      // The lease started after our request, so the request counts as the first heartbeat.
      const { channel, since: provenAt } = lease;
      const firstBeat = state.beat + 1;
      return { lease: { kind: 'live', channel, provenAt, firstBeat, answered: 0, sent: [] }, problem: null };
    }
    case 'beat':
      return { lease: leaseAfterHeartbeat(lease, line.beat) };
    case 'busy':
      // With our own token, the lease is held by an earlier channel of ours, and not by a rival.
      return leaseRefused('another session is active there', retryAt, {
        busy: line.token !== ownLeaseToken(state),
      });
    case 'cannot':
      return leaseRefused(line.why, retryAt);
    case 'over':
      return leaseGone(now);
  }
};

/** Returns the update of a voter after an attempt to write our record. */
const voterAfterSwap = (
  state: LockState,
  voter: Voter,
  revision: number,
  result: SwapResult,
  retryAt: Millis,
) => {
  switch (result.kind) {
    case 'swapped': {
      const expected = { kind: 'own', prefix: recordPrefix(state.record) } as const;
      return { writtenRevision: revision, mayHoldRecord: true, replaced: false, expected, problem: null };
    }
    case 'differs': {
      // The swap found an unexpected record. Unless we hold the lock, ours counts as replaced at once. A holder leaves
      // the flag as it is, and `voterAfterRead` decides after the next read.
      const replaced = state.phase.kind !== 'held' || voter.replaced;
      return { writtenRevision: null, replaced, problem: 'its lock file has changed since it was read' };
    }
    case 'maybe':
      return { retryAt, problem: 'the link was lost while the record was written', mayHoldRecord: true };
    case 'running':
      return { retryAt, problem: 'a command of an earlier holder still runs there' };
    case 'cannot':
      return { retryAt, problem: voter.problem ?? result.why };
    default:
      // `no-lease` needs no handling: the lease channel reports it, too.
      return { retryAt, problem: voter.problem ?? `the record was not written (${result.kind})` };
  }
};

/**
 * Returns the lock state with a peer's answer recorded in its voter. Events without a known peer, or from an outdated
 * lease channel, change nothing. `advance` then decides what to do.
 */
export const applyEvent = (state: LockState, event: LockEvent, now: Millis): LockState => {
  if (!('peer' in event)) return state;
  const voter = state.voters.get(event.peer);
  if (voter === undefined) return state;
  const { lease } = voter;
  if ('channel' in event) {
    const isCurrentChannel = 'channel' in lease && lease.channel === event.channel;
    if (!isCurrentChannel) return state;
  }
  const retryAt = now + state.options.timing.retryInterval;
  const update = (change: Partial<Voter>) => withVoter(state, event.peer, change);
  switch (event.kind) {
    case 'seen':
      return update(voterAfterRead(state, voter, event.peerLock));
    case 'line':
      return update(voterAfterLeaseLine(state, lease, event.line, now));
    case 'ended':
      if (lease.kind === 'opening') return update(leaseRefused(event.why, retryAt));
      return update({ ...leaseGone(now), problem: event.why });
    case 'wrote': {
      const change = voterAfterSwap(state, voter, event.revision, event.result, retryAt);
      return update({ writingRevision: null, expected: null, ...change });
    }
    case 'removed': {
      // Either our record was removed (`swapped`), or it was not there any more (`differs`).
      const isRecordGone = ['swapped', 'differs'].includes(event.result.kind);
      return update({ removing: false, mayHoldRecord: !isRecordGone, writtenRevision: null });
    }
  }
};
