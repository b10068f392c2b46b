import { majorityOf } from '../base/majority.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { LeaseSeen } from './answers.ts';
import type { LockRecord } from './record.ts';
import type { LockDecision, PeerLocks, SurvivorsConsent, TakeoverConsent } from './votes.ts';

// The cluster's lock is held on a majority of its peers, each with a lease (kept alive by heartbeats) and a record (the
// lock file). Two things need a person's consent: to take over the records that a console has left behind, and to go on
// without a majority. This file builds what the person is shown, and checks what they type.

/** Length of the part of the lock id that a person types to take over. */
export const TYPED_ID_LENGTH = 6;

/** What one peer shows of the lock, for a person who decides about a takeover. Null fields are not known. */
export type LockEvidence = {
  readonly peer: HostAddress;
  /** Why its lock or its lock file can't be read; null if they can. */
  readonly problem: string | null;
  /** Set if its lock is unread for another cause than silence, as when the peer is no known host. */
  readonly mayBeAlive?: true;
  /** Set if the host was asked only because a change names it. */
  readonly isOutsider?: true;
  readonly lease: LeaseSeen | null;
  readonly record: 'none' | 'broken' | LockRecord | null;
  /** The age of its lock file in seconds, by the peer's own clock. */
  readonly recordAge: number | null;
  /** The name of a command that was started under the lock and still runs there; null also if there is none. */
  readonly running: string | null;
};

/** Returns the `LockEvidence` of each of these peers. */
export const collectEvidence = (peers: readonly HostAddress[], peerLocks: PeerLocks): LockEvidence[] =>
  peers.map((peer) => {
    const seen = peerLocks.get(peer);
    if (seen?.kind !== 'seen') {
      const problem = seen?.why ?? 'not asked yet';
      return {
        peer,
        problem,
        ...(seen?.kind === 'unknown' && { mayBeAlive: true }),
        lease: null,
        record: null,
        recordAge: null,
        running: null,
      };
    }
    const { lease, record, running } = seen;
    const evidence = { peer, problem: null, lease, record: 'none', recordAge: null, running } as const;
    if (record.kind === 'absent') return evidence;
    if (record.kind === 'broken')
      return { ...evidence, problem: record.why, record: 'broken', recordAge: record.age };
    return { ...evidence, record: record.record, recordAge: record.age };
  });

/**
 * Returns a warning if a majority of the members were read and don't have this lock record, because a single faulty or
 * compromised peer may have made it up. Otherwise null. Other hosts don't count here, as they can't outvote a record
 * either: it would block the lock, and could not be resumed.
 */
export const minorityRecordWarning = (
  record: LockRecord,
  evidence: readonly LockEvidence[],
): string | null => {
  const members = evidence.filter(({ isOutsider }) => !isOutsider);
  const confirming = evidence.filter(({ record: theirs }) => {
    if (theirs === 'none' || theirs === 'broken' || theirs?.id !== record.id) return false;
    // If the record says that the change runs without a majority, the peer's copy must say so, too.
    return record.survivors === null || theirs.survivors !== null;
  });
  const lackingCount = members.filter((shown) => shown.record !== null && !confirming.includes(shown)).length;
  if (lackingCount < majorityOf(members.length)) return null;
  const peers = confirming.map(({ peer }) => peer).join(', ');
  return `Only ${peers} ${confirming.length === 1 ? 'has' : 'have'} this lock file. ${lackingCount} other peers don't.`;
};

/**
 * Returns what a person can consent to take over: the unfinished change, or the unreadable records. Null if there is
 * nothing.
 */
export const takeoverOffer = (decision: LockDecision, peerLocks: PeerLocks): TakeoverConsent | null => {
  if (decision.kind !== 'left-behind' && decision.kind !== 'broken') return null;
  const records = [...peerLocks.values()].filter((seen) => seen.kind === 'seen').map(({ record }) => record);
  // Broken records have no id, so the consent names them by their checksums.
  const broken = records
    .filter((file) => file.kind === 'broken')
    .map(({ sum }) => sum)
    .filter((sum) => sum !== null);
  // A record of a later format only looks broken, and must never be replaced.
  if (decision.kind === 'broken') return decision.isNewer ? null : { locks: [], broken };
  // Collect the highest epoch of each lock id; each takeover raises it. The change to continue must come first.
  const epochs = new Map([[decision.record.id, decision.record.epoch]]);
  for (const file of records) {
    if (file.kind !== 'record') continue;
    const { id, epoch } = file.record;
    epochs.set(id, Math.max(epoch, epochs.get(id) ?? 0));
  }
  return { locks: [...epochs].map(([id, epoch]) => ({ id, epoch })), broken };
};

/**
 * Returns what a person still has to enter for a takeover, or null. They must give a reason, and type the first
 * characters of the lock id, or the cluster's name if no record is readable.
 */
export const validateTakeover = (
  shown: TakeoverConsent,
  input: Record<'typed' | 'reason' | 'cluster', string>,
) => {
  const word = shown.locks[0]?.id.slice(0, TYPED_ID_LENGTH) ?? input.cluster;
  const what =
    shown.locks.length === 0
      ? "the cluster's name"
      : `the first ${TYPED_ID_LENGTH} characters of the lock's id`;
  if (input.typed.trim() !== word) return `type ${what} (${word}) to take it over`;
  return input.reason.trim() === '' ? 'give a reason: it is written to every peer' : null;
};

const NOTHING_TO_OVERRIDE = 'the lock is not short of peers; there is nothing to override';

/** Returns the reason why a person can't continue without the missing peers, or null if they can. */
export const whyMajorityRequired = (decision: LockDecision): string | null => {
  if (decision.kind !== 'too-few') return NOTHING_TO_OVERRIDE;
  const [maybeAlive] = decision.unknown;
  if (maybeAlive !== undefined) {
    const firstSentence = (decision.missing.get(maybeAlive) ?? '').replace(/\.(?: .*)?$/s, '');
    return `the peer ${maybeAlive} can't be counted as dead (${firstSentence}): fix that first`;
  }
  return decision.have === 0 ? 'no peer can be locked, so there is nobody to go on with' : null;
};

/**
 * Returns the consent to continue without a majority, or a message that says why there is none. The person must have
 * typed the cluster's name, and all missing peers must be unreachable.
 */
export const consentToSurvivors = (
  decision: LockDecision,
  typed: string,
  cluster: string,
): SurvivorsConsent | string => {
  if (decision.kind !== 'too-few') return NOTHING_TO_OVERRIDE;
  const why = whyMajorityRequired(decision);
  if (why !== null) return why;
  if (typed.trim() !== cluster)
    return `type the cluster's name (${cluster}) to go on without the missing peers`;
  return { missing: [...decision.missing.keys()] };
};
