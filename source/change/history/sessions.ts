import type { JournalEntry } from '../../journal/entry.ts';
import type { Handover } from '../../journal/handover.ts';

// Reads who worked on a change, and when. The log of a change has one session, from an `opened` entry to a `closed` one,
// for each start or resume on this machine. Other machines have their own logs. What was done there is known only from a
// handover: a summary that a console leaves in the cluster's lock for whoever resumes.

/** The log of one change on this machine, oldest entry first. */
export type Log = readonly JournalEntry[];

/** The entry that ends a session. */
export type ClosedEntry = Extract<JournalEntry, { kind: 'closed' }>;

/** A start, pause or resume of a change, with a text such as `Paused by anna@desk`. */
export type SessionEvent = { readonly at: string; readonly text: string };

/** Returns the entry that ends the last session, or undefined if that session still runs or its console died. */
export function finalClosedEntry(log: Log): ClosedEntry | undefined {
  const last = log.findLast(({ kind }) => kind === 'opened' || kind === 'closed');
  return last?.kind === 'closed' ? last : undefined;
}

/** Returns everyone who started or resumed a change, as `user@host`, including those known only from a handover. */
export const loggedOperators = (log: Log): readonly string[] => [
  ...new Set(
    log.flatMap((entry) =>
      entry.kind === 'opened' ? [...(entry.handover?.people ?? []), `${entry.who}@${entry.host}`] : [],
    ),
  ),
];

/** Returns the handovers that describe work which this log doesn't contain. */
export const foreignHandovers = (log: Log): readonly Handover[] => {
  const sessions = log.filter((entry) => entry.kind === 'opened');
  const handovers: Handover[] = [];
  for (const [index, { handover, epoch = 1 }] of sessions.entries()) {
    // Each resume raises the lock's epoch by one, so a gap means that another console worked in between.
    const followsPreviousSession = sessions[index - 1]?.epoch === epoch - 1;
    if (handover && !followsPreviousSession) handovers.push(handover);
  }
  return handovers;
};

const sessionVerbs = {
  new: 'Started',
  resumed: 'Resumed',
  'taken-over': 'Taken over',
  paused: 'Paused',
  'lost-lock': 'Lock lost',
};

/** Returns when and by whom a change was started, paused and resumed. Its final end is left out. */
export const loggedTurns = (log: Log): readonly SessionEvent[] => {
  const boundaries = log.filter((entry) => entry.kind === 'opened' || entry.kind === 'closed');
  const turns: SessionEvent[] = [];
  for (const [index, entry] of boundaries.entries()) {
    const isFinalEnd = entry.kind === 'closed' && index === boundaries.length - 1;
    if (entry.how === 'finished' || isFinalEnd) continue;
    // Only the entry that opens a session names the operator.
    const session = entry.kind === 'opened' ? entry : boundaries[index - 1];
    if (session?.kind !== 'opened') continue;
    turns.push({ at: entry.at, text: `${sessionVerbs[entry.how]} by ${session.who}@${session.host}` });
  }
  return turns;
};
