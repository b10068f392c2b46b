import { clean, cleanLines } from '../../base/text/clean.ts';
import { formatDuration, formatNameRange, plural } from '../../base/text/formatting.ts';
import { consoleCommand, msg } from '../../base/text/message.ts';
import { formatLine, render } from '../../base/text/render.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import type { Handover } from '../../journal/handover.ts';
import { buildChangeRecord, type ChangeRecord } from '../history/record.ts';
import type { RecordedStep } from '../history/steps.ts';

// Formats the record of a change for a terminal or as Markdown: summary rows ("facts"), a timeline, and the undo.
// Each machine has its own log, so the record may cover only part of a change that somebody else began or ended.

/** A row in the summary of a change, such as `['Who', 'anna@desk']`. */
export type LabeledValue = readonly [name: string, value: string];

export const withoutEmptyValues = (rows: readonly LabeledValue[]): readonly LabeledValue[] =>
  rows.filter(([, value]) => value !== '');

/** Formats an ISO time as `2026-11-23 03:02`. */
export const formatIsoMinute = (iso: string): string => iso.slice(0, 16).replace('T', ' ');
const isoDay = (iso: string): string => iso.slice(0, 10);

/** Formats an ISO time as `03:02:41`, with its date if that isn't the day on which the change began. */
function formatRecordTime({ opened }: ChangeRecord, iso: string): string {
  const dateAndTime = iso.slice(0, 19).replace('T', ' ');
  return isoDay(iso) === isoDay(opened.at) ? dateAndTime.slice('YYYY-MM-DD '.length) : dateAndTime;
}

/** Formats a summary row as two aligned columns. */
export const formatLabeledValue = ([name, value]: LabeledValue): string => `${name.padEnd(14)}${value}`;

/** Returns the summary rows of a handover, which tells whoever resumes a change how far it has come. */
export const progressFacts = ({
  done,
  skipped,
  mayHaveRun,
  notDone,
  owing,
}: Handover): readonly LabeledValue[] =>
  withoutEmptyValues([
    ['Done', done.join(', ') || 'nothing'],
    ['Skipped', skipped.join(', ')],
    ['May have run', mayHaveRun.join(', ') || 'nothing'],
    ['Not done', notDone.join(', ')],
    ['Drained', owing ? `${owing.join(', ')}, until the hook after-start has passed` : ''],
  ]);

export const warningFacts = (accepted: readonly string[]): readonly LabeledValue[] =>
  accepted.map((text, index) => [accepted.length === 1 ? 'Warnings' : `Warning ${index + 1}`, text]);

/** Says where the steps after the end of a log are on record, and what this record lacks without them. */
function describeLastSteps({ endedBy, lacksLaterSteps }: ChangeRecord): string {
  const where = endedBy === undefined ? 'in another log' : `in the log of ${endedBy}`;
  if (lacksLaterSteps) return `${where}, which may have further warnings and outages`;
  return endedBy === undefined ? '' : where;
}

/**
 * Returns the summary rows that every view of a change record begins with: who, when, why, warnings and progress.
 * `isBrief` leaves out the warnings, and a row that only says that there was no reason.
 */
export const recordFacts = (record: ChangeRecord, { isBrief = false } = {}): readonly LabeledValue[] => {
  const { opened, endedAt, people, accepted, missing, handover } = record;
  const beganInThisLog = opened.how === 'new';
  const noWarnings = beganInThisLog && !record.lacksLaterSteps ? 'none accepted' : 'none on record here';
  const times = `${formatRecordTime(record, opened.at)} to ${formatRecordTime(record, endedAt)}`;
  const earlierLogNote = beganInThisLog
    ? ''
    : `; it began ${record.beganAt ? `at ${formatRecordTime(record, record.beganAt)}` : 'earlier'}, in another log`;
  const missingHostsNote =
    missing.length > 0 ? `${missing.join(', ')} did not answer; a person decided to go on` : '';
  const progress: readonly LabeledValue[] =
    handover === undefined ? [['Done before', record.doneElsewhere.join(', ')]] : progressFacts(handover);
  return withoutEmptyValues([
    ['Who', people.join(', resumed by ')],
    ['When', `${isoDay(opened.at)}, ${times} UTC${earlierLogNote}`],
    ['Reason', opened.reason || (isBrief ? '' : 'none given')],
    ['Plan file', opened.plan ?? ''],
    ...(isBrief ? [] : warningFacts(accepted.length > 0 ? accepted : [noWarnings])),
    ['No majority', missingHostsNote],
    ...record.work.map((text): LabeledValue => ['Maintenance', text]),
    ...record.outages.map((text): LabeledValue => ['Outage', text]),
    ...record.downtimes.map((text): LabeledValue => ['Downtime', text]),
    ...record.addressChanges.map((text): LabeledValue => ['New address', text]),
    ['Ended', record.endedApplications],
    ...progress,
    ['Last steps', describeLastSteps(record)],
    ...record.remaining.map((text): LabeledValue => ['Left out', text]),
    ['Remember', record.remember ?? ''],
  ]);
};

const heading = ({ title, result, opened }: ChangeRecord): string =>
  `${title} in ${opened.cluster}: ${result}`;

/** A single line between the steps of a timeline: a pause, a resume, or a failed attempt at a step. */
type TimelineEvent = { readonly at: string; readonly text: string; readonly result?: string };

/** Returns the steps and events of a change in order of time. */
const timeline = ({ steps, turns, opened }: ChangeRecord): readonly (RecordedStep | TimelineEvent)[] => {
  // The first entry of a new change is its start, which the summary rows have already.
  const pausesAndResumes = opened.how === 'new' ? turns.slice(1) : turns;
  const failures = steps.flatMap(({ title, earlierFailures }) =>
    earlierFailures.map((failure) => ({ ...failure, text: title })),
  );
  return [...failures, ...steps, ...pausesAndResumes].sort((a, b) => a.at.localeCompare(b.at));
};

type Confirmed = RecordedStep['confirmed'][number];

const describeConfirmation = (
  record: ChangeRecord,
  { at, who, question, typed, only }: Confirmed,
): string => {
  let text = `${who} confirmed "${question}" at ${formatRecordTime(record, at)}`;
  if (only) text += `, only for ${only}`;
  if (typed) text += `, and typed ${typed}`;
  return text;
};

/** Returns the diffs and commands that were shown with a confirmed question. */
const shownLines = ({ shown }: Confirmed): readonly string[] =>
  shown.flatMap(({ hosts, file, lines }) => {
    const namesAnyHost = hosts.some(Boolean);
    if (!namesAnyHost) return lines;
    const colon = lines.length > 0 ? ':' : '';
    const place = `${file ?? ''} on ${hosts.join(' ')}${colon}`;
    return [place.trim(), ...lines];
  });

/** Says where the commands of a step were sent, and which checks verified its result. */
const verificationLines = (step: RecordedStep): readonly string[] => {
  const { hosts, confirmed, verified, verifiedOnEach } = step;
  const sent = hosts.length > 0 ? [`Sent to ${hosts.join(' ')}`] : [];
  if (verified.length === 0) return sent;
  const onlyChecks = hosts.length === 0 && confirmed.length === 0 && !step.isHostWork;
  // For such a step, `verified` includes accepted and overridden checks, which have verified nothing.
  if (onlyChecks) return [];
  return [
    ...sent,
    verifiedOnEach
      ? `Verified on ${formatNameRange(hosts)}: ${verifiedOnEach.join('; ')}`
      : `Verified: ${verified.join('; ')}`,
  ];
};

/** Returns the lines that say what to put into the tool that manages the changed files; empty if no tool does. */
export const managedFilesAdvice = ({ managed }: ChangeRecord): readonly string[] =>
  managed ? ['', `${managed.advice}:`, ...managed.lines.map((line) => `  ${line}`)] : [];

/**
 * Returns a row that says how to find out whether a change still runs, if its log has no end. The row is left out if
 * the record already has a command to resume the change.
 */
const openEndFacts = ({ end, resume, opened: { clusterOptions } }: ChangeRecord): readonly LabeledValue[] => {
  const advice = msg`This log has no end. To see if the change still runs or must be resumed: ${consoleCommand('lock')}`;
  return end === 'open' && resume === undefined ? [['Now', render(advice, { clusterOptions })]] : [];
};

/** Formats one step for a terminal: its result, then what was confirmed, sent and verified. */
function stepLines(record: ChangeRecord, step: RecordedStep): readonly string[] {
  const asked = step.confirmed.flatMap((answer) => [
    describeConfirmation(record, answer),
    ...shownLines(answer),
  ]);
  const commands = step.commands.map((command) => `$ ${command}`).filter((line) => !asked.includes(line));
  const output = step.fine ? [] : step.output.flatMap((text) => text.split('\n'));
  const details = [...asked, ...commands, ...output, ...verificationLines(step)];
  return [
    `${formatRecordTime(record, step.at)}  ${step.title}: ${step.result}`,
    ...details.map((line) => `            ${line}`),
  ];
}

/** Formats the record of a change as lines for a terminal. */
export function changePage(record: ChangeRecord): readonly string[] {
  const facts = withoutEmptyValues([
    ...recordFacts(record),
    ...openEndFacts(record),
    ['Continue', record.resume ?? ''],
  ]);
  const lines = [heading(record), ...facts.map((fact) => `  ${formatLabeledValue(fact)}`), ''];
  if (record.problems) lines.push(...record.problems.lines.map(formatLine), '');
  if (record.notChecked.length > 0) lines.push(...record.notChecked, '');
  for (const entry of timeline(record)) {
    if ('text' in entry)
      lines.push(
        `${formatRecordTime(record, entry.at)}  ${entry.text}${entry.result ? `: ${entry.result}` : ''}`,
      );
    else lines.push(...stepLines(record, entry));
  }
  if (record.undo.length > 0) lines.push('', 'Undo', ...record.undo.map((line) => `  ${formatLine(line)}`));
  lines.push(...managedFilesAdvice(record));
  return lines.map((line) => clean(line));
}

/** Wraps `text` in a Markdown code span that no backtick in it can end. */
const codeSpan = (text: string): string => {
  const line = clean(text);
  const backtickRuns = line.match(/`+/g) ?? [];
  const longestRun = Math.max(0, ...backtickRuns.map((run) => run.length));
  const fence = '`'.repeat(longestRun + 1);
  // A backtick at either end would merge with the fence. Markdown strips the spaces that keep them apart.
  const space = /^`|`$/.test(line) ? ' ' : '';
  return `${fence}${space}${line}${space}${fence}`;
};

/**
 * Matches a URL that begins with `scheme://` or `www.`, without the punctuation of the sentence around it. A final `)`
 * belongs to it only if it closes a `(` after the `://`, as in `https://example.org/a_(b)`.
 */
const URL_IN_TEXT =
  /(\b(?:[a-z][a-z\d+]{1,31}:\/\/|www\.)[^\s<>]*(?:[^\s<>.,:)"']|(?<=:\/\/\S*\([^\s()]*)\)))/i;
/** Matches the `&` that begins an HTML entity. Markdown turns `&copy;` into ©, even in a link. */
const ENTITY = /&(?=#?\w+;)/g;

const escapeMarkdown = (text: string): string =>
  text.replace(/[\\`*_{}[\]<>#~!$]/g, '\\$&').replace(ENTITY, '\\&');

/**
 * Formats a URL so that Markdown shows it byte for byte. It isn't escaped: a backslash would become part of the link. A
 * `<link>` needs a scheme and must have no entity, so any other URL is shown as code.
 */
const markdownLink = (url: string): string =>
  /^www\./i.test(url) || url.search(ENTITY) >= 0 ? codeSpan(url) : `<${url}>`;

/** Formats `text` as one line that Markdown shows literally. */
const markdownText = (text: string): string =>
  clean(text)
    .split(URL_IN_TEXT)
    // The pattern captures, so the URLs are at the odd indexes.
    .map((part, index) => (index % 2 === 1 ? markdownLink(part) : escapeMarkdown(part)))
    .join('');

/** Formats a row of a Markdown table. Only in a table does `|` need a backslash, even in code and links. */
const markdownRow = (...cells: readonly string[]): string => {
  const padded = cells.map((cell) => (cell === '' ? ' ' : ` ${cell.replaceAll('|', '\\|')} `));
  return `|${padded.join('|')}|`;
};

/** Formats a title and an indented code block. */
const markdownBlock = (title: string, lines: readonly string[]): readonly string[] => [
  `${markdownText(title)}:`,
  '',
  ...lines.map((line) => `    ${clean(line)}`),
  '',
];

/** Formats the steps and events of a change as a table. */
function markdownTimeline(record: ChangeRecord): readonly string[] {
  const rows = timeline(record).map((entry) => {
    const time = formatRecordTime(record, entry.at);
    if ('text' in entry) return markdownRow(time, markdownText(entry.text), markdownText(entry.result ?? ''));
    const step = [markdownText(entry.title), ...entry.commands.map(codeSpan)].join('<br>');
    const result = [entry.result, ...verificationLines(entry)].map(markdownText).join('<br>');
    return markdownRow(time, step, result);
  });
  return ['| time | step | result |', '|---|---|---|', ...rows, ''];
}

const MAX_COMMAND_LINES = 1000;
const MAX_COMMAND_COLUMNS = 4000;

/** Formats the record of a change as lines of Markdown, for a ticket. */
export function changeMarkdown(record: ChangeRecord): readonly string[] {
  const { resume, undo, problems, managed } = record;
  const lines = [`# ${markdownText(heading(record))}`, ''];
  for (const [name, value] of [...recordFacts(record), ...openEndFacts(record)]) {
    lines.push(`- **${name}:** ${markdownText(value)}`);
  }
  if (resume !== undefined) lines.push(`- **Continue:** ${codeSpan(resume)}`);
  lines.push('');
  if (undo.length > 0) lines.push(...markdownBlock('Undo', undo.map(formatLine)));
  if (problems) lines.push(...markdownBlock('Still to do', problems.lines.map(formatLine)));
  if (record.notChecked.length > 0) lines.push(...markdownBlock('Not proved', record.notChecked));

  lines.push(...markdownTimeline(record));
  for (const answer of record.steps.flatMap(({ confirmed }) => confirmed)) {
    lines.push(...markdownBlock(describeConfirmation(record, answer), shownLines(answer)));
  }
  for (const { at, on, command } of record.exact) {
    const title = `${formatRecordTime(record, at)}, sent to ${on}`;
    lines.push(...markdownBlock(title, cleanLines(command, MAX_COMMAND_LINES, MAX_COMMAND_COLUMNS)));
  }

  const { run, host, version } = record.opened;
  lines.push(`Log ${codeSpan(run)} on ${markdownText(host)}, weave-console ${markdownText(version)}.`);
  if (managed) {
    const blockWithoutBlankEnd = markdownBlock(managed.advice, managed.lines).slice(0, -1);
    lines.push('', ...blockWithoutBlankEnd);
  }
  return lines;
}

/** Summarises a rehearsed change from its log: result, duration, confirmations, accepted warnings and failures. */
export const rehearsalLines = (log: readonly JournalEntry[]): readonly string[] => {
  const record = buildChangeRecord(log);
  if (record === null) return [];
  const { title, result, opened, endedAt, accepted } = record;
  const took = formatDuration(Date.parse(endedAt) - Date.parse(opened.at));
  const count = log.filter((entry) => 'confirmed' in entry && entry.confirmed).length;
  const failures = log.flatMap((entry) =>
    entry.kind === 'not-verified' || entry.kind === 'uncertain' ? `Went wrong: ${entry.why}` : [],
  );
  if (failures.length === 0) failures.push('No step failed.');
  return [
    `${title}: ${result}. It took ${took} and ${plural(count, 'confirmation')}.`,
    ...[...accepted, ...failures].map((line) => `  ${line}`),
  ];
};
