import { majorityOf } from '../base/majority.ts';
import type { Millis } from '../base/time.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ExpectedRecord } from '../remote/lock/swap.ts';
import type { PeerLock, RecordSeen } from './answers.ts';
import { type LockRecord, type LockStep, mayHaveChanged, ROLLBACK_NOTE } from './record.ts';

// A record without a lease is left behind. Taking it
// over needs a person's consent, and raises the record's epoch.
//
// `decideLock` tells from the voters' answers whether we may take the lock. The `members` are the voters that are in
// the cluster already, so not a host that is being added. If no majority is alive, a person may consent to go on with
// the rest, the `survivors`.

/** Merges lists of peers, such as the old and the new PEERS, into the sorted list of those that vote. */
export const mergeVoters = (...lists: readonly (readonly HostAddress[])[]): HostAddress[] =>
  [...new Set(lists.flat())].sort();

/** The lock that each peer showed, by its address. */
export type PeerLocks = ReadonlyMap<HostAddress, PeerLock>;

/** A person's consent to continue without a majority. All voters except `missing` must be locked. */
export type SurvivorsConsent = { readonly missing: readonly HostAddress[] };

/** A person's consent to take over exactly what they were shown. */
export type TakeoverConsent = {
  /** Unfinished changes, each with its highest epoch. The first one is continued. */
  readonly locks: readonly { readonly id: string; readonly epoch: number }[];
  /** Checksums of the broken records that may be replaced. */
  readonly broken: readonly string[];
};

/** The inputs of `decideLock` besides the peers' answers: what a person consented to, who is a member, and timing. */
export type DecisionOptions = {
  readonly takeover: TakeoverConsent | null;
  readonly survivors: SurvivorsConsent | null;
  readonly leaseTimeout: Millis;
  /** The voters that are members now, so without a host that is being added. */
  readonly members: readonly HostAddress[];
  /** How long this console has seen the old lease free, in ms. Used if a peer's clock is wrong. */
  readonly silentFor: Millis;
};

/** What the lock of one peer means for us. `free`: we may write our record there, if `expected` still matches. */
type VoterState =
  | { readonly kind: 'free'; readonly expected: ExpectedRecord }
  | { readonly kind: 'held'; readonly by: LockRecord | null }
  | { readonly kind: 'left-behind'; readonly record: LockRecord }
  | { readonly kind: 'broken'; readonly why: string }
  /** `unknown`: the peer may be alive, but this account can't read its lock, or it is no known host. */
  | { readonly kind: 'unknown' | 'unreachable'; readonly why: string };

/**
 * The figures for a refused lock: the cluster has `count` peers now, `have` of them can be locked, and a majority
 * is `need`.
 */
type MemberCount = Readonly<Record<'have' | 'need' | 'count', number>>;

/** Whether we may take the lock. All answers but `take` are shown to a person. */
export type LockDecision =
  /** `from` has the peers that may be locked, each with the record to expect there. `need` of them must be locked. */
  | { readonly kind: 'take'; readonly from: ReadonlyMap<HostAddress, ExpectedRecord>; readonly need: number }
  /** `by` is null while another session is just taking it; a retry makes sense then. */
  | { readonly kind: 'held'; readonly by: LockRecord | null; readonly peers: readonly HostAddress[] }
  | { readonly kind: 'left-behind'; readonly record: LockRecord; readonly peers: readonly HostAddress[] }
  /** `isNewer`: these records have a later format, so nobody here can take them over. */
  | { readonly kind: 'broken'; readonly peers: readonly HostAddress[]; readonly isNewer?: true }
  /** The last holder may not know yet that it lost the lock. Retry in `wait` ms. */
  | { readonly kind: 'too-soon'; readonly wait: Millis; readonly record: LockRecord }
  | {
      readonly kind: 'too-few';
      readonly have: number;
      readonly need: number;
      /** Set if there are enough voters, but too few of them are members. */
      readonly ofMembers?: MemberCount;
      readonly missing: ReadonlyMap<HostAddress, string>;
      /** Missing peers that may be alive: they answered, or they are no known hosts. */
      readonly unknown: readonly HostAddress[];
    };

/** The decision that too few peers can be locked, with the reason for each missing one. */
export type TooFewDecision = Extract<LockDecision, { kind: 'too-few' }>;

/**
 * Returns the peers whose records can confirm or refute `record`: the members, or the survivors if its session ran
 * without a majority. `record.peers` is not used, since one bad peer could invent that list.
 */
const witnessesOf = (record: LockRecord, members: readonly HostAddress[]): readonly HostAddress[] =>
  record.survivors ?? members;

/** Returns the record on each peer, or null where there is none. Unread peers and broken records are left out. */
const recordsOn = (peers: readonly HostAddress[], peerLocks: PeerLocks): (LockRecord | null)[] => {
  const records: (LockRecord | null)[] = [];
  for (const peer of peers) {
    const seen = peerLocks.get(peer);
    if (seen?.kind !== 'seen') continue;
    const file = seen.record;
    if (file.kind === 'broken') continue;
    records.push(file.kind === 'absent' ? null : file.record);
  }
  return records;
};

/**
 * Whether a lock record can be ignored because its change ended or changed nothing.
 * Before its first command, a session notes in its record on a majority that it may have changed something. So if a
 * majority lacks that note, either no command was sent, or the change ended and removed its records.
 * A peer that has seen the change end refutes the record, too, but no single peer overrules a majority.
 */
export const isObsolete = (
  record: LockRecord,
  peerLocks: PeerLocks,
  members: readonly HostAddress[],
): boolean => {
  const witnesses = witnessesOf(record, members);
  const hasNote = (other: LockRecord | null) =>
    other !== null && other.id === record.id && mayHaveChanged(other);
  const records = recordsOn(witnesses, peerLocks);
  const withNote = records.filter(hasNote).length;
  const majority = majorityOf(witnesses.length);
  if (records.length - withNote >= majority) return true;
  const hasSeenItEnd = (seen: PeerLock) =>
    seen.kind === 'seen' && (seen.ended?.get(record.id) ?? 0) >= record.epoch;
  return withNote < majority && [...peerLocks.values()].some(hasSeenItEnd);
};

/** Whether a person consented to replace this record. */
export const isConsented = (takeover: TakeoverConsent | null, seen: RecordSeen): boolean => {
  if (takeover === null || seen.kind === 'absent') return false;
  if (seen.kind === 'broken') return seen.sum !== null && takeover.broken.includes(seen.sum);
  const { id, epoch } = seen.record;
  return takeover.locks.some((lock) => lock.id === id && epoch <= lock.epoch);
};

/** Tells whether we may write our record on a peer, or what prevents it. */
const classifyVoter = (
  peer: HostAddress,
  peerLocks: PeerLocks,
  { members, takeover }: DecisionOptions,
): VoterState => {
  const seen = peerLocks.get(peer);
  if (seen === undefined) return { kind: 'unreachable', why: 'not asked yet' };
  if (seen.kind !== 'seen') return seen;
  const { lease, record: file } = seen;
  if (lease.kind === 'busy') return { kind: 'held', by: file.kind === 'record' ? file.record : null };
  if (file.kind === 'absent') return { kind: 'free', expected: { kind: 'absent' } };
  const mayReplace =
    isConsented(takeover, file) || (file.kind === 'record' && isObsolete(file.record, peerLocks, members));
  // The file is replaced by a compare-and-swap on its checksum, so that is impossible without one.
  if (mayReplace && file.sum !== null) return { kind: 'free', expected: { kind: 'exact', sum: file.sum } };
  return file.kind === 'broken'
    ? { kind: 'broken', why: file.why }
    : { kind: 'left-behind', record: file.record };
};

/** Returns how many voters must be locked: a majority, or with a person's consent all that aren't missing. */
export const requiredVoterCount = (
  peers: readonly HostAddress[],
  survivors: SurvivorsConsent | null,
): number =>
  survivors === null
    ? majorityOf(peers.length)
    : Math.max(1, peers.filter((peer) => !survivors.missing.includes(peer)).length);

/**
 * Whether these peers are enough to hold the lock: at least `need`, and a majority of the current members unless a
 * person waived that.
 * Without the second rule, two consoles that each add a host to a cluster split 2:2 would both get 3 of 5.
 */
export const areEnoughVoters = (
  lockable: readonly HostAddress[],
  need: number,
  { members, survivors }: Pick<DecisionOptions, 'members' | 'survivors'>,
): boolean => {
  if (lockable.length < need) return false;
  if (survivors !== null || members.length === 0) return true;
  return lockable.filter((peer) => members.includes(peer)).length >= majorityOf(members.length);
};

/** Returns the figures of a `too-few` decision, if only the peers `lockable` can be locked. */
export const countShortage = (
  lockable: readonly HostAddress[],
  need: number,
  options: Pick<DecisionOptions, 'members' | 'survivors'>,
): Pick<TooFewDecision, 'have' | 'need' | 'ofMembers'> => {
  const { members } = options;
  const counted = { have: lockable.length, need };
  const lacksOnlyMembers = lockable.length >= need && !areEnoughVoters(lockable, need, options);
  if (!lacksOnlyMembers) return counted;
  const have = lockable.filter((peer) => members.includes(peer)).length;
  return { ...counted, ofMembers: { have, need: majorityOf(members.length), count: members.length } };
};

/** What a change may have sent, in rising order: no command, those of earlier steps, or that of the current step. */
const sentOrder: readonly LockStep['sent'][] = ['nothing', 'earlier', 'this'];
/** Ranks how far a record's change has come: by its step, and within a step by what was sent. */
const progress = ({ step }: LockRecord): number =>
  step === null ? 0 : step.index * sentOrder.length + sentOrder.indexOf(step.sent);

/** A rollback counts its steps anew, and never turns back into the change. */
const direction = ({ step }: LockRecord): number => (step?.notes?.[ROLLBACK_NOTE] ? 1 : 0);

const newerFirst = (a: LockRecord, b: LockRecord): number =>
  b.epoch - a.epoch || direction(b) - direction(a) || progress(b) - progress(a);
const isNewerThan = (a: LockRecord, b: LockRecord): boolean => newerFirst(b, a) > 0;

/** Returns the record with the highest epoch, then the most progress, then the highest heartbeat number. */
const newest = (records: readonly LockRecord[]): LockRecord | undefined =>
  records.toSorted((a, b) => newerFirst(a, b) || b.beat - a.beat)[0];

/** Returns a key that is equal for records that describe the same change at the same step. */
const workKey = ({ id, procedure, target, newHosts, step, peers, survivors }: LockRecord): string =>
  JSON.stringify([id, procedure, target, newHosts, step, peers, survivors]);

/**
 * Whether this record never reached a majority: most peers have neither the same record nor a newer one.
 * Example: one peer of five says step 4, and the others step 3. Then no command of step 4 was sent: the console died
 * while it wrote the record, or a bad peer made it up.
 */
const isOutvoted = (record: LockRecord, peerLocks: PeerLocks, members: readonly HostAddress[]): boolean => {
  const work = workKey(record);
  const witnesses = witnessesOf(record, members);
  const isNewerOrSame = (other: LockRecord | null) =>
    other !== null && (isNewerThan(other, record) || workKey(other) === work);
  const neverReached = recordsOn(witnesses, peerLocks).filter((other) => !isNewerOrSame(other));
  return neverReached.length >= majorityOf(witnesses.length);
};

/**
 * Returns `too-soon` if a takeover must wait, otherwise null.
 * A peer may free a lease before the holder notices, and the holder continues until its own deadline.
 * So a takeover waits until the last heartbeat is older than the lease timeout, by each peer's own clock.
 */
const checkTakeoverDelay = (
  peerLocks: PeerLocks,
  { takeover, leaseTimeout, silentFor }: DecisionOptions,
): LockDecision | null => {
  const waits: { wait: Millis; record: LockRecord }[] = [];
  for (const seen of peerLocks.values()) {
    if (seen.kind !== 'seen' || seen.record.kind !== 'record' || seen.lease.kind !== 'free') continue;
    const { record } = seen.record;
    const { beatAge: beatAgeSeconds } = seen.lease;
    const isTakenOver = takeover?.locks.some((lock) => lock.id === record.id);
    if (beatAgeSeconds === null || !isTakenOver) continue;
    // Negative age: the peer's clock was set back. Then only our own observation counts.
    const sinceHeartbeat = beatAgeSeconds < 0 ? silentFor : beatAgeSeconds * 1000;
    waits.push({ wait: leaseTimeout - sinceHeartbeat, record });
  }
  const longest = waits.toSorted((a, b) => b.wait - a.wait)[0];
  return longest !== undefined && longest.wait > 0 ? { kind: 'too-soon', ...longest } : null;
};

type Vote = VoterState & { readonly peer: HostAddress };

const peersThatAre = (kind: VoterState['kind'], votes: readonly Vote[]): HostAddress[] =>
  votes.filter((vote) => vote.kind === kind).map(({ peer }) => peer);

/** Decides whether the free peers are enough to take the lock. */
const countVotes = (votes: readonly Vote[], options: DecisionOptions): LockDecision => {
  const from = new Map<HostAddress, ExpectedRecord>();
  const missing = new Map<HostAddress, string>();
  for (const vote of votes) {
    if (vote.kind === 'free') from.set(vote.peer, vote.expected);
    else if ('why' in vote) missing.set(vote.peer, vote.why);
  }
  const free = [...from.keys()];
  const unknown = peersThatAre('unknown', votes);
  const waivesMajority = options.survivors !== null;

  const peers = votes.map(({ peer }) => peer);
  const required = requiredVoterCount(peers, options.survivors);
  // A peer that answers is alive, even if a person declared it dead. So lock all that can be locked.
  const need = waivesMajority ? Math.max(required, free.length) : required;
  // Going on without a majority is safe only if the others are dead, and an `unknown` peer may be alive.
  const risksSplitBrain = waivesMajority && unknown.length > 0;
  if (areEnoughVoters(free, need, options) && !risksSplitBrain) return { kind: 'take', from, need };
  return { kind: 'too-few', ...countShortage(free, need, options), missing, unknown };
};

const hasLaterFormat = (seen: PeerLock | undefined): boolean =>
  seen?.kind === 'seen' && seen.record.kind === 'broken' && seen.record.isNewer === true;

/** Chooses among the records that were left behind: the newest that is not outvoted, or else the newest of all. */
const chooseUnfinishedRecord = (
  votes: readonly Vote[],
  peerLocks: PeerLocks,
  members: readonly HostAddress[],
): LockRecord | undefined => {
  const records = votes.filter((vote) => vote.kind === 'left-behind').map(({ record }) => record);
  const credible = records.toSorted(newerFirst).find((record) => !isOutvoted(record, peerLocks, members));
  return credible ?? newest(records);
};

/**
 * Decides from the peers' answers whether we may take the lock. Of several obstacles it returns the most important: a
 * live holder, a later format, an unfinished change, a broken record, a takeover that is too soon, too few peers.
 */
export const decideLock = (
  peers: readonly HostAddress[],
  peerLocks: PeerLocks,
  options: DecisionOptions,
): LockDecision => {
  const votes = peers.map((peer): Vote => ({ ...classifyVoter(peer, peerLocks, options), peer }));

  const held = peersThatAre('held', votes);
  if (held.length > 0) {
    const holders = votes
      .filter((vote) => vote.kind === 'held')
      .map(({ by }) => by)
      .filter((by) => by !== null);
    return { kind: 'held', by: newest(holders) ?? null, peers: held };
  }

  const ofLaterFormat = peers.filter((peer) => hasLaterFormat(peerLocks.get(peer)));
  if (ofLaterFormat.length > 0) return { kind: 'broken', peers: ofLaterFormat, isNewer: true };

  const unfinished = chooseUnfinishedRecord(votes, peerLocks, options.members);
  if (unfinished !== undefined)
    return { kind: 'left-behind', record: unfinished, peers: peersThatAre('left-behind', votes) };

  const broken = peersThatAre('broken', votes);
  if (broken.length > 0) return { kind: 'broken', peers: broken };
  return checkTakeoverDelay(peerLocks, options) ?? countVotes(votes, options);
};
