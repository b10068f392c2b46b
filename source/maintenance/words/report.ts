import type { JournalEntry, Opened } from '../../journal/entry.ts';
import { changeWords, isChangeKind } from '../procedures/index.ts';
import { acceptedWords } from '../titles.ts';

/** One step of a past change. The same work on several hosts is one step. */
export type ReportedStep = {
  readonly title: string;
  readonly result: string;
  /** It succeeded, or was skipped on purpose. */
  readonly fine: boolean;
  /** When it got this result, ISO. */
  readonly at: string;
  /** As people type them. */
  readonly commands: readonly string[];
  readonly output: readonly string[];
};

/** A past change for people. */
export type Report = {
  readonly title: string;
  readonly result: string;
  readonly opened: Opened;
  readonly endedAt: string;
  /** Who started it, and who resumed it. */
  readonly who: readonly string[];
  readonly steps: readonly ReportedStep[];
  /** The commands as they were sent, if the log has no words for people: format 1. */
  readonly exact: readonly Extract<JournalEntry, { kind: 'intent' }>[];
  /** Accepted warnings and overridden checks, as sentences. */
  readonly accepted: readonly string[];
  /** Peers that did not answer when a person decided to go on without a majority. */
  readonly missing: readonly string[];
};

const ends = {
  finished: 'done',
  paused: 'paused, not finished',
  'lost-lock': 'stopped: the lock was lost',
  open: 'not finished',
} as const;

/** Whether a log is of the whole change, and nothing was sent or done by hand. */
const hasChangedNothing = (entries: readonly JournalEntry[], { how }: Opened): boolean =>
  how === 'new' && !entries.some(({ kind }) => kind === 'intent' || kind === 'said');

const unchanged = 'no change needed';

/** Null if the entry says nothing of a result. */
const resultOf = (entry: JournalEntry): { readonly text: string; readonly fine: boolean } | null => {
  switch (entry.kind) {
    case 'verified':
      return { text: entry.already ? unchanged : 'done', fine: true };
    case 'skipped':
      return { text: `skipped: ${entry.reason}`, fine: true };
    case 'not-verified':
      return { text: `failed: ${entry.why}`, fine: false };
    case 'uncertain':
      return { text: `result unknown: ${entry.why}`, fine: false };
    case 'intent':
      return { text: 'started, result unknown', fine: false };
    default:
      return null;
  }
};

const reportStep = (title: string, entries: readonly JournalEntry[]): ReportedStep => {
  const results = entries.flatMap((entry) => {
    const result = resultOf(entry);
    return result === null || !('step' in entry) ? [] : [{ ...result, step: entry.step, at: entry.at }];
  });
  const latest = [...new Map(results.map((result) => [result.step, result])).values()];
  const texts = new Set(latest.map(({ text }) => text));
  if (texts.size > 1) texts.delete(unchanged);
  return {
    title,
    result: [...texts].join('; ') || 'not started',
    fine: latest.every(({ fine }) => fine),
    at: (results.at(-1) ?? entries[0])?.at ?? '',
    commands: [...new Set(entries.flatMap((entry) => (entry.kind === 'intent' && entry.says) || []))],
    output: entries.flatMap((entry) =>
      entry.kind === 'outcome' ? [entry.why, entry.output].filter((text) => text !== '') : [],
    ),
  };
};

const stepsOf = (entries: readonly JournalEntry[]): readonly ReportedStep[] => {
  const steps: { readonly title: string; readonly entries: JournalEntry[] }[] = [];
  for (const entry of entries) {
    const title = entry.kind === 'arrived' ? (entry.title ?? entry.step) : steps.at(-1)?.title;
    if (title !== undefined && title !== steps.at(-1)?.title) steps.push({ title, entries: [] });
    steps.at(-1)?.entries.push(entry);
  }
  // The plan leaves out what needs no change, too.
  return steps
    .map((step) => reportStep(step.title, step.entries))
    .filter(({ result, commands }) => result !== unchanged || commands.length > 0);
};

const acceptedIn = (entry: JournalEntry): readonly string[] => {
  if (entry.kind === 'acknowledged') return [acceptedWords(entry.reason)];
  return entry.kind === 'override' ? [`Overridden: ${entry.check}. Reason: ${entry.reason}`] : [];
};

/** Null if the log lacks its first line. */
export const reportOf = (entries: readonly JournalEntry[]): Report | null => {
  const sessions = entries.filter((entry) => entry.kind === 'opened');
  const [opened] = sessions;
  if (opened === undefined) return null;
  const last = entries.findLast(({ kind }) => kind === 'opened' || kind === 'closed');
  const end = last?.kind === 'closed' ? last.how : 'open';
  const { procedure, target } = opened;
  const words = isChangeKind(procedure) ? changeWords(procedure, target) : procedure;
  const named = entries.findLast((entry) => entry.kind === 'closed')?.title;
  // The log begins before the host's name is known. The title ends with `h6 (10.0.0.16)`.
  const [, name] = / (\S+) \([^)]*\)$/.exec(named ?? '') ?? [];
  const withName = (text: string) =>
    text.replace(/[\w.:-]*\w/g, (word) => (word === target ? (name ?? word) : word));
  return {
    title: named ?? `${words.charAt(0).toUpperCase()}${words.slice(1)}`,
    result:
      end === 'paused' && hasChangedNothing(entries, opened)
        ? 'stopped before anything was changed'
        : ends[end],
    opened,
    endedAt: (entries.at(-1) ?? opened).at,
    who: [...new Set(sessions.map(({ who, host }) => `${who}@${host}`))],
    steps: stepsOf(entries),
    exact: entries.some((entry) => 'title' in entry)
      ? []
      : entries.filter((entry) => entry.kind === 'intent'),
    accepted: [...new Set(entries.flatMap(acceptedIn).map(withName))],
    missing: [...new Set(sessions.flatMap(({ missing = [] }) => missing))],
  };
};
