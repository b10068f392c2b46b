import * as z from 'zod';
import { jsonIn } from '../base/text/json.ts';
import { handover } from './handover.ts';

const step = z.string();
const text = z.string();
const because = z.array(z.string());

/** Every line has the wall-clock time, and the change that it belongs to. */
const everyLine = {
  at: z.iso.datetime(),
  run: text,
  /** Names of hosts by their addresses, as far as no line before has them. */
  names: z.record(text, text).optional(),
};

const entry = <Kind extends string, Fields extends z.ZodRawShape>(kind: Kind | Kind[], fields: Fields) =>
  z.lazy(() => z.object({ ...everyLine, kind: z.literal([kind].flat() as Kind[]), ...fields }));

const lines = z.array(text).readonly();

/** What a question showed for these hosts: the changed lines of a file without secrets, a command, or an instruction. */
const shown = z.object({
  hosts: lines,
  file: text.optional(),
  lines,
  /** The lines of a new file that the question only counted. */
  counted: lines.optional(),
});

/** A question as it was on the screen, and its answer. The first command that it allowed has it. */
const confirmation = z.object({
  question: text,
  shown: z.array(shown).readonly(),
  typed: text.optional(),
  /** The question was about more hosts, and was answered for this one. */
  only: text.optional(),
});
export type Confirmation = z.infer<typeof confirmation>;

/** A change was started, resumed or taken over. */
const opened = entry('opened', {
  how: z.enum(['new', 'resumed', 'taken-over']),
  cluster: text,
  procedure: text,
  /** Null if the change is about the whole cluster. */
  target: text.nullable(),
  members: z.array(text),
  who: text,
  host: text,
  version: text,
  reason: text,
  lock: text,
  /** Epoch of the lock: plus 1 for each resume or takeover. */
  epoch: z.int().optional(),
  /** Peers that were missing when a person continued without a majority. */
  missing: z.array(text).optional(),
  /** Where the lock said that the change stood. */
  handover: handover.optional(),
});

/** On disk before a command is sent. Without an outcome, the command may have run. */
const intent = entry('intent', {
  step,
  attempt: z.int(),
  on: text,
  /** The command as people type it; missing for file edits. */
  says: text.optional(),
  /** The command line as sent. */
  command: text,
  confirmed: confirmation.optional(),
  undo: text.optional(),
});

const outcome = entry('outcome', {
  step,
  attempt: z.int(),
  how: z.enum(['exited', 'killed', 'unsent', 'lost']),
  code: z.int().nullable(),
  /** Cleaned, truncated, secrets removed. */
  output: text,
  why: text,
});

/** A step started. `notes`: data from earlier steps, for a resume. */
const arrived = entry('arrived', {
  step,
  /** The title on the screen. Steps of one kind share a title. */
  title: text.optional(),
  notes: z.record(text, lines),
});

const verified = entry('verified', { step, already: z.boolean(), because });
const notVerified = entry('not-verified', {
  step,
  why: text,
  because,
  changed: z.enum(['no', 'maybe']).optional(),
});
const uncertain = entry('uncertain', { step, why: text, title: text.optional() });
/** A person's answer to a manual step. */
const said = entry('said', { step, words: text, confirmed: confirmation.optional() });
const decision = entry(['acknowledged', 'override', 'skipped'], {
  step,
  check: text,
  reason: text,
  /** What the overridden check said. */
  problem: text.optional(),
});
const lock = entry('lock', { state: text, why: text });
const closed = entry('closed', {
  how: z.enum(['finished', 'paused', 'lost-lock']),
  /** The change and its host. */
  title: text.optional(),
  /** A pause left nothing half done, so the lock was released. */
  released: z.boolean().optional(),
  handover: handover.optional(),
  /** The command that continues it. */
  resume: text.optional(),
  remember: text.optional(),
  /** What to put into the tool that manages the changed files. */
  managed: z.object({ tool: text, host: text, lines: z.array(text) }).optional(),
  /** How to undo the whole change, if not step by step. */
  undo: text.optional(),
});

export const journalEntry = z.lazy(() =>
  z.discriminatedUnion('kind', [
    opened,
    arrived,
    intent,
    outcome,
    verified,
    notVerified,
    uncertain,
    said,
    decision,
    lock,
    closed,
  ]),
);
export type JournalEntry = z.infer<typeof journalEntry>;
export type Opened = z.infer<typeof opened>;

export type ReadJournal = {
  readonly entries: readonly JournalEntry[];
  /** `LINE: what is wrong` */
  readonly problems: readonly string[];
};

export const journalLine = (entry: JournalEntry): string => `${JSON.stringify(entry)}\n`;

/** Lines of formats 1 and 2 have no `schema`: format 2 only added fields. */
const newer = z.object({ schema: z.number().gt(2) });

/** The entry of a line, or what is wrong with it. */
const readLine = (line: string): JournalEntry | string => {
  const value = jsonIn(line);
  if (value === undefined) return 'this line is cut off, or not JSON';
  const { schema } = newer.safeParse(value).data ?? {};
  if (schema !== undefined) return `it has format ${schema} (field schema), written by a newer weave-console`;
  const read = journalEntry.safeParse(value);
  return read.data ?? `the field ${String(read.error?.issues[0]?.path[0] ?? 'kind')} does not fit`;
};

/** Parses a journal file. Never throws. */
export const readJournal = (file: string): ReadJournal => {
  const entries: JournalEntry[] = [];
  const problems: string[] = [];
  for (const [index, line] of file.split('\n').entries()) {
    if (line.trim() === '') continue;
    const read = readLine(line.trim());
    if (typeof read === 'string') problems.push(`${index + 1}: ${read}`);
    else entries.push(read);
  }
  return { entries, problems };
};
