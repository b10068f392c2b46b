import * as z from 'zod';
import { errorMessage } from '../base/text/formatting.ts';
import { parseLimitedJson } from '../base/text/json.ts';
import { type JournalEntry, journalEntry } from './entry.ts';
import { migrateLog } from './migrate.ts';

/** The readable entries of a log file, and the problems of its other lines. */
export type ParsedJournal = {
  readonly entries: readonly JournalEntry[];
  /** One message for each unreadable line, as `LINE: what is wrong`. */
  readonly problems: readonly string[];
};

/** Matches a line of a newer format. The present one has no `schema`. */
const newerFormat = z.object({ schema: z.number().gt(2) });

const MAX_LINE_LENGTH = 16_000_000;

/** After so many lines or characters without an entry, a file is given up: it is no log. */
const MAX_WASTED_LINES = 1_000;
const MAX_WASTED_LENGTH = 4_000_000;

/** Parses one line: returns its entry, or a message that says what is wrong with it. */
const parseLine = (line: string): JournalEntry | string => {
  if (line.length > MAX_LINE_LENGTH) return 'this line is too long: the limit is 16 MB';
  let value: unknown;
  try {
    value = line.startsWith('{') ? parseLimitedJson(line) : undefined;
  } catch (error) {
    return errorMessage(error);
  }
  if (value === undefined) return 'this line is cut off, or not JSON';
  const { schema } = newerFormat.safeParse(value).data ?? {};
  if (schema !== undefined) return `it has format ${schema} (field schema), written by a newer weave-console`;
  const read = journalEntry.safeParse(value);
  return read.data ?? `the field ${String(read.error?.issues[0]?.path[0] ?? 'kind')} does not fit`;
};

/** Parses the text of a log file. Never throws. */
export const parseJournal = (file: string): ParsedJournal => {
  const entries: JournalEntry[] = [];
  const problems: string[] = [];
  const wasted = { lines: 0, length: 0 };
  for (let start = 0, number = 1; start < file.length; number++) {
    if (wasted.lines >= MAX_WASTED_LINES || wasted.length > MAX_WASTED_LENGTH) {
      problems.splice(
        1,
        Number.POSITIVE_INFINITY,
        `${number}: from here on it was not read, since too much of it is no log`,
      );
      break;
    }
    const end = file.indexOf('\n', start) + 1 || file.length;
    const line = file.slice(start, end).trim();
    start = end;
    const read = line === '' ? undefined : parseLine(line);
    if (typeof read === 'object') {
      entries.push(read);
      continue;
    }
    if (read !== undefined) problems.push(`${number}: ${read}`);
    wasted.lines += 1;
    wasted.length += line.length;
  }
  return { entries: migrateLog(entries), problems };
};
