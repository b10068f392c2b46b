import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ExpectedRecord } from '../remote/lock/swap.ts';
import { peerRecord } from './answers.ts';
import { heartbeatAnswers, heldPeers, isHeld } from './report.ts';
import {
  andThen,
  askPeer,
  filterVoters,
  forEachPeer,
  type LockPhase,
  type LockRefusal,
  type LockState,
  type LockUpdate,
  lastPeerLocks,
  openLease,
  startLeaving,
  type Voter,
  voterAddresses,
  withVoter,
  writeRecord,
} from './state.ts';
import { areEnoughVoters, countShortage, decideLock } from './votes.ts';

//
// This file moves an attempt to take the lock through its phases (start at `advance`, at the end):
//   asking   read the lock on every peer, and decide whether it may be taken and how many voters we `need`
//   leasing  get the leases
//   writing  write our record to the leased peers
//   held     keep the records up to date, and lock the peers that are still missing
//   leaving  remove or keep the records, and close the leases
// Each phase returns the next state and the I/O to start, so `[state, []]` means: wait for the next event.

const allVoters = (state: LockState): Voter[] => [...state.voters.values()];

/**
 * Gives up taking the lock, and removes our records. A takeover, which continues somebody's unfinished change, keeps
 * them: they have replaced the earlier records of that change.
 */
const refuse = (state: LockState, why: LockRefusal): LockState =>
  startLeaving(state, { kind: 'refused', why, leftOn: [] }, { remove: state.options.takeover === null });

/** Returns the refusal for a lock whose record has reached too few peers. */
const tooFew = (state: LockState, held: readonly HostAddress[], need: number): LockRefusal => {
  const unwritten = [...state.voters].filter(([, { writtenRevision }]) => writtenRevision === null);
  const missing = new Map(
    unwritten.map(([peer, { problem }]) => [peer, problem ?? 'it did not get our record'] as const),
  );
  // A peer that answered is alive, even if it can't be locked. Nobody may declare it dead.
  const possiblyAlive = unwritten
    .filter(([, { peerLock }]) => peerLock?.kind !== 'unreachable')
    .map(([peer]) => peer);
  return { kind: 'too-few', ...countShortage(held, need, state.options), missing, unknown: possiblyAlive };
};

/** Starts to read the lock of every voter that has not answered yet and is not being read already. */
export const askRemainingPeers = (state: LockState): LockUpdate =>
  forEachPeer(state, voterAddresses(state), (after, peer, { peerLock, asking }) =>
    peerLock === null && !asking ? askPeer(after, peer) : [after, []],
  );

const openLeases = (state: LockState, peers: readonly HostAddress[], now: Millis): LockUpdate =>
  forEachPeer(state, peers, (after, peer) => openLease(after, peer, now));

/** Leases the first readable peer, and then reads the others. Of several racing sessions, all but one stop here. */
const raceForFirstLease = (
  state: LockState,
  peer: HostAddress,
  { lease }: Voter,
  now: Millis,
): LockUpdate => {
  if (lease.kind === 'none') return openLease(state, peer, now);
  if (lease.kind === 'opening') return [state, []];
  const isLeasedByOther = lease.kind === 'refused' && lease.busy;
  if (isLeasedByOther) return [refuse(state, { kind: 'held', by: null, peers: [peer] }), []];
  return askRemainingPeers(state);
};

/** Sends the next requests of the `asking` phase. It reads the peers one by one, until one has a readable lock. */
export const startAsking = (state: LockState, now: Millis): LockUpdate => {
  // A takeover leases nothing yet: our lease would look like a recent heartbeat of the old holder, and delay it.
  if (state.options.takeover !== null) return askRemainingPeers(state);
  for (const peer of voterAddresses(state)) {
    const voter = state.voters.get(peer);
    if (voter === undefined || voter.peerLock === null) return askPeer(state, peer);
    const isReadable = voter.peerLock.kind === 'seen';
    if (isReadable) return raceForFirstLease(state, peer, voter, now);
  }
  return [state, []];
};

/**
 * Whether the change to take over is gone from all peers: somebody finished or cancelled it. It must not start again.
 */
const hasEndedMeanwhile = ({ options, voters }: LockState): boolean => {
  const locks = options.takeover?.locks ?? [];
  const presentIds = [...voters.values()].map(({ peerLock }) => peerRecord(peerLock)?.id);
  return locks.length > 0 && !locks.some(({ id }) => presentIds.includes(id));
};

/** Returns the time that the first readable peer has reported; empty if there is none. */
const firstPeerClock = (state: LockState): string => {
  for (const { peerLock } of allVoters(state)) if (peerLock?.kind === 'seen') return peerLock.clock;
  return '';
};

/** Runs the `asking` phase: refuses at once if any peer has a live holder, otherwise decides when all have answered. */
const decideWhenAsked = (state: LockState, now: Millis): LockUpdate => {
  const peers = voterAddresses(state);
  const isHeldByOther = allVoters(state).some(
    ({ peerLock }) => peerLock?.kind === 'seen' && peerLock.lease.kind === 'busy',
  );
  if (!isHeldByOther) {
    if (allVoters(state).some((voter) => voter.asking)) return [state, []];
    if (allVoters(state).some((voter) => voter.peerLock === null)) return startAsking(state, now);
  }
  const decision = decideLock(peers, lastPeerLocks(state.voters), {
    ...state.options,
    leaseTimeout: state.options.timing.leaseTimeout,
  });
  if (decision.kind !== 'take') return [refuse(state, decision), []];
  // A `raced` refusal must name a peer. The change is gone from all of them, so the first will do.
  const [peer] = peers;
  if (peer !== undefined && hasEndedMeanwhile(state)) return [refuse(state, { kind: 'raced', peer }), []];
  const startedAt = firstPeerClock(state);
  const phase = { ...decision, kind: 'leasing' } as const;
  return [{ ...state, record: { ...state.record, startedAt }, phase }, []];
};

/**
 * Runs the `leasing` phase: opens the missing leases, and starts to write our record if enough were granted.
 * `expectedRecords` has the peers that may be locked, each with what our compare-and-swap must find there.
 */
const advanceLeasing = (
  state: LockState,
  expectedRecords: ReadonlyMap<HostAddress, ExpectedRecord>,
  need: number,
  now: Millis,
): LockUpdate => {
  const candidates = (matches: (voter: Voter) => boolean) =>
    filterVoters(state, matches).filter((peer) => expectedRecords.has(peer));
  const withLease = (kind: Voter['lease']['kind']) => candidates(({ lease }) => lease.kind === kind);
  const busy = candidates(({ lease }) => lease.kind === 'refused' && lease.busy);
  if (busy.length > 0) return [refuse(state, { kind: 'held', by: null, peers: busy }), []];
  if (withLease('opening').length > 0) return [state, []];

  const live = withLease('live');
  const untried = withLease('none');
  if (untried.length > 0) {
    // With no lease yet, as in a takeover, try one peer alone, so that racing sessions don't split the peers.
    if (live.length === 0) return openLeases(state, untried.slice(0, 1), now);
    const canReachQuorum = live.length + untried.length >= need;
    if (canReachQuorum) return openLeases(state, untried, now);
  }
  if (!areEnoughVoters(live, need, state.options)) return [refuse(state, tooFew(state, live, need)), []];
  return forEachPeer({ ...state, phase: { kind: 'writing', need } }, live, (after, peer) => {
    const expected = expectedRecords.get(peer);
    return expected === undefined ? [after, []] : writeRecord(after, peer, expected);
  });
};

/** Runs the `writing` phase: when all writes have ended, the lock is held if enough of them succeeded. */
const advanceWriting = (state: LockState, need: number, now: Millis): LockUpdate => {
  if (allVoters(state).some((voter) => voter.writingRevision !== null)) return [state, []];
  const written = filterVoters(
    state,
    (voter) => voter.writtenRevision !== null && voter.lease.kind === 'live',
  );
  if (!areEnoughVoters(written, need, state.options)) {
    const raced = [...state.voters].find(([, voter]) => voter.lease.kind === 'live' && voter.replaced);
    const why: LockRefusal = raced ? { kind: 'raced', peer: raced[0] } : tooFew(state, written, need);
    return [refuse(state, why), []];
  }
  // `heldPeers` leaves out leases that may have expired by now. If too few remain, wait for heartbeats to renew them.
  if (!areEnoughVoters(heldPeers(state, now), need, state.options)) return [state, []];
  return [{ ...state, phase: { kind: 'held', need } }, []];
};

/** Forgets which record a peer has, so that `maintainVoter` reads its lock again. */
const scheduleReread = (state: LockState, peer: HostAddress): LockUpdate => [
  withVoter(state, peer, { expected: null }),
  [],
];

/**
 * Takes the next step towards having our current record on a peer: read its lock, then lease it, then write.
 * Where our record is not, somebody else may have ended our change. So it is written there only while we hold the lock.
 */
const maintainVoter = (state: LockState, peer: HostAddress, voter: Voter, now: Millis): LockUpdate => {
  const hasRequestInFlight = voter.asking || voter.writingRevision !== null || voter.lease.kind === 'opening';
  if (hasRequestInFlight) return [state, []];
  const { lease, expected, peerLock, retryAt } = voter;
  if (lease.kind === 'live' && voter.writtenRevision === state.revision) return [state, []];
  // Without an expected record, the peer's lock must be read first.
  if (expected === null) {
    if (now < retryAt) return [state, []];
    return askPeer(withVoter(state, peer, { retryAt: now + state.options.timing.retryInterval }), peer);
  }
  const hasOurRecord = expected.kind === 'own';
  if (!hasOurRecord && !isHeld(state, now)) return scheduleReread(state, peer);
  if (lease.kind === 'live') {
    // A paused VM can't trust its clock, so a majority must have answered since this lease has kept others out.
    const mayWrite = hasOurRecord || heartbeatAnswers(state, [], lease.firstBeat).hasMajority;
    return mayWrite ? writeRecord(state, peer, expected) : [state, []];
  }
  const free = peerLock?.kind === 'seen' && peerLock.lease.kind === 'free';
  return free ? openLease(state, peer, now) : scheduleReread(state, peer);
};

/**
 * Runs the `held` phase: keeps the lock on all peers.
 * The lock is lost once too few of them can still have our record.
 */
const advanceHeld = (state: LockState, need: number, now: Millis): LockUpdate => {
  const remaining = filterVoters(state, (voter) => !voter.replaced);
  if (!areEnoughVoters(remaining, need, state.options)) {
    const replaced = allVoters(state).filter((voter) => voter.replaced);
    const records = replaced.map(({ peerLock }) => peerRecord(peerLock)).filter((record) => record !== null);
    // Each takeover raises the record's epoch, so the highest one belongs to the new holder.
    const to = records.toSorted((a, b) => b.epoch - a.epoch)[0] ?? null;
    return [startLeaving(state, { kind: 'lost', to }, { remove: false }), []];
  }
  return forEachPeer(state, [...state.voters.keys()], (after, peer, voter) =>
    maintainVoter(after, peer, voter, now),
  );
};

/** How long we wait for a peer to free a closed lease, in ms. */
const CLOSE_LIMIT = 3_000;

const closeLeases = (state: LockState, now: Millis): LockUpdate =>
  forEachPeer(state, voterAddresses(state), (next, peer, { lease }) => {
    if (lease.kind !== 'opening' && lease.kind !== 'live') return [next, []];
    const { channel } = lease;
    return [
      withVoter(next, peer, { lease: { kind: 'closing', channel, since: now } }),
      [{ kind: 'close', peer, channel }],
    ];
  });

/** Runs the `leaving` phase: waits for writes in flight, removes our records if asked to, then closes the leases. */
const advanceLeaving = (
  state: LockState,
  phase: Extract<LockPhase, { kind: 'leaving' }>,
  now: Millis,
): LockUpdate => {
  if (allVoters(state).some((voter) => voter.writingRevision !== null || voter.removing)) return [state, []];
  const leftOn = filterVoters(state, (voter) => voter.mayHoldRecord);
  const mustSendRemovals = phase.remove && !phase.asked;
  if (mustSendRemovals)
    return forEachPeer({ ...state, phase: { ...phase, asked: true } }, leftOn, (after, peer) => [
      withVoter(after, peer, { removing: true }),
      [{ kind: 'remove', peer }],
    ]);
  const [after, effects] = closeLeases(state, now);
  const isClosedOrOverdue = ({ lease }: Voter) =>
    lease.kind !== 'closing' || now >= lease.since + CLOSE_LIMIT;
  if (!allVoters(after).every(isClosedOrOverdue)) return [after, effects];
  const result = 'leftOn' in phase.result ? { ...phase.result, leftOn } : phase.result;
  return [{ ...after, phase: { kind: 'over', result } }, effects];
};

/** Takes the next step of the current phase, if it is due. */
const advanceOnce = (state: LockState, now: Millis): LockUpdate => {
  const { phase } = state;
  switch (phase.kind) {
    case 'asking':
      return decideWhenAsked(state, now);
    case 'leasing':
      return advanceLeasing(state, phase.from, phase.need, now);
    case 'writing':
      return advanceWriting(state, phase.need, now);
    case 'held':
      return advanceHeld(state, phase.need, now);
    case 'leaving':
      return advanceLeaving(state, phase, now);
    case 'over':
      return [state, []];
  }
};

/** Runs the phases of the lock until nothing changes any more. Returns the new state and all effects. */
export const advance = (state: LockState, now: Millis): LockUpdate => {
  const [after, effects] = advanceOnce(state, now);
  const hasNewPhaseOrEffects = after.phase !== state.phase || effects.length > 0;
  const isSettled = after === state || !hasNewPhaseOrEffects;
  return isSettled ? [after, effects] : andThen([after, effects], (next) => advance(next, now));
};
