import { memoize } from '../../base/memoize.ts';
import { upperFirst } from '../../base/text/formatting.ts';
import type { TextLine } from '../../base/text/render.ts';
import type { JournalEntry, OpenedEntry } from '../../journal/entry.ts';
import type { ChangeSummary, Handover } from '../../journal/handover.ts';
import { type LockNote, parseLockNote } from '../../lock/note.ts';
import { describeDowntimes } from '../applications/downtimes.ts';
import { describeJointOutages, describeOpenOutages, describeOutages } from '../outages/describe.ts';
import { describeChangeKind, isChangeKind } from '../procedures/index.ts';
import { describeWork } from '../steps/host-work.ts';
import { loggedAcceptances } from './acceptances.ts';
import { describeAddressChange } from './address-changes.ts';
import { type Ending, loggedEnding, type ProblemKind, problemTexts, resultTexts } from './endings.ts';
import {
  createLogReader,
  type LogReader,
  loggedDowntimes,
  loggedJointOutages,
  loggedOutages,
} from './log-reader.ts';
import { type LoggedNames, readLoggedText } from './logged-text.ts';
import {
  finalClosedEntry,
  foreignHandovers,
  type Log,
  loggedOperators,
  loggedTurns,
  type SessionEvent,
} from './sessions.ts';
import { loggedSteps, type RecordedStep } from './steps.ts';
import { chooseUndo, loggedUndos } from './undo-instructions.ts';

// Builds the summary of a change that `history show` prints. A change can be paused here and resumed by somebody on
// another machine, so the log may hold only a part of it; `sessions.ts` says how the rest is known.

/** The history of one change, built from its log alone. What the log doesn't say is empty here. */
export type ChangeRecord = {
  readonly title: string;
  /** How the change ended, as a key for code. */
  readonly end: Ending;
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
  /** Set if the change went on elsewhere, and neither this log nor the peers say what was accepted or stopped there. */
  readonly lacksLaterSteps?: boolean;
  /** When it was started, if that is in another log and the peers know it. */
  readonly beganAt?: string;
  /** The note with which another console ended it, if this log has a copy. */
  readonly release?: LockNote;
  /** The names that the hosts had at the time of the change. */
  readonly names: LoggedNames;
  /** When it was started, paused and resumed, and by whom. */
  readonly turns: readonly SessionEvent[];
  /** Steps that were done before a resume, by a console with another log. */
  readonly doneElsewhere: readonly string[];
  readonly steps: readonly RecordedStep[];
  /** The commands exactly as they were sent. Set only if the log has no titles that say what they did. */
  readonly exact: readonly Extract<JournalEntry, { kind: 'intent' }>[];
  /** Accepted warnings and overridden checks, as sentences. */
  readonly accepted: readonly string[];
  /** Peers that did not answer when a person decided to go on without a majority. */
  readonly missing: readonly string[];
  /** How to undo the change. */
  readonly undo: readonly TextLine[];
  /** Whether `undo` tells a person to do something, which may be wrong later. */
  readonly canBeUndone: boolean;
  /** The summary that was left for whoever resumes the change. */
  readonly handover?: Handover;
  /** The command that resumes the change. */
  readonly resume?: string;
  /** Whether its final check has proved that containers can talk. */
  readonly isProved?: boolean;
  /** What its final check could not look at or prove. */
  readonly notChecked: readonly string[];
  /** What is still wrong after its last step. */
  readonly problems?: { readonly kind: ProblemKind; readonly lines: readonly TextLine[] };
  /** Whether each host was patched and rebooted, and its kernels. */
  readonly work: readonly string[];
  /** How long weave was down on each host, beside what was announced. */
  readonly outages: readonly string[];
  /** The outages and downtimes that were over when this log ended. Whoever went on has seen the end of the others. */
  readonly settled: Pick<ChangeSummary, 'outages' | 'downtimes'>;
  /** How long the applications of each host were away. */
  readonly downtimes: readonly string[];
  /** The containers that have come back with another address. */
  readonly addressChanges: readonly string[];
  /** The applications that have ended during the change, and held nothing up. Empty if there are none. */
  readonly endedApplications: string;
  /** Which weave was not seen back when this log ended, and how to start it. */
  readonly stillStopped: readonly TextLine[];
  /** What the hosts that were away still need. */
  readonly remaining: readonly string[];
  /** The changes that it leads on to, with their commands. */
  readonly next: readonly TextLine[];
  /** What a person must still do or know afterwards. */
  readonly remember?: string;
  /** A sentence, and the lines to put into the tool that manages the changed files. */
  readonly managed?: { readonly advice: string; readonly lines: readonly string[] };
};

function defaultTitle({ procedure, target, newHosts }: ChangeRecord['opened'], { host }: LogReader): string {
  if (!isChangeKind(procedure)) return upperFirst(procedure);
  return upperFirst(describeChangeKind(procedure, target && host(target), newHosts?.map(host)));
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
  const closed = finalClosedEntry(log);
  const reader = createLogReader(log);
  const { names, host } = reader;
  const undos = loggedUndos(log, reader);
  const end = loggedEnding(log, opened, undos.length > 0);

  const doneElsewhere = foreignHandovers(log).at(-1)?.done ?? [];
  const undo = chooseUndo(log, reader, undos);
  const release = loggedRelease(log);
  const hasTitles = log.some((entry) => 'title' in entry);
  return {
    title: log.findLast((entry) => entry.kind === 'closed')?.title ?? defaultTitle(opened, reader),
    end,
    result: closed?.problems ? problemTexts[closed.problems.kind] : resultTexts[end],
    isProved: closed?.proved,
    notChecked: (closed?.notChecked ?? []).map((line) => reader.say(readLoggedText(names, line))),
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
    exact: hasTitles ? [] : log.filter((entry) => entry.kind === 'intent'),
    accepted: loggedAcceptances(log),
    missing: [...new Set(sessions.flatMap(({ missing = [] }) => missing))],
    undo: reader.lines(undo.texts),
    canBeUndone: undo.canBeUndone,
    handover: closed?.handover,
    resume: closed?.resume,
    outages: [...describeJointOutages(loggedJointOutages(log)), ...describeOutages(loggedOutages(log))].map(
      reader.say,
    ),
    work: describeWork(closed?.hostWork ?? []).map(reader.say),
    settled: {
      outages: [
        ...describeJointOutages(loggedJointOutages(log).filter(({ seconds }) => seconds !== null)),
        ...describeOutages(loggedOutages(log).filter(({ startCommand }) => startCommand === undefined)),
      ].map(reader.say),
      downtimes: describeDowntimes(loggedDowntimes(log).filter(({ seconds }) => seconds !== null)).map(
        reader.say,
      ),
    },
    endedApplications: closed ? reader.text(closed, 'ended') : '',
    downtimes: describeDowntimes(loggedDowntimes(log)).map(reader.say),
    addressChanges: (closed?.addressChanges ?? []).map(describeAddressChange).map(reader.say),
    stillStopped: reader.lines(describeOpenOutages(loggedOutages(log))),
    remaining: [...new Set(log.flatMap((entry) => reader.messages(entry, 'remaining')).map(reader.say))],
    next: closed ? reader.lines(reader.messages(closed, 'next')) : [],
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
