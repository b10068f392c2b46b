import { memoize } from '../../base/memoize.ts';
import { upperFirst } from '../../base/text/formatting.ts';
import type { Message } from '../../base/text/message.ts';
import { render, type TextLine } from '../../base/text/render.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JournalEntry, OpenedEntry } from '../../journal/entry.ts';
import type { Handover } from '../../journal/handover.ts';
import { type LockNote, parseLockNote } from '../../lock/note.ts';
import { describeChangeKind, findProcedure, isChangeKind } from '../procedures/index.ts';
import { mergeUndos, type Undo } from '../steps/undo.ts';
import { createLogReader, type LogReader } from './log-reader.ts';
import { type LoggedNames, readLoggedText, readLoggedUndo, rewordAsAccepted } from './logged-text.ts';
import { loggedSteps, type RecordedStep } from './steps.ts';

// A change's log has one session, from an `opened` entry to a `closed` one, for each start or resume on this machine.
// Other machines have their own logs. What was done there is known from a handover: a summary in the cluster's lock.

type Log = readonly JournalEntry[];
type ClosedEntry = Extract<JournalEntry, { kind: 'closed' }>;

/** What became of a change whose lock is gone, if nothing more is known. */
export const MOVED_ON = 'finished or unlocked';

/** The text for each way in which a change can end. */
const resultTexts = {
  finished: 'done',
  paused: 'paused, not finished',
  'moved-on': `paused, then ${MOVED_ON}`,
  untouched: 'stopped before anything was changed',
  /** Paused after some work, with nothing half done. A new change of the same kind does the rest. */
  resting: 'paused, lock released',
  /** Left after a command was sent, with nothing to resume, as while waiting for `weave prime`. */
  unwatched: 'stopped watching',
  'lost-lock': 'stopped: the lock was lost',
  /** The last session has no `closed` entry: it still runs, or its console died. */
  open: 'not finished',
} as const;

/** The text in place of `done` if all steps are over, but something is still wrong. */
const problemTexts = {
  traffic: 'finished, but traffic fails',
  containers: 'finished, but containers are missing',
  untested: 'finished, but traffic is not proved',
} as const;

/** What may still be wrong after the last step. */
export const problemKinds = Object.keys(problemTexts) as readonly (keyof typeof problemTexts)[];

/** The text for each outcome that the audit log of the peers may name. Its keys are stored there. */
export const outcomeTexts: ReadonlyMap<string, string> = new Map(
  Object.entries({ ...resultTexts, ...problemTexts, 'rolled-back': 'rolled back', 'given-up': 'given up' }),
);

/** The history of one change, built from its log alone. What the log doesn't say is empty here. */
export type ChangeRecord = {
  readonly title: string;
  /** How the change ended, as a key for code. */
  readonly end: keyof typeof resultTexts;
  /** How the change ended, as text for people. */
  readonly result: string;
  /** The entry that begins the log. */
  readonly opened: OpenedEntry;
  /** The epoch of the lock in the last session of this log. It starts at 1, and rises with each resume. */
  readonly epoch?: number;
  /** The time of the last entry, as ISO. */
  readonly endedAt: string;
  /** Who started it, and who resumed it. */
  readonly people: readonly string[];
  /** Who ended it, if the last steps are in that person's log. */
  readonly endedBy?: string;
  /** The note with which another console ended it, if this log has a copy. */
  readonly release?: LockNote;
  readonly names: LoggedNames;
  /** When it was started, paused and resumed: `Paused by anna@desk`. */
  readonly turns: readonly { readonly at: string; readonly text: string }[];
  /** Steps that were done before a resume, by a console with another log. */
  readonly doneElsewhere: readonly string[];
  readonly steps: readonly RecordedStep[];
  /** The commands exactly as they were sent. Set only for a log of format 1, which has no titles for people. */
  readonly exact: readonly Extract<JournalEntry, { kind: 'intent' }>[];
  /** Accepted warnings and overridden checks, as sentences. */
  readonly accepted: readonly string[];
  /** Peers that did not answer when a person decided to go on without a majority. */
  readonly missing: readonly string[];
  /** How to undo the change. */
  readonly undo: readonly TextLine[];
  /** Whether `undo` tells a person to do something, which may be wrong later. */
  readonly canBeUndone: boolean;
  readonly handover?: Handover;
  /** The command that resumes the change. */
  readonly resume?: string;
  /** Whether its final check has proved that containers can talk. Earlier releases didn't test that. */
  readonly isProved?: boolean;
  /** What is still wrong after its last step.  */
  readonly problems?: { readonly kind: keyof typeof problemTexts; readonly lines: readonly TextLine[] };
  /** What the hosts that were away still need. */
  readonly remaining: readonly string[];
  /** What a person must still do or know afterwards. */
  readonly remember?: string;
  /** A sentence, and the lines to put into the tool that manages the changed files. */
  readonly managed?: { readonly advice: string; readonly lines: readonly string[] };
};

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

/** Returns the accepted warnings and overridden checks of a change as sentences, including those from handovers. */
export const loggedAcceptances = (log: Log): readonly string[] => {
  const { host: hostName, text } = createLogReader(log);
  const inThisLog: string[] = [];
  for (const entry of log) {
    if (entry.kind === 'acknowledged') inThisLog.push(rewordAsAccepted(text(entry, 'reason')));
    if (entry.kind === 'override') {
      const problem = entry.problem === undefined ? '' : ` (The check said: ${text(entry, 'problem')})`;
      // `CHECK:ADDRESS` becomes `CHECK:NAME`.
      const check = entry.check.replace(/(?<=:).*/, hostName);
      inThisLog.push(`Overridden: ${check}. Reason: ${entry.reason}${problem}`);
    }
  }
  return [...new Set([...foreignHandovers(log).flatMap(({ accepted }) => accepted), ...inThisLog])];
};

/**
 * Returns how to undo the commands in a log. Each command is logged with its undo, in an `intent` entry, before it is
 * sent. The undo is left out if a later entry of the same step shows that the command changed nothing.
 */
const loggedUndos = (log: Log, reader: LogReader): readonly Message[] => {
  type SentUndo = Undo & { readonly on: HostAddress };
  const sent = new Set<SentUndo>();
  const latestUndoByStep = new Map<string, SentUndo>();
  for (const entry of log) {
    const startsStep = entry.kind === 'arrived';
    if (startsStep) latestUndoByStep.clear();
    const failedWithoutEffect = entry.kind === 'not-verified' && entry.changed === 'no';
    const wasNeverSent = entry.kind === 'outcome' && entry.how === 'unsent';
    const needlessUndo = failedWithoutEffect || wasNeverSent ? latestUndoByStep.get(entry.step) : undefined;
    if (needlessUndo) sent.delete(needlessUndo);
    if (entry.kind === 'intent' && entry.undo !== undefined) {
      const undo = { on: entry.on, ...reader.undo(entry) };
      latestUndoByStep.set(entry.step, undo);
      sent.add(undo);
    }
  }
  return mergeUndos([...sent]);
};

const sessionVerbs = {
  new: 'Started',
  resumed: 'Resumed',
  'taken-over': 'Taken over',
  paused: 'Paused',
  'lost-lock': 'Lock lost',
};

/** Returns when and by whom a change was started, paused and resumed. Its final end is left out. */
const loggedTurns = (log: Log): ChangeRecord['turns'] => {
  const boundaries = log.filter((entry) => entry.kind === 'opened' || entry.kind === 'closed');
  const turns: { at: string; text: string }[] = [];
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

/** Returns how a change ended by its log. `undos` is empty if it has changed nothing. */
function loggedEnd(
  log: Log,
  opened: ChangeRecord['opened'],
  closed: ClosedEntry | undefined,
  undos: readonly Message[],
): ChangeRecord['end'] {
  if (closed === undefined) return 'open';
  const hasCommandOrManualStep = log.some(({ kind }) => kind === 'intent' || kind === 'said');
  // A pause releases the lock if nothing is half done. If the entry lacks `released`, assume a release only for a new
  // change that paused before any work.
  const wasLeftUnstarted =
    closed.how === 'paused' && closed.resume === undefined && opened.how === 'new' && !hasCommandOrManualStep;
  const wasReleasedAtPause = closed.released ?? wasLeftUnstarted;
  if (!wasReleasedAtPause) return closed.how;
  if (undos.length === 0) return 'untouched';
  return findProcedure(opened.procedure)?.isIncremental ? 'resting' : 'unwatched';
}

/** Returns the title of a change whose log has none. */
function defaultTitle({ procedure, target, newHosts }: ChangeRecord['opened'], { host }: LogReader): string {
  if (!isChangeKind(procedure)) return upperFirst(procedure);
  return upperFirst(describeChangeKind(procedure, target && host(target), newHosts?.map(host)));
}

const PARTIAL_UNDO = 'Not offered: the first steps are in another log. Undoing only these may do harm.';

/**
 * Chooses the undo instructions to show. The `closed` entry may have instructions for the whole change. Otherwise the
 * undos of the single commands are shown, unless some commands are in another machine's log.
 */
function chooseUndo(
  log: Log,
  reader: LogReader,
  closed: ClosedEntry | undefined,
  commandUndos: readonly Message[],
) {
  const isLogPartial = foreignHandovers(log).some(
    ({ done, mayHaveRun }) => done.length + mayHaveRun.length > 0,
  );
  if (isLogPartial && closed?.undo === undefined) return { texts: [PARTIAL_UNDO], canBeUndone: false };
  const texts = closed?.undo === undefined ? commandUndos : reader.messages(closed, 'undo');
  const canBeUndone = texts.some((text) => readLoggedUndo(reader.names, render(text)).kind === 'manual');
  return { texts, canBeUndone };
}

/** Returns the note with which another console ended the change, if the log has a readable copy. */
function loggedRelease(log: Log): LockNote | undefined {
  const lockEntries = log.filter((entry) => entry.kind === 'lock');
  const note = lockEntries.findLast((entry) => entry.note !== undefined)?.note;
  if (note === undefined) return undefined;
  return parseLockNote(note) ?? undefined;
}

/** Builds the record of a change from its log. Returns null if the log has no `opened` entry. */
export const buildChangeRecord = memoize((log: Log): ChangeRecord | null => {
  const sessions = log.filter((entry) => entry.kind === 'opened');
  const [opened] = sessions;
  if (opened === undefined) return null;
  const last = log.findLast(({ kind }) => kind === 'opened' || kind === 'closed');
  const closed = last?.kind === 'closed' ? last : undefined;
  const reader = createLogReader(log);
  const { names, host } = reader;
  const undos = loggedUndos(log, reader);
  const end = loggedEnd(log, opened, closed, undos);

  const doneElsewhere = foreignHandovers(log).at(-1)?.done ?? [];
  const undo = chooseUndo(log, reader, closed, undos);
  const release = loggedRelease(log);
  const isFormat1 = !log.some((entry) => 'title' in entry);
  return {
    title: log.findLast((entry) => entry.kind === 'closed')?.title ?? defaultTitle(opened, reader),
    end,
    result: closed?.problems ? problemTexts[closed.problems.kind] : resultTexts[end],
    isProved: closed?.proved,
    problems: closed?.problems && {
      ...closed.problems,
      lines: reader.lines(closed.problems.lines.map((line) => readLoggedText(names, line))),
    },
    opened,
    epoch: sessions.at(-1)?.epoch,
    endedAt: (log.at(-1) ?? opened).at,
    people: loggedOperators(log),
    release,
    names,
    turns: loggedTurns(log),
    doneElsewhere,
    steps: loggedSteps(log, reader),
    exact: isFormat1 ? log.filter((entry) => entry.kind === 'intent') : [],
    accepted: loggedAcceptances(log),
    missing: [...new Set(sessions.flatMap(({ missing = [] }) => missing))],
    undo: reader.lines(undo.texts),
    canBeUndone: undo.canBeUndone,
    handover: closed?.handover,
    resume: closed?.resume,
    remaining: [...new Set(log.flatMap((entry) => reader.messages(entry, 'remaining')).map(reader.say))],
    remember: closed?.remember && reader.text(closed, 'remember'),
    managed: closed?.managed && {
      advice: `Put this into ${closed.managed.tool}, or its next run will undo the change (as on ${host(closed.managed.host)})`,
      lines: closed.managed.lines,
    },
  };
});

/** Returns `records` with the record of `log` at the end. It replaces an earlier record of the same change. */
export const withRecord = (records: readonly ChangeRecord[], log: Log): readonly ChangeRecord[] => {
  const record = buildChangeRecord(log);
  if (record === null) return records;
  return [...records.filter(({ opened }) => opened.run !== record.opened.run), record];
};
