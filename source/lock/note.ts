import * as z from 'zod';
import { memoize } from '../base/memoize.ts';
import { clean } from '../base/text/clean.ts';
import { tryParseJson } from '../base/text/json.ts';
import type { HostHistory } from '../host/history.ts';
import { migrateKind } from '../host/migrate-kind.ts';
import { changeSummary, type Handover } from '../journal/handover.ts';
import { cleanText, type LockRecord, mayHaveChanged } from './record.ts';

// Formats and parses the notes in `lock.log`, each peer's audit log of the cluster lock. A note is one line of JSON.

/** The most characters of `undo`. Only the end of the audit log is read, so long notes push other changes out. */
export const MAX_NOTE_UNDO = 900;

const MAX_NOTE_LEFT = 400;

const noteSchema = z.lazy(() =>
  z.object({
    /** `taken over`: by a resume, or by a force unlock, whose procedure is `FORCE_UNLOCK`. */
    did: z.enum(['taken', 'taken over', 'released']),
    id: cleanText(64),
    /** Starts at 1, and rises with each resume or takeover of the change. */
    epoch: z.int().min(1),
    who: cleanText(100),
    procedure: cleanText(100).transform(migrateKind),
    target: cleanText(255).nullable(),
    reason: cleanText(200),
    /** When this holder took the lock, by the clock of the first peer. */
    startedAt: cleanText(60),

    newHosts: z.array(cleanText(255)).max(100).readonly().optional().catch(undefined),
    /** When the note was written, by the clock of the console. */
    at: z.iso.datetime().optional().catch(undefined),
    /** The title of the change and how it ended, in the note of its release. */
    title: cleanText(200).optional().catch(undefined),
    outcome: cleanText(40).optional().catch(undefined),
    /** The steps that a change has not finished, if it was given up. */
    left: cleanText(MAX_NOTE_LEFT).optional().catch(undefined),
    /** The arguments of such a change, after its hosts. Missing if they are too long. */
    words: z.array(cleanText(255)).max(100).readonly().optional().catch(undefined),
    /** The lines that say how to undo a finished change, if its first steps are in the log of another machine. */
    undo: z.array(cleanText(MAX_NOTE_UNDO)).readonly().optional().catch(undefined),
    /** What the whole change did, for the records of those who have only the log of its first steps. */
    summary: changeSummary.optional().catch(undefined),
  }),
);

/**
 * A line of `lock.log`, the audit log that each peer keeps: who took or released the lock, and why.
 * All text is cleaned.
 */
export type LockNote = z.infer<typeof noteSchema>;

/** How a change ended, for the note of its release. */
export type ChangeEnding = Pick<LockNote, 'title' | 'outcome' | 'undo' | 'left' | 'words' | 'summary'>;

/** Lists the steps that are not known to be done, for the note of a change that ends early. */
export const leftToDo = (progress: Handover | undefined): string | undefined =>
  progress && clean([...progress.mayHaveRun, ...progress.notDone].join(', '), MAX_NOTE_LEFT);

/** The name that a force unlock has in place of a procedure. */
export const FORCE_UNLOCK = 'break-lock';

/** Returns what a lock record says for a note. */
export const noteOfRecord = (did: LockNote['did'], record: LockRecord): LockNote => {
  const { id, epoch, who, procedure, target, reason, startedAt, newHosts } = record;
  return { did, id, epoch, who, procedure, target, reason, startedAt, newHosts };
};

/** Formats a line for `lock.log` at the time `wall`. A lock that is released before any command has changed nothing. */
export const formatLockNote = (
  did: LockNote['did'],
  record: LockRecord,
  wall: number,
  ending: ChangeEnding = mayHaveChanged(record) ? {} : { outcome: 'untouched' },
): string =>
  JSON.stringify({
    ...noteOfRecord(did, record),
    // The peers that went on without a majority. This is only logged: `parseLockNote` drops it.
    survivors: record.survivors ?? undefined,
    // Only the probe reads the next two.
    peerName: record.peerName,
    // They would crowd out the rest of a release's note.
    ...(did !== 'released' && { addresses: record.addresses }),
    at: new Date(wall).toISOString(),
    ...(did === 'released' && ending),
  });

/** Parses a line of `lock.log`; null if it is malformed. A half-written note before it is skipped. */
export const parseLockNote = (line: string): LockNote | null =>
  noteSchema.safeParse(tryParseJson(line.slice(Math.max(0, line.lastIndexOf('{"did":'))))).data ?? null;

/** Returns the notes in the audit log of a host; none if it can't be read. */
export const parseAuditLog = memoize(({ changes }: HostHistory): readonly LockNote[] =>
  changes?.known ? changes.value.flatMap((line) => parseLockNote(line) ?? []) : [],
);
