import { type Group, groupsBy, mostCommon } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { upperFirst } from '../../base/text/formatting.ts';
import { outcomeTexts } from '../../change/history/endings.ts';
import { titleWithoutAddresses } from '../../change/history/logged-text.ts';
import { recordedOutcome } from '../../change/history/outcome.ts';
import type { ObservedLock } from '../../change/history/reconcile.ts';
import type { ChangeRecord } from '../../change/history/record.ts';
import { describeChangeKind, isChangeKind } from '../../change/procedures/index.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { labelOfName } from '../../cluster/describe/labels.ts';
import { hostDisplayName } from '../../cluster/describe/peer-status.ts';
import { FORCE_UNLOCK, type LockNote, noteOfRecord, parseAuditLog, parseLockNote } from '../../lock/note.ts';
import { formatPosition } from '../../lock/record.ts';
import type { Entry } from './entry.ts';

// Makes a timeline entry of each change. A change holds a cluster-wide lock, and a `LockNote` records that somebody
// took or released it. The `epoch` of the lock rises when it is taken over. A forced unlock is noted like a takeover,
// with `FORCE_UNLOCK` as its procedure.

/** The sources of information about changes. The audit logs of the peers are in the view. */
export type ChangeSources = {
  readonly view: ClusterView;
  /** The changes that the logs on this machine know. */
  readonly records: readonly ChangeRecord[];
  readonly lock: ObservedLock;
  /** The id of the change that this console runs now. The lock is not read meanwhile. */
  readonly runningHere?: string;
};

/** Returns the audit log of each member whose history was read. */
export const auditLogs = ({ peers }: ClusterView): readonly (readonly LockNote[])[] =>
  peers.flatMap(({ host: { history } }) => (history ? [parseAuditLog(history)] : []));

/** Returns the notes in the audit logs of all members. Most are the same on all. */
const peersNotes = memoize(({ peers }: ClusterView): readonly LockNote[] => {
  const lines = peers.flatMap(({ host: { history } }) =>
    history?.changes?.known ? history.changes.value : [],
  );
  return [...new Set(lines)].flatMap((line) => parseLockNote(line) ?? []);
});

/**
 * The outcomes of an unfinished change that leave nothing for a person to look at: it had changed nothing, it paused
 * and released the lock, or the user only stopped watching it.
 */
const HARMLESS: readonly string[] = ['untouched', 'resting', 'unwatched'];

/** Returns the notes that a log on this machine implies. They stand in where the peers can't be read, or say less. */
function localNotes(record: ChangeRecord): readonly LockNote[] {
  const { opened, title, people, end, endedAt, epoch: lastEpoch = 1 } = record;
  const { lock: id, procedure, target, newHosts, reason, at } = opened;
  const about = { id, procedure, target, newHosts, reason, title, startedAt: at };
  const who = `${opened.who}@${opened.host}`;
  const did = opened.how === 'new' ? 'taken' : 'taken over';
  const taken: LockNote = { ...about, did, epoch: opened.epoch ?? 1, who, at };
  const wasLockReleased = end === 'finished' || end === 'given-up' || HARMLESS.includes(end);
  if (!wasLockReleased) return [taken];
  const wasTakenOver = lastEpoch !== taken.epoch;
  const releasedBy = wasTakenOver ? (people.at(-1) ?? who) : who;
  const outcome = recordedOutcome(record);
  return [taken, { ...about, did: 'released', epoch: lastEpoch, who: releasedBy, at: endedAt, outcome }];
}

/**
 * Returns by how many ms the clock that dates the lock is ahead of ours. That is the clock of the peer whose address
 * sorts first. If that peer was not read, the most common skew is used. Skews are rounded to seconds to compare them.
 */
function lockClockSkew({ peers }: ClusterView): number {
  const sorted = peers.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const seconds = sorted.map(
    ({ host: { lastReading } }) => lastReading && Math.round((lastReading.skew ?? 0) / 1000),
  );
  return (seconds[0] ?? mostCommon(seconds) ?? 0) * 1000;
}

/** Returns the title of a change, with the names of its hosts in place of their addresses. */
export function titleOf(view: ClusterView, notes: Group<LockNote>): string {
  const [{ procedure, target, newHosts }] = notes;
  const recorded = notes.findLast(({ title }) => title)?.title;
  const nameOf = (id: string) => hostDisplayName(view, id);
  if (recorded) return titleWithoutAddresses(recorded, (name) => labelOfName(view, name));
  const host = target === null ? null : nameOf(target);
  if (isChangeKind(procedure)) return upperFirst(describeChangeKind(procedure, host, newHosts?.map(nameOf)));
  return procedure === FORCE_UNLOCK ? 'An earlier change' : upperFirst(`${procedure} ${host ?? ''}`.trim());
}

type Outcome = Pick<Entry, 'severity' | 'text'> & { readonly isFinished?: true };

/**
 * Says how a change ended or where it stands, by the notes of whoever held the lock last.
 * Nothing is called done without proof.
 */
export function outcomeOf(
  lastEpochNotes: readonly LockNote[],
  last: LockNote,
  { lock, runningHere }: Pick<ChangeSources, 'lock' | 'runningHere'>,
): Outcome {
  const releases = lastEpochNotes.filter(({ did }) => did === 'released');
  if (last.procedure === FORCE_UNLOCK && releases.length > 0)
    return { severity: 'warning', text: 'force-unlocked' };
  const outcome = releases.find((note) => note.outcome)?.outcome ?? '';
  const text = outcomeTexts.get(outcome);
  if (text && outcome === 'finished') return { severity: 'good', text, isFinished: true };
  if (text) return { severity: HARMLESS.includes(outcome) ? 'info' : 'warning', text };
  if (releases.length > 0) return { severity: 'info', text: 'ended, result not recorded' };

  // No release is recorded, so the current lock tells where the change stands.
  if (last.id === runningHere) return { severity: 'info', text: 'running' };
  const record = lock?.record;
  if (record?.id !== last.id) return { severity: 'info', text: 'result not known' };
  if (lock?.kind === 'held') return { severity: 'info', text: 'running' };
  const place = formatPosition(record);
  return { severity: 'warning', text: place === '' ? 'paused' : `paused at ${place}` };
}

/** Returns the phrases that say how a change ended and who took part, given its first and its last note. */
function outcomeWithPeople(
  { text, isFinished }: Outcome,
  first: LockNote,
  last: LockNote,
): readonly string[] {
  const starter = first.procedure === FORCE_UNLOCK ? [] : [`started by ${first.who}`];
  if (last.procedure === FORCE_UNLOCK) {
    const reason = last.reason && ` (${last.reason})`;
    return [`${text} by ${last.who}${reason}`, ...starter];
  }
  if (first.who === last.who) return [text, last.who];
  if (isFinished) return [`finished by ${last.who}`, ...starter];
  return [text, `resumed by ${last.who}`, ...starter];
}

/**
 * Returns the entry of one change, dated by the last thing that is known of it.
 * `notes` are in the order of their epochs.
 */
function changeEntry(sources: ChangeSources, notes: Group<LockNote>, skew: number): Entry | [] {
  const first = notes[0];
  const last = notes.at(-1) ?? notes[0];
  const lastEpochNotes = notes.filter(({ epoch }) => epoch === last.epoch);
  const recordedTimes = lastEpochNotes.flatMap(({ at }) => (at === undefined ? [] : Date.parse(at)));
  // Without a dated note only the start of the change is known, by the clock of a peer.
  const wall = recordedTimes.length > 0 ? Math.max(...recordedTimes) : Date.parse(last.startedAt) - skew;
  if (Number.isNaN(wall) || wall <= 0) return [];
  const outcome = outcomeOf(lastEpochNotes, last, sources);
  const reasonForChange = notes.find(({ procedure, reason }) => procedure !== FORCE_UNLOCK && reason)?.reason;
  const details = [...outcomeWithPeople(outcome, first, last), reasonForChange].filter(Boolean).join(', ');
  return { wall, severity: outcome.severity, text: `${titleOf(sources.view, notes)}: ${details}` };
}

/**
 * Returns one entry for each change that the audit logs of the peers, the logs on this machine, or the lock know of.
 */
export function changeEntries(sources: ChangeSources): readonly Entry[] {
  const { view, records, lock } = sources;
  const current = lock?.record
    ? [{ ...noteOfRecord('taken', lock.record), title: lock.record.step?.activity?.title }]
    : [];
  const notes = [...peersNotes(view), ...records.flatMap(localNotes), ...current].sort(
    (a, b) => a.epoch - b.epoch,
  );
  const skew = lockClockSkew(view);
  return groupsBy(notes, ({ id }) => id).flatMap((notesOfChange) =>
    changeEntry(sources, notesOfChange, skew),
  );
}
