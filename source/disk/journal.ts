import {
  closeSync,
  existsSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type JournalEntry, journalLine, type ReadJournal, readJournal } from '../journal/entry.ts';
import { textAt } from './files.ts';

/** The folder of this user's logs, one file per change. */
export const journalFolder = (env: Readonly<Record<string, string | undefined>> = process.env): string => {
  const state = env.XDG_STATE_HOME?.startsWith('/') ? env.XDG_STATE_HOME : join(homedir(), '.local', 'state');
  return join(state, 'weave-console', 'journal');
};

/** Ids also come from lock files on the peers, and a file name is made of them. */
const isId = (run: string): boolean => /^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/.test(run);

/** Opens the log of one change. `append` throws if a line can't be written: then no command may be sent. */
export const openJournal = (folder: string, run: string) => {
  if (!isId(run)) throw new Error(`not the id of a change: ${JSON.stringify(run)}`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const path = join(folder, `${run}.jsonl`);
  const before = textAt(path) ?? '';
  const isTorn = !/(^|\n)$/.test(before);
  const file = openSync(path, 'a', 0o600);
  // After a crash the last line may be incomplete. Don't append to it.
  if (isTorn) writeFileSync(file, '\n');
  return {
    path,
    earlier: readJournal(before).entries,
    append: (entry: JournalEntry): void => {
      const { size } = fstatSync(file);
      try {
        // On a full disk, writeSync may write a part without an error. This goes on to the end, or throws.
        writeFileSync(file, journalLine(entry));
        fsyncSync(file);
      } catch (error) {
        ftruncateSync(file, size);
        throw error;
      }
    },
    close: (): void => closeSync(file),
  };
};

/** The ids of all logs, oldest first. */
export const listJournals = (folder: string): readonly string[] =>
  (existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : [])
    .flatMap((entry) => {
      const { name } = entry;
      const run = name.replace(/\.jsonl$/, '');
      return run !== name && isId(run) && entry.isFile()
        ? [{ run, began: statSync(join(folder, name)).birthtimeMs }]
        : [];
    })
    .sort((a, b) => a.began - b.began || a.run.localeCompare(b.run))
    .map(({ run }) => run);

/** Each of its problems begins with the file. */
export const loadJournal = (folder: string, run: string): ReadJournal | null => {
  const path = join(folder, `${run}.jsonl`);
  const text = isId(run) ? textAt(path) : null;
  if (text === null) return null;
  const { entries, problems } = readJournal(text);
  return { entries, problems: problems.map((problem) => `${path}:${problem}`) };
};

/** The newest log of a cluster. Empty if there is none, or if the logs can't be read. */
export const lastJournal = (folder: string, cluster: string): readonly JournalEntry[] => {
  try {
    for (const run of listJournals(folder).toReversed()) {
      const entries = loadJournal(folder, run)?.entries ?? [];
      if (entries.some((entry) => entry.kind === 'opened' && entry.cluster === cluster)) return entries;
    }
  } catch {
    // Watching a cluster needs no logs.
  }
  return [];
};
