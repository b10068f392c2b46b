import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ExpectedRecord } from '../remote/lock/swap.ts';
import type { LeaseLine, PeerLock, SwapResult } from './answers.ts';
import { type LockRecord, type LockStep, leaseToken } from './record.ts';
import type { DecisionOptions, LockDecision, PeerLocks } from './votes.ts';

// This file has the types of the state machine that
// takes and holds the lock, and its elementary updates. Each lease has its own channel to a script on the peer, which
// answers the numbered heartbeats (`beat`) and writes the record.

export type LockTiming = {
  /** A peer frees the lease after this long without a heartbeat. It must be a multiple of 1,000 ms. */
  readonly leaseTimeout: Millis;
  /** The holder gives up this much earlier than any peer could free its lease. */
  readonly safetyMargin: Millis;
  readonly heartbeatInterval: Millis;
  /** How long a peer may take to grant a lease. */
  readonly openTimeout: Millis;
  /** How often a holder retries a peer that it couldn't lock. */
  readonly retryInterval: Millis;
};

/** The timing that is used with real hosts. */
export const LOCK_TIMING: LockTiming = {
  leaseTimeout: 10_000,
  safetyMargin: 2_000,
  heartbeatInterval: 2_000,
  openTimeout: 20_000,
  retryInterval: 5_000,
};

/** The input of one attempt to take the lock: the record to write, the timing, and what a person consented to. */
export type LockOptions = Omit<DecisionOptions, 'leaseTimeout'> & {
  readonly record: LockRecord;
  readonly timing: LockTiming;
};

/**
 * Our lease on one voter. `provenAt`: when the last answered heartbeat was *sent*. The peer received it later, so its
 * timeout ends after ours.
 */
export type Lease =
  | { readonly kind: 'none' }
  | { readonly kind: 'opening'; readonly channel: number; readonly since: Millis }
  | {
      readonly kind: 'live';
      readonly channel: number;
      readonly provenAt: Millis;
      /** Number of the first heartbeat that is sent after the peer has granted the lease. */
      readonly firstBeat: number;
      /** Number of the last answered heartbeat. */
      readonly answered: number;
      /** The heartbeats that have no answer yet. */
      readonly sent: readonly { readonly beat: number; readonly at: Millis }[];
    }
  /** `busy`: another session holds it. */
  | { readonly kind: 'refused'; readonly busy: boolean }
  /** We have closed the channel's input, and the peer hasn't confirmed yet that the lease is free. */
  | { readonly kind: 'closing'; readonly channel: number; readonly since: Millis };

/** What we know of one peer that votes on the lock, and what we have in flight there. */
export type Voter = {
  /** Its lock as it was last read; null before the first answer. */
  readonly peerLock: PeerLock | null;
  /** Whether a read of its lock is in flight. */
  readonly asking: boolean;
  readonly lease: Lease;
  /** What our next compare-and-swap must find there; null until we have read the peer's lock. */
  readonly expected: ExpectedRecord | null;
  /** The revision of our record there; null unless it is certainly there. */
  readonly writtenRevision: number | null;
  /** The revision that is being written; null if no write is in flight. */
  readonly writingRevision: number | null;
  /** Whether a removal of our record is in flight. */
  readonly removing: boolean;
  /** Whether our record may be there: a write was sent and may have succeeded. */
  readonly mayHoldRecord: boolean;
  /** Whether it has shown no record, or a foreign one, in the place of ours. */
  readonly replaced: boolean;
  /** The earliest time at which a holder tries this peer again. */
  readonly retryAt: Millis;
  /** Why we don't hold this peer, for people. */
  readonly problem: string | null;
};

/** Why a session didn't get the lock. `raced`: another session was faster on this peer; a retry makes sense. */
export type LockRefusal =
  | Exclude<LockDecision, { kind: 'take' }>
  | { readonly kind: 'raced'; readonly peer: HostAddress };

/**
 * How an attempt to take and hold the lock ended.
 * `leftOn`: peers that didn't answer, so they may still have our record.
 */
export type LockResult =
  | { readonly kind: 'refused'; readonly why: LockRefusal; readonly leftOn: readonly HostAddress[] }
  | { readonly kind: 'released'; readonly leftOn: readonly HostAddress[] }
  /** The leases are free; the record stays for whoever resumes. */
  | { readonly kind: 'left' }
  /** Our record was replaced on too many peers. `to` is the record of the new holder, if it is known. */
  | { readonly kind: 'lost'; readonly to: LockRecord | null };

/**
 * The phase of the lock: read the peers, lease them, write our record, hold, leave. `need`: how many voters must be
 * locked. `from`: the peers that may be locked, each with what its compare-and-swap must find.
 */
export type LockPhase =
  | { readonly kind: 'asking' }
  | {
      readonly kind: 'leasing';
      readonly from: ReadonlyMap<HostAddress, ExpectedRecord>;
      readonly need: number;
    }
  | { readonly kind: 'writing' | 'held'; readonly need: number }
  /** Waits for writes in flight, then removes the records (if `remove`), then frees the leases. */
  | {
      readonly kind: 'leaving';
      readonly result: LockResult;
      readonly remove: boolean;
      /** Whether the requests to remove the records were sent. */
      readonly asked: boolean;
    }
  | { readonly kind: 'over'; readonly result: LockResult };

/** The state of one attempt to take and hold the lock. */
export type LockState = {
  readonly options: LockOptions;
  readonly phase: LockPhase;
  readonly voters: ReadonlyMap<HostAddress, Voter>;
  readonly record: LockRecord;
  /** The revision of `record`: plus 1 for each change of it. */
  readonly revision: number;
  /** The number of the last heartbeat. */
  readonly beat: number;
  /** When the last periodic heartbeat was sent. */
  readonly beatAt: Millis;
  /** How many lease channels were opened so far. Each has its own number. */
  readonly channels: number;
};

/** An input of the lock's state machine: a timer, an answer of a peer, or a request of the change. */
export type LockEvent =
  /** `prove`: sends a heartbeat right before a command. */
  | { readonly kind: 'start' | 'tick' | 'prove' }
  /** The answer to the effect `ask`, which reads a peer's lock. */
  | { readonly kind: 'seen'; readonly peer: HostAddress; readonly peerLock: PeerLock }
  /** A lease channel has printed a line. */
  | { readonly kind: 'line'; readonly peer: HostAddress; readonly channel: number; readonly line: LeaseLine }
  /** A lease channel has ended. */
  | { readonly kind: 'ended'; readonly peer: HostAddress; readonly channel: number; readonly why: string }
  | {
      readonly kind: 'wrote';
      readonly peer: HostAddress;
      readonly revision: number;
      readonly result: SwapResult;
    }
  | { readonly kind: 'removed'; readonly peer: HostAddress; readonly result: SwapResult }
  /** A new step of the change. */
  | { readonly kind: 'step'; readonly step: LockStep }
  /** `release`: the change is finished. `keep`: it will be resumed. */
  | { readonly kind: 'leave'; readonly how: 'release' | 'keep' };

/**
 * An I/O action that the state machine asks for.
 * Its result comes back as one event; a lease channel sends many, also in answer to `beat` and `close`.
 */
export type LockEffect =
  | { readonly kind: 'ask'; readonly peer: HostAddress }
  | { readonly kind: 'open'; readonly peer: HostAddress; readonly channel: number; readonly token: string }
  | { readonly kind: 'beat'; readonly peer: HostAddress; readonly channel: number; readonly beat: number }
  | { readonly kind: 'close'; readonly peer: HostAddress; readonly channel: number }
  | {
      readonly kind: 'write';
      readonly peer: HostAddress;
      readonly channel: number;
      readonly revision: number;
      readonly expected: ExpectedRecord;
      readonly record: LockRecord;
    }
  | { readonly kind: 'remove'; readonly peer: HostAddress };

export type LockUpdate = readonly [state: LockState, effects: readonly LockEffect[]];

/** Updates one voter. Unknown peers are ignored. */
export const withVoter = (state: LockState, peer: HostAddress, change: Partial<Voter>): LockState => {
  const voter = state.voters.get(peer);
  if (voter === undefined) return state;
  return { ...state, voters: new Map(state.voters).set(peer, { ...voter, ...change }) };
};

/** Chains two updates: applies `act` to the state of the first, and joins their effects. */
export const andThen = ([state, effects]: LockUpdate, act: (state: LockState) => LockUpdate): LockUpdate => {
  const [after, more] = act(state);
  return [after, [...effects, ...more]];
};

/** Applies `act` to one peer after the other and collects the effects. */
export const forEachPeer = (
  state: LockState,
  peers: readonly HostAddress[],
  act: (state: LockState, peer: HostAddress, voter: Voter) => LockUpdate,
): LockUpdate => {
  let update: LockUpdate = [state, []];
  for (const peer of peers) {
    const [{ voters }] = update;
    const voter = voters.get(peer);
    if (voter !== undefined) update = andThen(update, (after) => act(after, peer, voter));
  }
  return update;
};

/**
 * Returns the addresses of all voters, sorted. All sessions use the same order, so they race for the same first peer.
 */
export const voterAddresses = (state: LockState): HostAddress[] => [...state.voters.keys()].sort();

/** Returns the sorted addresses of the voters that match a predicate. */
export const filterVoters = (state: LockState, matches: (voter: Voter) => unknown): HostAddress[] =>
  [...state.voters]
    .filter(([, voter]) => matches(voter))
    .map(([peer]) => peer)
    .sort();

/** Returns the lease token of our own session. */
export const ownLeaseToken = (state: LockState): string => leaseToken(state.record);

/** Whether our own session wrote this record: it has our lock id, epoch and session. */
export const isOwnRecord = (state: LockState, record: LockRecord): boolean =>
  leaseToken(record) === leaseToken(state.record);

/** Returns when our lease on this voter expires, by our own clock. */
const deadline = (voter: Voter, timing: LockTiming): Millis =>
  voter.lease.kind === 'live'
    ? voter.lease.provenAt + timing.leaseTimeout - timing.safetyMargin
    : Number.NEGATIVE_INFINITY;

/** Whether we hold this voter: our record is there, and our lease is certainly alive. */
export const isVoterHeld = (voter: Voter, timing: LockTiming, now: Millis): boolean =>
  voter.writtenRevision !== null && now < deadline(voter, timing);

/**
 * Returns the lock record of another session that holds the lease on this voter, or null if none does or its record is
 * not readable there.
 */
export const foreignHolder = (state: LockState, voter: Voter): LockRecord | null => {
  const seen = voter.peerLock;
  if (seen?.kind !== 'seen' || voter.lease.kind === 'live') return null;
  if (seen.lease.kind !== 'busy' || seen.lease.token === ownLeaseToken(state)) return null;
  if (seen.record.kind !== 'record') return null;
  const { record } = seen.record;
  return isOwnRecord(state, record) ? null : record;
};

/** Returns the last known lock of each voter that has answered. */
export const lastPeerLocks = (voters: LockState['voters']): PeerLocks => {
  const locks = new Map<HostAddress, PeerLock>();
  for (const [peer, { peerLock }] of voters) if (peerLock !== null) locks.set(peer, peerLock);
  return locks;
};

/** Starts to read the lock of a peer. */
export const askPeer = (state: LockState, peer: HostAddress): LockUpdate => [
  withVoter(state, peer, { asking: true }),
  [{ kind: 'ask', peer }],
];

/** Starts to open a lease on a peer, over a new channel. */
export const openLease = (state: LockState, peer: HostAddress, now: Millis): LockUpdate => {
  const channel = state.channels + 1;
  const after = withVoter(state, peer, { lease: { kind: 'opening', channel, since: now } });
  return [{ ...after, channels: channel }, [{ kind: 'open', peer, channel, token: ownLeaseToken(state) }]];
};

/** Starts to write our record through our live lease on a peer, by a compare-and-swap against `expected`. */
export const writeRecord = (state: LockState, peer: HostAddress, expected: ExpectedRecord): LockUpdate => {
  const { record, revision } = state;
  const lease = state.voters.get(peer)?.lease;
  if (lease?.kind !== 'live') return [state, []];
  return [
    withVoter(state, peer, { writingRevision: revision }),
    [{ kind: 'write', peer, channel: lease.channel, revision, expected, record }],
  ];
};

/**
 * Enters the `leaving` phase.
 * With `remove`, our records are removed before the leases end, so that nobody mistakes them for an unfinished change.
 */
export const startLeaving = (
  state: LockState,
  result: LockResult,
  { remove }: { readonly remove: boolean },
): LockState => ({
  ...state,
  phase: { kind: 'leaving', result, remove, asked: false },
});
