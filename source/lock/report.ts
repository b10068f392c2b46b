import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { LockRecord } from './record.ts';
import {
  filterVoters,
  foreignHolder,
  isVoterHeld,
  type LockResult,
  type LockState,
  type Voter,
} from './state.ts';
import { describeUnfinished } from './unfinished.ts';
import { areEnoughVoters } from './votes.ts';

// Answers questions about the state of our own lock, above all whether a command may be sent now. The lock is held on a
// majority of the peers, the voters. We hold a voter while it has our record (a file with the change and its current
// step) and our lease there is kept alive by heartbeats.

/** A summary of our own lock, for the code that runs a change. */
export type LockReport = {
  /** `suspended`: no longer held on enough peers, or contested. May come back; until then nothing may be changed. */
  readonly kind: 'taking' | 'held' | 'suspended' | 'leaving' | 'over';
  readonly record: LockRecord;
  /** The number of peers on which we hold the lock now. */
  readonly have: number;
  /** The number of peers on which we must hold it; 0 until that is decided, and while leaving. */
  readonly need: number;
  /** Why the lock is suspended; null if it isn't. */
  readonly why: string | null;
  /** The peers that we don't hold now, and why. */
  readonly unlocked: ReadonlyMap<HostAddress, string>;
  /** How the lock ended; null until it is `over`. */
  readonly result: LockResult | null;
};

const voterProblem = ({ problem }: Voter): string => problem ?? 'its lock does not answer';

export const heldPeers = (state: LockState, now: Millis): readonly HostAddress[] =>
  filterVoters(state, (voter) => isVoterHeld(voter, state.options.timing, now));

/** Whether the lock was taken, and these peers are enough to hold it. */
const areEnoughToHold = ({ phase, options }: LockState, peers: readonly HostAddress[]): boolean =>
  phase.kind === 'held' && areEnoughVoters(peers, phase.need, options);

/** Returns the reason why a lock that we took is suspended now, or null if it is held. It may be held again later. */
const whySuspended = (state: LockState, need: number, now: Millis): string | null => {
  for (const voter of state.voters.values()) {
    const foreign = foreignHolder(state, voter);
    if (foreign !== null) return `${foreign.who} holds the lock on some peers, too`;
  }
  // A peer may show the record of another change, which its console has left unfinished.
  const unfinished = describeUnfinished(state);
  if (unfinished !== null) return `${unfinished}. Pause this change to decide about both`;
  const held = heldPeers(state, now);
  if (held.length < need) return `only ${held.length} of the ${need} peers needed hold it`;
  // The number is not enough: a host that is being added votes, but a majority of the present members is needed too.
  return areEnoughToHold(state, held) ? null : 'no majority of the current peers holds it';
};

/** Whether we hold the lock now: it was taken, and is not suspended. */
export const isHeld = (state: LockState, now: Millis): boolean =>
  state.phase.kind === 'held' && whySuspended(state, state.phase.need, now) === null;

/** Whether the current step is written to enough peers. Only then may its commands be sent. */
export const isStepWritten = (state: LockState, now: Millis): boolean =>
  areEnoughToHold(
    state,
    heldPeers(state, now).filter((peer) => state.voters.get(peer)?.writtenRevision === state.revision),
  );

/** Whether enough peers to hold the lock have answered a heartbeat, and which of those that had to have not. */
export type HeartbeatAnswers = { readonly hasMajority: boolean; readonly silent: readonly HostAddress[] };

/** Returns who has answered heartbeat `beat` or a later one. `needed` are the peers that must. */
export const heartbeatAnswers = (
  state: LockState,
  needed: readonly HostAddress[],
  beat: number,
): HeartbeatAnswers => {
  const fresh = filterVoters(
    state,
    ({ writtenRevision, lease }) =>
      writtenRevision !== null && lease.kind === 'live' && lease.answered >= beat,
  );
  return {
    hasMajority: areEnoughToHold(state, fresh),
    silent: needed.filter((peer) => !fresh.includes(peer)),
  };
};

export const buildLockReport = (state: LockState, now: Millis): LockReport => {
  const { phase, record } = state;
  const need = 'need' in phase ? phase.need : 0;
  const why = phase.kind === 'held' ? whySuspended(state, need, now) : null;
  const kind = why === null ? phase.kind : 'suspended';
  const isTaking = kind === 'asking' || kind === 'leasing' || kind === 'writing';
  const unlocked = [...state.voters].filter(([, voter]) => !isVoterHeld(voter, state.options.timing, now));
  return {
    kind: isTaking ? 'taking' : kind,
    record,
    have: heldPeers(state, now).length,
    need,
    why,
    unlocked: new Map(unlocked.map(([peer, voter]) => [peer, voterProblem(voter)])),
    result: phase.kind === 'over' ? phase.result : null,
  };
};

/** Returns the reason why no command may be sent to this peer now, or null if it may. */
export const whyCannotSend = (state: LockState, peer: HostAddress, now: Millis): string | null => {
  const { phase, record, options } = state;
  if (phase.kind === 'leaving' || phase.kind === 'over') return 'the lock is no longer held';
  if (phase.kind !== 'held') return 'the lock is not held yet';
  const suspended = whySuspended(state, phase.need, now);
  if (suspended !== null) return suspended;
  // Before a command is sent, the record must say so, for whoever resumes the change after a crash.
  const isCommandAnnounced = record.step?.sent === 'this';
  if (!isCommandAnnounced) return 'the command was not announced to the peers';
  if (!isStepWritten(state, now)) return `the step is not yet written to ${phase.need} peers`;
  const voter = state.voters.get(peer);
  if (voter === undefined) return `${peer} is not among the peers of this lock`;
  return isVoterHeld(voter, options.timing, now) ? null : `${peer} is not locked (${voterProblem(voter)})`;
};
