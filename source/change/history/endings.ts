import type { OpenedEntry } from '../../journal/entry.ts';
import { findProcedure } from '../procedures/index.ts';
import { finalClosedEntry, type Log } from './sessions.ts';

// The ways in which a change can end, their texts, and how a log tells which one it was.

/** What became of a change whose lock is gone, if nothing more is known. */
export const MOVED_ON = 'finished or unlocked';

export const resultTexts = {
  finished: 'done',
  paused: 'paused, not finished',
  'moved-on': `paused, then ${MOVED_ON}`,
  untouched: 'stopped before anything was changed',
  /** Paused after some work, with nothing half done. A new change of the same kind does the rest. */
  resting: 'paused, lock released',
  /** Left after a command was sent, with nothing to resume, as while waiting for `weave prime`. */
  unwatched: 'stopped watching',
  /** Ended before its last step, with something half done and the lock released. */
  'given-up': 'given up',
  'lost-lock': 'stopped: the lock was lost',
  /** The last session has no `closed` entry: it still runs, or its console died. */
  open: 'not finished',
} as const;

/** The text in place of `done` if all steps are over, but something is still wrong. */
export const problemTexts = {
  incomplete: 'finished, but its host is lost',
  traffic: 'finished, but traffic fails',
  undone: 'finished, but an edit was undone',
  /** A container, a unit, a health check, or an added name or address. */
  containers: 'finished, but not everything is back',
  untested: 'finished, but traffic is not proved',
} as const;

export type Ending = keyof typeof resultTexts;

/** Something that may still be wrong after the last step. */
export type ProblemKind = keyof typeof problemTexts;
export const problemKinds = Object.keys(problemTexts) as readonly ProblemKind[];

/** The text for each outcome that the audit log of the peers may name. Its keys are stored there. */
export const outcomeTexts: ReadonlyMap<string, string> = new Map(
  Object.entries({ ...resultTexts, ...problemTexts, 'rolled-back': 'rolled back' }),
);

/** Returns how a change ended by its log, whose first entry is `opened`. `hasChangedHosts`: a command may have had an effect. */
export function loggedEnding(log: Log, opened: OpenedEntry, hasChangedHosts: boolean): Ending {
  const closed = finalClosedEntry(log);
  if (closed === undefined) return 'open';
  // A pause releases the lock if nothing is half done.
  if (!closed.released) return closed.how;
  if (!hasChangedHosts && !closed.handover) return 'untouched';
  if (closed.givenUp) return 'given-up';
  return findProcedure(opened.procedure)?.isIncremental ? 'resting' : 'unwatched';
}
