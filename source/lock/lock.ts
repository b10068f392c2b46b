import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import { advance, askRemainingPeers, startAsking } from './advance.ts';
import { applyEvent, leaseRefused } from './apply-event.ts';
import { mayHaveChanged } from './record.ts';
import {
  andThen,
  forEachPeer,
  type LockEvent,
  type LockOptions,
  type LockState,
  type LockUpdate,
  startLeaving,
  type Voter,
  voterAddresses,
  withVoter,
} from './state.ts';
import { mergeVoters } from './votes.ts';

// This file is the entry to the state machine that
// takes and holds the lock (start at `lockTransition`, at the end). It does no I/O: each function returns the next
// state and the effects to run, so `[state, []]` means nothing to do.

const NEW_VOTER: Voter = {
  peerLock: null,
  asking: false,
  lease: { kind: 'none' },
  expected: null,
  writtenRevision: null,
  writingRevision: null,
  removing: false,
  mayHoldRecord: false,
  replaced: false,
  retryAt: 0,
  problem: null,
};

/** Returns the state of a new attempt to take the lock, before any peer was asked. */
export const initialState = (options: LockOptions): LockState => ({
  options,
  phase: { kind: 'asking' },
  voters: new Map(mergeVoters(options.record.peers).map((peer) => [peer, NEW_VOTER])),
  record: options.record,
  revision: 1,
  beat: 0,
  beatAt: Number.NEGATIVE_INFINITY,
  channels: 0,
});

const MAX_UNANSWERED_BEATS = 50;
/** A silent lease stops counting as held within one timeout. Its channel is closed only after this many. */
const TIMEOUTS_UNTIL_DEAD = 3;

/** Sends a numbered heartbeat on live leases, and notes when: an answer proves that the lease was alive then. */
const sendHeartbeat = (state: LockState, peers: readonly HostAddress[], now: Millis): LockUpdate => {
  const number = state.beat + 1;
  return forEachPeer({ ...state, beat: number }, peers, (after, peer, { lease }) => {
    if (lease.kind !== 'live') return [after, []];
    const sent = [...lease.sent, { beat: number, at: now }].slice(-MAX_UNANSWERED_BEATS);
    return [
      withVoter(after, peer, { lease: { ...lease, sent } }),
      [{ kind: 'beat', peer, channel: lease.channel, beat: number }],
    ];
  });
};

/** Drops leases that didn't open in time, or whose heartbeats have had no answer for too long. */
const dropDeadLeases = (state: LockState, now: Millis): LockUpdate => {
  const { timing } = state.options;
  return forEachPeer(state, voterAddresses(state), (after, peer, { lease }) => {
    const late = lease.kind === 'opening' && now >= lease.since + timing.openTimeout;
    const dead = lease.kind === 'live' && now >= lease.provenAt + TIMEOUTS_UNTIL_DEAD * timing.leaseTimeout;
    if (!late && !dead) return [after, []];
    const why = late ? 'the lock did not answer in time' : 'the lock does not answer any more';
    return [
      withVoter(after, peer, leaseRefused(why, now)),
      [{ kind: 'close', peer, channel: lease.channel }],
    ];
  });
};

/** Handles the timer: asks the remaining peers, drops dead leases, and sends a heartbeat when one is due. */
const tick = (state: LockState, now: Millis): LockUpdate => {
  // At first only one peer may have been asked. It may be dead, so the first tick asks the others.
  const asked: LockUpdate = state.phase.kind === 'asking' ? askRemainingPeers(state) : [state, []];
  const withoutDeadLeases = andThen(asked, (after) => dropDeadLeases(after, now));
  if (now < state.beatAt + state.options.timing.heartbeatInterval) return withoutDeadLeases;
  return andThen(withoutDeadLeases, (after) =>
    sendHeartbeat({ ...after, beatAt: now }, voterAddresses(after), now),
  );
};

/** Starts to give up the lock. `how` says whether to `keep` the records for a resume, or to `release` them. */
const leave = (state: LockState, how: 'release' | 'keep'): LockUpdate => {
  if (state.phase.kind === 'leaving') return [state, []];
  const { takeover } = state.options;
  // The records stay only if there is something to resume. Otherwise `keep` is treated like `release`.
  if (how === 'keep' && mayHaveChanged(state.record))
    return [startLeaving(state, { kind: 'left' }, { remove: false }), []];
  // The records of a takeover that is given up still describe the unfinished change.
  const isAbandonedTakeover = state.phase.kind !== 'held' && takeover !== null;
  return [startLeaving(state, { kind: 'released', leftOn: [] }, { remove: !isAbandonedTakeover }), []];
};

/** Returns the direct result of an event: the new state, and what must be done. */
const handleEvent = (state: LockState, event: LockEvent, now: Millis): LockUpdate => {
  switch (event.kind) {
    case 'start':
      return startAsking(state, now);
    case 'tick':
      return tick(state, now);
    case 'prove':
      // A command is about to be sent, so find out whether the leases are still alive.
      return sendHeartbeat(state, voterAddresses(state), now);
    case 'line':
      // The line `held` says that a peer has granted the lease. That may have taken long, so send a heartbeat at once.
      return event.line.kind === 'held'
        ? sendHeartbeat(applyEvent(state, event, now), [event.peer], now)
        : [applyEvent(state, event, now), []];
    case 'step': {
      // The change has reached a new step. The higher revision makes `advance` write the record to the peers.
      if (state.phase.kind !== 'held') return [state, []];
      const record = { ...state.record, step: event.step, beat: state.beat };
      return [{ ...state, revision: state.revision + 1, record }, []];
    }
    case 'leave':
      return leave(state, event.how);
    default:
      return [applyEvent(state, event, now), []];
  }
};

/**
 * Applies an event to the lock's pure state machine, and returns the new state with the effects to run.
 * `now` must never go back, and must include the time for which the machine was suspended.
 */
export const lockTransition = (state: LockState, event: LockEvent, now: Millis): LockUpdate => {
  if (state.phase.kind === 'over') return [state, []];
  return andThen(handleEvent(state, event, now), (after) => advance(after, now));
};
