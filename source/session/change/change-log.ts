import { errorMessage } from '../../base/text/formatting.ts';
import type { Clock } from '../../base/time.ts';
import { confirmationIn } from '../../change/describe/question.ts';
import type { Run } from '../../change/engine/run.ts';
import {
  buildLogEntry,
  type LoggedEffect,
  loggedOutcome,
  redactedOutput,
} from '../../change/history/entries.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import type { Outcome } from '../../remote/command.ts';

const maxOutputLines = 200;

/** The log of a change on disk. */
export type LogFile = {
  /** The entries that the log already has. */
  readonly entries: readonly JournalEntry[];
  /** The command that resumes the change. */
  readonly resume: string;
  /** Appends an entry to the log. It is on disk when this returns; throws if that fails. */
  readonly append: (entry: JournalEntry) => void;
};

/** Creates the log of a change, and the output that its screen shows. A plan has no `file`, and logs nothing. */
export const createChangeLog = (file: LogFile | null, clock: Clock, currentRun: () => Run) => {
  let entries = file?.entries ?? [];
  let output: readonly string[] = [];
  const timestamp = () => new Date(clock.wall()).toISOString();

  const print = (lines: readonly string[]): void => {
    output = [...output, ...lines].slice(-maxOutputLines);
  };

  /** Writes entries to the log, as far as the first failure. Returns that failure, or null. */
  const append = (added: readonly JournalEntry[]): string | null => {
    if (file === null) return null;
    try {
      for (const entry of added) {
        entries = [...entries, entry];
        file.append(entry);
      }
      return null;
    } catch (error) {
      return `The log could not be written (${errorMessage(error)}).`;
    }
  };

  const appendOrPrint = (entry: JournalEntry): void => {
    const problem = append([entry]);
    if (problem !== null) print([problem]);
  };

  const entryFor = (effect: LoggedEffect): JournalEntry =>
    buildLogEntry(effect, currentRun(), {
      log: entries,
      at: timestamp(),
      resume: file?.resume ?? '',
      confirmed: confirmationIn(effect),
    });

  return {
    entries: () => entries,
    output: () => output,
    print,
    append,
    entryFor,
    writeEffect: (effect: LoggedEffect): void => appendOrPrint(entryFor(effect)),
    writeOutcome: (step: string, attempt: number, outcome: Outcome): void => {
      print(redactedOutput(outcome));
      appendOrPrint({
        kind: 'outcome',
        at: timestamp(),
        run: currentRun().id,
        step,
        attempt,
        ...loggedOutcome(outcome),
      });
    },
  };
};

/** The log and the output of a running change. */
export type ChangeLog = ReturnType<typeof createChangeLog>;
