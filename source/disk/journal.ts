import {
  closeSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../base/attempt.ts';
import { decodeFile } from '../base/text/bytes.ts';
import { tryParseJson } from '../base/text/json.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { fileLimits } from '../input/limits.ts';
import { describeFileError, readBytes, readEnd } from '../input/read-file.ts';
import { formatJournalLine, type JournalEntry } from '../journal/entry.ts';
import { type ParsedJournal, parseJournal } from '../journal/parse.ts';
import { timeInUniqueId } from '../ssh/local-identity.ts';
import { unlessMissing } from './files.ts';

// Stores the journals, which messages call logs. Each change to a cluster, such as adding a peer, has one: a file with
// a JSON entry on each line, named after the id of the change (`run`).

/** Returns the folder of this user's logs, which has one file per change. */
export const journalFolder = (env: Readonly<Record<string, string | undefined>> = process.env): string => {
  const state = env.XDG_STATE_HOME?.startsWith('/') ? env.XDG_STATE_HOME : join(homedir(), '.local', 'state');
  return join(state, 'weave-console', 'journal');
};

/** Whether an id is safe as a file name. Ids also come from lock files on the peers. */
const isChangeId = (run: string): boolean => /^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/.test(run);

const journalPath = (folder: string, run: string): string => join(folder, `${run}.jsonl`);

/** Reads the text of a log; null if there is none. */
const logText = (path: string): string | null =>
  unlessMissing(() => decodeFile(readBytes(path, fileLimits.log)));

/**
 * Opens or creates the log file of the change with the id `run`; `earlier` has the entries that it already holds.
 * Throws if the id is no safe file name, or the file can't be opened. `append` throws if its line can't be written to
 * disk: then no command may be sent.
 */
export const openJournal = (folder: string, run: string) => {
  if (!isChangeId(run)) throw new Error(`not the id of a change: ${JSON.stringify(run)}`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const path = journalPath(folder, run);
  const before = logText(path) ?? '';
  const isTorn = before !== '' && !before.endsWith('\n');
  const file = openSync(path, 'a', 0o600);
  // After a crash the last line may be incomplete. Don't append to it.
  if (isTorn) writeFileSync(file, '\n');
  return {
    path,
    earlier: parseJournal(before).entries,
    append: (entry: JournalEntry): void => {
      const { size } = fstatSync(file);
      try {
        // On a full disk, writeSync may write a part without an error. writeFileSync writes all, or throws.
        writeFileSync(file, formatJournalLine(entry));
        fsyncSync(file);
      } catch (error) {
        ftruncateSync(file, size);
        throw error;
      }
    },
    close: (): void => closeSync(file),
  };
};

/** What the first line of a log says. `cluster` is null if that line can't be read. */
export type JournalHeading = {
  readonly run: string;
  readonly began: string;
  readonly cluster: string | null;
  readonly isDemo: boolean;
  /** The id under which the audit log of the peers knows the change. */
  readonly lock: string;
  readonly firstLine: string;
};

/** Reads the first or the last line of a log. Empty if it can't be read, or is longer than one that lists 1,000 members. */
const outerLine = (path: string, end: 'start' | 'end'): string => {
  for (const length of [4_000, 32_768]) {
    const bytes = attempt(() => readEnd(path, fileLimits.log, end, length)) ?? Buffer.of();
    const cut = end === 'start' ? bytes.indexOf('\n') : bytes.lastIndexOf('\n', -2);
    if (cut >= 0) return end === 'start' ? bytes.toString('utf8', 0, cut) : bytes.toString('utf8', cut + 1);
    if (bytes.length < length) return bytes.toString();
  }
  return '';
};

/** Returns the ids of the changes that have a log in this folder. */
const listIds = (folder: string): readonly string[] => {
  try {
    const entries = unlessMissing(() => readdirSync(folder, { withFileTypes: true })) ?? [];
    return entries
      .filter((entry) => entry.name.endsWith('.jsonl') && (entry.isFile() || entry.isSymbolicLink()))
      .map((entry) => entry.name.replace(/\.jsonl$/, ''))
      .filter(isChangeId);
  } catch (error) {
    throw new UsageProblem(
      `The logs in ${folder} can't be read: ${describeFileError(error)}. Nothing was changed. ` +
        'Check the owner and mode of that folder.',
    );
  }
};

/**
 * Reads the headings of all logs, oldest first. The dates of the files don't count: a copy or a restore changes them.
 * Throws UsageProblem if the folder can't be read.
 */
export const readHeadings = (folder: string): readonly JournalHeading[] => {
  return listIds(folder)
    .map((run) => {
      const firstLine = outerLine(journalPath(folder, run), 'start');
      const first = tryParseJson(firstLine);
      const { at, cluster, demo, lock }: Record<string, unknown> = Object(first);
      const began = typeof at === 'string' ? at : timeInUniqueId(run);
      return {
        run,
        began,
        cluster: typeof cluster === 'string' ? cluster : null,
        isDemo: demo === true,
        lock: typeof lock === 'string' ? lock : run,
        firstLine,
      };
    })
    .sort((a, b) => (`${a.began} ${a.run}` < `${b.began} ${b.run}` ? -1 : 1));
};

/** Returns the ids of all logs, oldest first. Throws UsageProblem if the folder can't be read. */
export const listJournals = (folder: string): readonly string[] => readHeadings(folder).map(({ run }) => run);

/**
 * Reads the log of the change with the id `run`; null if there is none. Never throws: an unreadable file or line is
 * listed in `problems`, with the file's path in front.
 */
export const loadJournal = (folder: string, run: string): ParsedJournal | null => {
  const path = journalPath(folder, run);
  let text: string | null;
  try {
    text = isChangeId(run) ? logText(path) : null;
  } catch (error) {
    return { entries: [], problems: [`${path} can't be read: ${describeFileError(error)}`] };
  }
  if (text === null) return null;
  const { entries, problems } = parseJournal(text);
  return { entries, problems: problems.map((problem) => `${path}:${problem}`) };
};

/** Returns the lines between the first and the last one that have one of these texts, by the order of the texts. */
const innerLinesWith = (path: string, texts: readonly string[]): readonly string[] => {
  const bytes = attempt(() => readBytes(path, fileLimits.log)) ?? Buffer.of();
  const inner = bytes.subarray(bytes.indexOf('\n'), bytes.lastIndexOf('\n', -2) + 1);
  return texts.flatMap((text) => {
    const lines: string[] = [];
    for (let at = inner.indexOf(text); at >= 0; ) {
      const end = inner.indexOf('\n', at);
      lines.push(inner.toString('utf8', inner.lastIndexOf('\n', at) + 1, end));
      at = inner.indexOf(text, end);
    }
    return lines;
  });
};

/**
 * Reads what a list of changes needs of a log. Of a finished change that is the first and the last entry, and
 * `withPeople` also the resumes and the names of hosts. Any other log is read whole, like by `loadJournal`.
 */
export const loadOutline = (
  folder: string,
  { run, firstLine }: JournalHeading,
  { withPeople }: { readonly withPeople: boolean },
): ParsedJournal | null => {
  const path = journalPath(folder, run);
  const [first, last] = parseJournal(`${firstLine}\n${outerLine(path, 'end')}`).entries;
  const isFinished = last?.kind === 'closed' && last.how === 'finished' && last.title !== undefined;
  if (first?.kind !== 'opened' || !isFinished) return loadJournal(folder, run);
  const wanted = ['"kind":"opened"', ...(last.notChecked ? ['"names":{'] : [])];
  const inner = withPeople ? parseJournal(innerLinesWith(path, wanted).join('\n')).entries : [];
  return { entries: [first, ...inner, last], problems: [] };
};

/** Returns the entries of the newest log of a cluster. Empty if there is none, or if the logs can't be read. */
export const lastJournal = (folder: string, cluster: string): readonly JournalEntry[] => {
  for (const heading of attempt(() => readHeadings(folder))?.toReversed() ?? []) {
    // A log with an unreadable first line may still be of this cluster, so its entries decide.
    if (heading.cluster !== null && heading.cluster !== cluster) continue;
    const entries = loadJournal(folder, heading.run)?.entries ?? [];
    if (entries.some((entry) => entry.kind === 'opened' && entry.cluster === cluster)) return entries;
  }
  return [];
};
