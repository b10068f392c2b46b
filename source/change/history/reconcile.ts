import { consoleCommand, msg } from '../../base/text/message.ts';
import { render, renderLines } from '../../base/text/render.ts';
import type { ChangeSummary } from '../../journal/handover.ts';
import { FORCE_UNLOCK, type LockNote, noteOfRecord } from '../../lock/note.ts';
import type { LockRecord } from '../../lock/record.ts';
import { describeChangeKind, isChangeKind } from '../procedures/index.ts';
import { primePeer } from '../procedures/prime.ts';
import { restartPeer } from '../procedures/restart.ts';
import { restartAllPeers } from '../procedures/restart-all.ts';
import { restartAllTogether } from '../procedures/restart-together.ts';
import { nothingToUndo } from '../steps/undo.ts';
import { MOVED_ON, outcomeTexts, problemKinds } from './endings.ts';
import { namesChange, readLoggedText, readLoggedUndo, withClusterOptions } from './logged-text.ts';
import type { ChangeRecord } from './record.ts';

// Brings the record of a change up to date (`reconcileRecord`). The record comes from one console's log, but another
// console may since have resumed or ended the change, or made a later one. The evidence is on the peers: the cluster's
// lock, and their audit logs, which get a note whenever the lock is taken or released.
// A change keeps its lock id. The lock's epoch starts at 1, and rises each time somebody resumes the change.

/** The state of the cluster's lock as it was last read; null if it wasn't read. */
export type ObservedLock = { readonly kind: string; readonly record?: LockRecord | null } | null;

/** Whether the lock is known to be free, or to belong to a certain change. */
const isLockKnown = (lock: ObservedLock): boolean => lock?.kind === 'free' || Boolean(lock?.record);

/** What the peers say about the changes of their cluster. */
export type ChangeEvidence = {
  readonly lock: ObservedLock;
  /** The audit log of each peer that could be read, oldest note first. */
  readonly audits?: readonly (readonly LockNote[])[];
  /** Whether this console ran the change and has watched the cluster since, so that it has missed nothing. */
  readonly isWatched?: boolean;
};

/** Whether the log of a change ends before the change did. */
export const endsEarly = ({ end }: ChangeRecord): boolean => ['paused', 'open', 'lost-lock'].includes(end);

/**
 * Whether the undo in a note can be trusted. People run it as root, so one peer must not be able to forge it: no peer
 * may have another undo, and a second peer must have the same one, unless only one peer was read.
 */
const isUndoConfirmed = (note: LockNote, notesByPeer: readonly (readonly LockNote[])[]): boolean => {
  const doAllAgree = notesByPeer.flat().every(({ undo }) => undo?.join('\n') === note.undo?.join('\n'));
  const peersWithNote = notesByPeer.filter((notes) => notes.length > 0).length;
  return doAllAgree && peersWithNote >= Math.min(2, notesByPeer.length);
};

/**
 * Returns the audit note with which another console released the change's lock: the log's own copy if it has one, or
 * else the peers'. Undefined if no note is known, or if the console that wrote the log ended the change itself.
 */
export const findRelease = (record: ChangeRecord, { lock, audits = [] }: ChangeEvidence) => {
  if (record.release) return record.release;
  if (!endsEarly(record)) return undefined;
  const { lock: id } = record.opened;
  // A release from an earlier epoch is not the end, since the change was resumed after it.
  const epochInLog = record.epoch ?? 1;
  const epochInLock = lock?.record?.id === id ? lock.record.epoch : 1;
  const latestEpoch = Math.max(epochInLog, epochInLock);
  const isRelease = (note: LockNote) =>
    note.id === id && note.did === 'released' && note.epoch >= latestEpoch;
  const releasesByPeer = audits.map((notes) => notes.filter(isRelease));
  const last = releasesByPeer
    .flat()
    .toSorted((a, b) => a.epoch - b.epoch)
    .at(-1);
  if (last === undefined) return undefined;
  return isUndoConfirmed(last, releasesByPeer) ? last : { ...last, undo: undefined };
};

/** Returns the record with a sentence in place of its undo. */
const withoutUndo = (record: ChangeRecord, text: string): ChangeRecord => ({
  ...record,
  undo: [{ text }],
  canBeUndone: false,
});

const WENT_ON_ELSEWHERE = 'Not offered: the change went on elsewhere. Undoing only these steps may do harm.';

/** Returns a record without what its log says of the time after its end, when another console has gone on. */
const withoutOpenEnds = (record: ChangeRecord): ChangeRecord => ({
  ...record,
  ...record.settled,
  lacksLaterSteps: true,
  steps: record.steps.filter(({ hasBegun }) => hasBegun),
  turns: [...record.turns, { at: record.endedAt, text: 'This log ends here' }],
  work: [],
  stillStopped: [],
  remaining: [],
});

const union = (...lists: readonly (readonly string[])[]): readonly string[] => [...new Set(lists.flat())];

/** Adds what the peers say of the whole change. Their lists may be shortened, so those of the log stay. */
const withSummary = (record: ChangeRecord, summary: Partial<ChangeSummary> | undefined): ChangeRecord => {
  if (summary === undefined) return record;
  const {
    people = [],
    accepted = [],
    work = record.work,
    outages = record.outages,
    downtimes = record.downtimes,
  } = summary;
  return {
    ...record,
    people: union(record.people, people),
    accepted: union(record.accepted, accepted),
    work,
    outages,
    downtimes,
  };
};

/** Returns the record of a change that went on after its log ended, without the advice that is now out of date. */
const movedOn = (record: ChangeRecord, result: string): ChangeRecord => ({
  ...withoutUndo(withoutOpenEnds(record), WENT_ON_ELSEWHERE),
  end: 'moved-on',
  result,
  handover: undefined,
  resume: undefined,
  remember: undefined,
});

/** Completes a record by the note with which another console ended the change. */
const completeFromRelease = (record: ChangeRecord, note: LockNote): ChangeRecord => {
  const { who, outcome = '', title = record.title, at = record.endedAt } = note;
  if (note.procedure === FORCE_UNLOCK) {
    const givenUp = movedOn(record, `not finished, force-unlocked by ${who}`);
    // The unlock has raised the epoch. If nothing else has, nobody has run further steps, and the log still holds.
    const isWhole = note.epoch <= (record.epoch ?? note.epoch) + 1;
    return withoutUndo(
      isWhole
        ? { ...record, end: givenUp.end, result: givenUp.result, resume: undefined, remember: undefined }
        : givenUp,
      'Not offered: the change was given up, and the cluster may have been repaired by hand.',
    );
  }
  const whole = withSummary(
    movedOn(record, outcomeTexts.get(outcome) ?? 'ended, result not recorded'),
    note.summary,
  );
  const ended = {
    ...whole,
    lacksLaterSteps: note.summary === undefined,
    endedAt: at,
    endedBy: who,
    people: union(whole.people, [who]),
  };
  if (outcome === 'rolled-back')
    return withoutUndo(ended, render(nothingToUndo('the change was rolled back').text));
  // These outcomes mean that all steps are over but something is still wrong, so the change counts as finished.
  const problem = problemKinds.find((kind) => kind === outcome);
  if (outcome !== 'finished' && problem === undefined) return ended;
  const problems = problem && { kind: problem, lines: [{ text: `The log of ${who} has the details.` }] };
  const finished = { ...ended, end: 'finished', title, problems } as const;
  if (note.undo === undefined)
    return withoutUndo(finished, `Not known here. The log of ${who} says how to undo the whole change.`);
  const { names, opened } = record;
  const text = withClusterOptions(note.undo.join('\n'), opened.clusterOptions);
  return {
    ...finished,
    undo: renderLines(readLoggedText(names, text), { host: (id) => names.get(id) ?? id }),
    canBeUndone: readLoggedUndo(names, text).kind === 'manual',
  };
};

/** Returns the record with what became of its change after the log ended (`sequel`), and the command to resume it. */
function withSequel(record: ChangeRecord, sequel: string, resume: string | undefined): ChangeRecord {
  const { end } = record;
  // A lost lock remains the result to report, since both consoles may have sent commands.
  if (end === 'lost-lock') return { ...withoutOpenEnds(record), undo: [{ text: WENT_ON_ELSEWHERE }], resume };
  const ending = end === 'paused' ? 'paused' : 'interrupted';
  return { ...movedOn(record, `${ending}, then ${sequel}`), resume };
}

/** Completes a record from the current state of the lock, if no audit log has the end of its change. */
const completeFromLock = (record: ChangeRecord, { lock, isWatched }: ChangeEvidence): ChangeRecord => {
  const { opened, epoch } = record;
  const { clusterOptions } = opened;
  const lockRecord = lock?.record;
  if (!isLockKnown(lock)) {
    if (isWatched || record.undo.length === 0) return record;
    return withoutUndo(record, 'Not offered: it is not known whether somebody has gone on with this change.');
  }
  if (!lockRecord || lockRecord.id !== opened.lock) return withSequel(record, MOVED_ON, undefined);

  // The lock still belongs to this change.
  const wasResumedSince = epoch !== undefined && lockRecord.epoch > epoch;
  const resumedBy = `resumed by ${lockRecord.who}`;
  const { people = [], accepted } = lockRecord.step?.handover ?? {};
  const soFar = withSummary(record, { people: [...people, lockRecord.who], accepted });
  if (lock?.kind === 'left-behind') {
    // No console is working on the change, so it can be resumed.
    const resume = record.resume ?? render(consoleCommand('resume'), { clusterOptions });
    return wasResumedSince ? withSequel(soFar, `${resumedBy}, not finished`, resume) : { ...record, resume };
  }
  return wasResumedSince ? withSequel(soFar, resumedBy, undefined) : record;
};

/** The kinds of change, and the outcomes of any change, that leave the files and the members as they were. */
const HARMLESS_KINDS: readonly string[] = [restartPeer, restartAllPeers, restartAllTogether, primePeer].map(
  ({ kind }) => kind,
);
const HARMLESS_OUTCOMES: readonly unknown[] = ['untouched', 'rolled-back'];

/** Returns the note of the first change after the one with this lock that may have changed files or members. */
function findLaterChange(
  lockId: string,
  audits: readonly (readonly LockNote[])[],
  lock: ObservedLock,
): LockNote | undefined {
  const later = audits.flatMap((notes) => notes.slice(notes.findLastIndex(({ id }) => id === lockId) + 1));
  if (lock?.record && lock.record.id !== lockId) later.push(noteOfRecord('taken', lock.record));
  const isHarmless = ({ id, procedure }: LockNote): boolean => {
    if (procedure === FORCE_UNLOCK || HARMLESS_KINDS.includes(procedure)) return true;
    return later.some((end) => end.id === id && HARMLESS_OUTCOMES.includes(end.outcome));
  };
  return later.find((note) => !isHarmless(note));
}

/** Withholds the undo of a change that is over, unless the peers show that no other change has followed it. */
const withoutOutdatedUndo = (record: ChangeRecord, { lock, audits = [], isWatched }: ChangeEvidence) => {
  if (!record.canBeUndone) return record;
  const { lock: id, run } = record.opened;
  const auditsWithChange = audits.filter((notes) => notes.some((note) => note.id === id));
  const next = findLaterChange(id, auditsWithChange, lock);
  if (next !== undefined) {
    const { procedure, target, newHosts, who } = next;
    const what = isChangeKind(procedure) ? describeChangeKind(procedure, target, newHosts) : procedure;
    return withoutUndo(record, `Not offered: it may do harm after a later change by ${who} (${what}).`);
  }
  const peersShowNoLaterChange = auditsWithChange.length > 0 && isLockKnown(lock);
  if (isWatched || peersShowNoLaterChange) return record;
  const doubt = 'It is not known whether the cluster was changed since, so an undo may do harm now.';
  // An undo by weave-console is still safe to show, since it checks the cluster first. A shell command doesn't.
  const isUndoneByConsole = record.undo.every(({ text, isCommand }) => !isCommand && namesChange(text));
  if (isUndoneByConsole)
    return { ...record, undo: [{ text: `${doubt} When the change ended, it was:` }, ...record.undo] };
  const showLog = consoleCommand('history', 'show', run, '--json');
  return withoutUndo(record, render(msg`${doubt} The log has the commands: ${showLog}`));
};

/**
 * Returns the record of a change as it stands now: with its end, whoever ended it, and with no undo that is
 * out of date.
 */
export const reconcileRecord = (logged: ChangeRecord, evidence: ChangeEvidence): ChangeRecord => {
  const { lock: id, how } = logged.opened;
  const start =
    how === 'new'
      ? undefined
      : evidence.audits?.flat().find((note) => note.id === id && note.did === 'taken');
  const record = start?.at ? { ...logged, beganAt: start.at } : logged;
  const release = findRelease(record, evidence);
  if (release) return withoutOutdatedUndo(completeFromRelease(record, release), evidence);
  return endsEarly(record) ? completeFromLock(record, evidence) : withoutOutdatedUndo(record, evidence);
};
