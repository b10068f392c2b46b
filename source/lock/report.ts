import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { LockRecord } from './record.ts';
import { counts, foreignHolder, type LockResult, type LockState, type Voter, votersThat } from './state.ts';
import { describeUnfinished } from './unfinished.ts';
import { areEnough } from './votes.ts';

/** The state of our lock. */
export type LockReport = {
  /** `suspended`: no longer held on enough peers, or contested. May come back; until then nothing may be changed. */
  readonly kind: 'taking' | 'held' | 'suspended' | 'leaving' | 'over';
  readonly record: LockRecord;
  readonly have: number;
  readonly need: number;
  /** Why it is suspended. */
  readonly why: string | null;
  /** The peers that we don't hold now, and why. */
  readonly unlocked: ReadonlyMap<HostAddress, string>;
  readonly result: LockResult | null;
};

const problemOf = ({ problem }: Voter): string => problem ?? 'its lock does not answer';

/** The peers on which we hold the lock now. */
export const holding = (state: LockState, now: Millis): readonly HostAddress[] =>
  votersThat(state, (voter) => counts(voter, state.options.timing, now));

const suffice = ({ phase, options }: LockState, peers: readonly HostAddress[]): boolean =>
  phase.kind === 'held' && areEnough(peers, phase.need, options);

/** Why a lock that we took is suspended now; null if it is held. It may be held again later. */
const whySuspended = (state: LockState, need: number, now: Millis): string | null => {
  for (const voter of state.voters.values()) {
    const foreign = foreignHolder(state, voter);
    if (foreign !== null) return `${foreign.who} holds the lock on some peers, too`;
  }
  const unfinished = describeUnfinished(state);
  if (unfinished !== null) return `${unfinished}. Pause this change to decide about both`;
  const held = holding(state, now);
  if (held.length < need) return `only ${held.length} of the ${need} peers needed hold it`;
  return suffice(state, held) ? null : 'no majority of the current peers holds it';
};

export const isHeld = (state: LockState, now: Millis): boolean =>
  state.phase.kind === 'held' && whySuspended(state, state.phase.need, now) === null;

/** The current step is written to enough peers. Only then may its commands be sent. */
export const isSettled = (state: LockState, now: Millis): boolean =>
  suffice(
    state,
    holding(state, now).filter((peer) => state.voters.get(peer)?.writtenRevision === state.revision),
  );

/** Whether this peer and a majority answered heartbeat `beat` or a later one. */
export const hasAnswered = (state: LockState, peer: HostAddress, beat: number): boolean => {
  const fresh = votersThat(
    state,
    ({ writtenRevision, lease }) =>
      writtenRevision !== null && lease.kind === 'live' && lease.answered >= beat,
  );
  return fresh.includes(peer) && suffice(state, fresh);
};

export const reportOf = (state: LockState, now: Millis): LockReport => {
  const { phase, record } = state;
  const need = 'need' in phase ? phase.need : 0;
  const why = phase.kind === 'held' ? whySuspended(state, need, now) : null;
  const kind = why === null ? phase.kind : 'suspended';
  const isTaking = kind === 'asking' || kind === 'leasing' || kind === 'writing';
  const unlocked = [...state.voters].filter(([, voter]) => !counts(voter, state.options.timing, now));
  return {
    kind: isTaking ? 'taking' : kind,
    record,
    have: holding(state, now).length,
    need,
    why,
    unlocked: new Map(unlocked.map(([peer, voter]) => [peer, problemOf(voter)])),
    result: phase.kind === 'over' ? phase.result : null,
  };
};

/** Why no command may be sent to this peer now; null if it may. */
export const whyNotSent = (state: LockState, peer: HostAddress, now: Millis): string | null => {
  const { phase, record, options } = state;
  if (phase.kind === 'leaving' || phase.kind === 'over') return 'the lock is no longer held';
  if (phase.kind !== 'held') return 'the lock is not held yet';
  const suspended = whySuspended(state, phase.need, now);
  if (suspended !== null) return suspended;
  if (record.step?.sent !== 'this') return 'the command was not announced to the peers';
  if (!isSettled(state, now)) return `the step is not yet written to ${phase.need} peers`;
  const voter = state.voters.get(peer);
  if (voter === undefined) return `${peer} is not among the peers of this lock`;
  return counts(voter, options.timing, now) ? null : `${peer} is not locked (${problemOf(voter)})`;
};
