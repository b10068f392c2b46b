import { majorityOf } from '../base/majority.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { LeaseSeen } from './answers.ts';
import type { LockRecord } from './record.ts';
import type { Decision, PeerLocks, SurvivorsConsent, TakeoverConsent } from './votes.ts';

/** Length of the part of the lock id that a person types to take over. */
export const TYPED_LENGTH = 6;

/** What a person sees of one peer before a takeover. Ages in seconds, by the peer's own clock. */
export type Evidence = {
  readonly peer: HostAddress;
  readonly problem: string | null;
  readonly lease: LeaseSeen | null;
  readonly record: 'none' | 'broken' | LockRecord | null;
  readonly recordAge: number | null;
  readonly running: string | null;
};

export const evidence = (peers: readonly HostAddress[], peerLocks: PeerLocks): Evidence[] =>
  peers.map((peer) => {
    const seen = peerLocks.get(peer);
    if (seen?.kind !== 'seen') {
      const problem = seen?.why ?? 'not asked yet';
      return { peer, problem, lease: null, record: null, recordAge: null, running: null };
    }
    const { lease, record, running } = seen;
    return {
      peer,
      problem: record.kind === 'broken' ? record.why : null,
      lease,
      record: record.kind === 'record' ? record.record : record.kind === 'absent' ? 'none' : 'broken',
      recordAge: record.kind === 'absent' ? null : record.age,
      running,
    };
  });

/** A warning if a majority of peers doesn't have this lock file: a single bad peer may have made it up. */
export const loneWords = (record: LockRecord, evidence: readonly Evidence[]): string | null => {
  const seen = evidence.filter((one) => one.record !== null);
  const on = seen.filter(
    ({ record: its }) =>
      typeof its === 'object' &&
      its?.id === record.id &&
      (record.survivors === null || its.survivors !== null),
  );
  const without = seen.length - on.length;
  if (without < majorityOf(evidence.length)) return null;
  const peers = on.map(({ peer }) => peer).join(', ');
  return `Only ${peers} ${on.length === 1 ? 'has' : 'have'} this lock file. ${without} other peers don't.`;
};

/** What a person can take over: the unfinished change, or the unreadable records. */
export const shownToTakeOver = (decision: Decision, peerLocks: PeerLocks): TakeoverConsent | null => {
  if (decision.kind !== 'left-behind' && decision.kind !== 'broken') return null;
  const records = [...peerLocks.values()].flatMap((seen) => (seen.kind === 'seen' ? [seen.record] : []));
  const broken = records.flatMap((one) => (one.kind === 'broken' && one.sum !== null ? [one.sum] : []));
  if (decision.kind === 'broken') return decision.isNewer ? null : { locks: [], broken };
  const epochs = new Map([[decision.record.id, decision.record.epoch]]);
  for (const one of records) {
    if (one.kind !== 'record') continue;
    const { id, epoch } = one.record;
    epochs.set(id, Math.max(epoch, epochs.get(id) ?? 0));
  }
  return { locks: [...epochs].map(([id, epoch]) => ({ id, epoch })), broken };
};

/** To take over, type the first characters of the lock id, or the cluster's name if no record is readable. Null if that was done. */
export const noTakeover = (shown: TakeoverConsent, said: Record<'typed' | 'reason' | 'cluster', string>) => {
  const word = shown.locks[0]?.id.slice(0, TYPED_LENGTH) ?? said.cluster;
  const what =
    shown.locks.length === 0 ? "the cluster's name" : `the first ${TYPED_LENGTH} characters of the lock's id`;
  if (said.typed.trim() !== word) return `type ${what} (${word}) to take it over`;
  return said.reason.trim() === '' ? 'give a reason: it is written to every peer' : null;
};

/** Why a person can't continue without the missing peers; null if they can. */
export const noSurvivors = (decision: Decision): string | null => {
  if (decision.kind !== 'too-few') return 'the lock is not short of peers; there is nothing to override';
  const [open] = decision.unknown;
  if (open !== undefined)
    return `${open} can't be counted as dead (${(decision.missing.get(open) ?? '').replace(/\.(?: .*)?$/s, '')}): fix that first`;
  return decision.have === 0 ? 'no peer can be locked, so there is nobody to go on with' : null;
};

/** To continue without a majority, type the cluster's name. All missing peers must be unreachable. A text says what is missing. */
export const consentToSurvivors = (
  seen: Decision,
  typed: string,
  cluster: string,
): SurvivorsConsent | string => {
  const why = noSurvivors(seen);
  if (seen.kind !== 'too-few' || why !== null) return why ?? '';
  if (typed.trim() !== cluster)
    return `type the cluster's name (${cluster}) to go on without the missing peers`;
  return { missing: [...seen.missing.keys()] };
};
