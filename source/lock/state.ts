import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { Expected } from '../remote/lock/swap.ts';
import type { LeaseLine, PeerLock, SwapResult } from './answers.ts';
import { type LockRecord, type LockStep, leaseToken } from './record.ts';
import type { Consent, Decision, PeerLocks } from './votes.ts';

export type LockTiming = {
  /** A peer frees the lease after this long without a heartbeat. Whole seconds. */
  readonly leaseTimeout: Millis;
  /** The holder gives up this much earlier than any peer could free its lease. */
  readonly safetyMargin: Millis;
  readonly heartbeatInterval: Millis;
  readonly openTimeout: Millis;
  /** How often a holder retries a peer that it couldn't lock. */
  readonly retryInterval: Millis;
};

export const LOCK_TIMING: LockTiming = {
  leaseTimeout: 10_000,
  safetyMargin: 2_000,
  heartbeatInterval: 2_000,
  openTimeout: 20_000,
  retryInterval: 5_000,
};

export type LockOptions = Omit<Consent, 'leaseTimeout'> & {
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
      /** Number of the last answered heartbeat. */
      readonly answered: number;
      readonly sent: readonly { readonly beat: number; readonly at: Millis }[];
    }
  /** `busy`: another session holds it. */
  | { readonly kind: 'refused'; readonly busy: boolean }
  /** Input closed; the peer hasn't confirmed yet that the lease is free. */
  | { readonly kind: 'closing'; readonly channel: number; readonly since: Millis };

export type Voter = {
  readonly peerLock: PeerLock | null;
  readonly asking: boolean;
  readonly lease: Lease;
  /** The "compare" for our next write; null until we have read the peer's lock. */
  readonly expected: Expected | null;
  /** Null unless our record is certainly there. */
  readonly writtenRevision: number | null;
  /** Null if no write is in flight. */
  readonly writingRevision: number | null;
  readonly removing: boolean;
  /** A write was sent and may have succeeded. */
  readonly mayHoldRecord: boolean;
  /** Our record is gone, or a foreign one is in its place. */
  readonly replaced: boolean;
  readonly retryAt: Millis;
  readonly problem: string | null;
};

/** Why a session didn't get the lock. `raced`: another session was faster on this peer; a retry makes sense. */
export type Refusal =
  | Exclude<Decision, { kind: 'take' }>
  | { readonly kind: 'raced'; readonly peer: HostAddress };

/** `leftOn`: peers that didn't answer, so they may still have our record. */
export type LockResult =
  | { readonly kind: 'refused'; readonly why: Refusal; readonly leftOn: readonly HostAddress[] }
  | { readonly kind: 'released'; readonly leftOn: readonly HostAddress[] }
  /** The leases are free; the record stays for whoever resumes. */
  | { readonly kind: 'left' }
  | { readonly kind: 'lost'; readonly to: LockRecord | null };

export type Phase =
  | { readonly kind: 'asking' }
  | { readonly kind: 'leasing'; readonly from: ReadonlyMap<HostAddress, Expected>; readonly need: number }
  | { readonly kind: 'writing' | 'held'; readonly need: number }
  /** Waits for writes in flight, then removes the records (if `remove`), then frees the leases. */
  | {
      readonly kind: 'leaving';
      readonly result: LockResult;
      readonly remove: boolean;
      readonly asked: boolean;
    }
  | { readonly kind: 'over'; readonly result: LockResult };

/** One attempt to take and hold the lock. */
export type LockState = {
  readonly options: LockOptions;
  readonly phase: Phase;
  readonly voters: ReadonlyMap<HostAddress, Voter>;
  readonly record: LockRecord;
  /** Plus 1 for each change of the record. */
  readonly revision: number;
  readonly beat: number;
  readonly beatAt: Millis;
  readonly channels: number;
};

export type LockEvent =
  /** `prove`: sends a heartbeat right before a command. */
  | { readonly kind: 'start' | 'tick' | 'prove' }
  | { readonly kind: 'seen'; readonly peer: HostAddress; readonly peerLock: PeerLock }
  | { readonly kind: 'line'; readonly peer: HostAddress; readonly channel: number; readonly line: LeaseLine }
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

/** Each effect leads to one event; `open` leads to many, also for `beat` and `close`. */
export type LockEffect =
  | { readonly kind: 'ask'; readonly peer: HostAddress }
  | { readonly kind: 'open'; readonly peer: HostAddress; readonly channel: number; readonly token: string }
  | { readonly kind: 'beat'; readonly peer: HostAddress; readonly channel: number; readonly beat: number }
  | { readonly kind: 'close'; readonly peer: HostAddress; readonly channel: number }
  | {
      readonly kind: 'write';
      readonly peer: HostAddress;
      readonly revision: number;
      readonly expected: Expected;
      readonly record: LockRecord;
    }
  | { readonly kind: 'remove'; readonly peer: HostAddress };

/** The next state, and what to do. */
export type Next = readonly [LockState, readonly LockEffect[]];

/** Updates one voter. Unknown peers are ignored. */
export const withVoter = (state: LockState, peer: HostAddress, change: Partial<Voter>): LockState => {
  const voter = state.voters.get(peer);
  if (voter === undefined) return state;
  return { ...state, voters: new Map(state.voters).set(peer, { ...voter, ...change }) };
};

/** Goes on from the next state, and keeps the effects so far. */
export const andThen = ([state, effects]: Next, act: (state: LockState) => Next): Next => {
  const [after, more] = act(state);
  return [after, [...effects, ...more]];
};

/** Applies `act` to one peer after the other and collects the effects. */
export const forEachPeer = (
  state: LockState,
  peers: readonly HostAddress[],
  act: (state: LockState, peer: HostAddress, voter: Voter) => Next,
): Next => {
  let next: Next = [state, []];
  for (const peer of peers) {
    const voter = next[0].voters.get(peer);
    if (voter !== undefined) next = andThen(next, (after) => act(after, peer, voter));
  }
  return next;
};

/** Sorted: all sessions use the same order, so they race for the same first peer. */
export const voterNames = (state: LockState): HostAddress[] => [...state.voters.keys()].sort();

export const votersThat = (state: LockState, is: (voter: Voter) => unknown): HostAddress[] =>
  [...state.voters].flatMap(([peer, voter]) => (is(voter) ? peer : [])).sort();

export const tokenOf = (state: LockState): string => leaseToken(state.record);

export const isOurs = (state: LockState, record: LockRecord): boolean =>
  leaseToken(record) === leaseToken(state.record);

/** When our lease on this voter expires, by our own clock. */
const deadline = (voter: Voter, timing: LockTiming): Millis =>
  voter.lease.kind === 'live'
    ? voter.lease.provenAt + timing.leaseTimeout - timing.safetyMargin
    : Number.NEGATIVE_INFINITY;

/** Whether we hold this voter: our record is there, and our lease is certainly alive. */
export const counts = (voter: Voter, timing: LockTiming, now: Millis): boolean =>
  voter.writtenRevision !== null && now < deadline(voter, timing);

/** The other live session that holds this voter, if any. */
export const foreignHolder = (state: LockState, voter: Voter): LockRecord | null => {
  const seen = voter.peerLock;
  if (seen?.kind !== 'seen' || voter.lease.kind === 'live') return null;
  if (seen.lease.kind !== 'busy' || seen.lease.token === tokenOf(state)) return null;
  return seen.record.kind === 'record' && !isOurs(state, seen.record.record) ? seen.record.record : null;
};

/** The last known lock of each voter. */
export const peerLocksOf = (asked: LockState['voters']): PeerLocks =>
  new Map([...asked].flatMap(([peer, { peerLock }]) => (peerLock === null ? [] : [[peer, peerLock]])));

export const ask = (state: LockState, peer: HostAddress): Next => [
  withVoter(state, peer, { asking: true }),
  [{ kind: 'ask', peer }],
];

export const openLease = (state: LockState, peer: HostAddress, now: Millis): Next => {
  const channel = state.channels + 1;
  const after = withVoter(state, peer, { lease: { kind: 'opening', channel, since: now } });
  return [{ ...after, channels: channel }, [{ kind: 'open', peer, channel, token: tokenOf(state) }]];
};

export const writeRecord = (state: LockState, peer: HostAddress, expected: Expected): Next => {
  const { record, revision } = state;
  return [
    withVoter(state, peer, { writingRevision: revision }),
    [{ kind: 'write', peer, revision, expected, record }],
  ];
};

/** Starts to release. Records are removed before the leases, so nobody sees an unfinished change that is none. */
export const startLeaving = (state: LockState, result: LockResult, remove: boolean): LockState => ({
  ...state,
  phase: { kind: 'leaving', result, remove, asked: false },
});
