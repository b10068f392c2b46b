import { groupsBy } from '../../base/majority.ts';
import { listHosts, plural } from '../../base/text/formatting.ts';
import {
  consoleCommand,
  hostsIn,
  type Message,
  messageKey,
  msg,
  replaceHost,
  shellRef,
} from '../../base/text/message.ts';
import { appendProse, formatLine, type TextLine } from '../../base/text/render.ts';
import { width } from '../../base/text/width.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { summarizeDowntimes } from '../applications/downtimes.ts';
import {
  acceptedWarnings,
  inheritedAcceptances,
  planWarnings,
  summarizeOverrides,
} from '../history/acceptances.ts';
import { summarizeAddressChanges } from '../history/address-changes.ts';
import { loggedDowntimes, loggedJointOutages, loggedOutages } from '../history/log-reader.ts';
import { readLoggedUndo, titleWithoutAddresses } from '../history/logged-text.ts';
import type { ChangeRecord } from '../history/record.ts';
import { finalClosedEntry, foreignHandovers } from '../history/sessions.ts';
import { describeJointOutages, summarizeOutages } from '../outages/describe.ts';
import { fitRow, type Summary } from '../row.ts';
import {
  type DraftLine,
  type DraftPanel,
  indentedLine,
  line,
  type Panel,
  type PanelAction,
  panel,
  panelAction,
  pastedLine,
  verbatimLine,
  warningLine,
} from './panel.ts';
import {
  formatLabeledValue,
  type LabeledValue,
  recordFacts,
  warningFacts,
  withoutEmptyValues,
} from './record.ts';

// Builds the last panel of a change from its record, which is a summary of this console's log. A change can be paused
// and resumed on another console, so some of its steps may have run "elsewhere", and be missing in that log.
// People copy its rows into a ticket. Unlike the full record, they say each thing once, and leave out what did not happen.

/** Writes a message with the short names that hosts have on the screen. */
type Say = (text: Message) => string;

/** The room beside a label in a terminal of 80 columns. */
const VALUE_COLUMNS = 58;

/** Lists the titles of steps. Those that differ only in their host are one: "Restart weave on h1 h2 h3". */
function listSteps(say: Say, titles: readonly Message[]): string {
  const withHost = titles.map((title) => ({ title, host: hostsIn(title)[0] }));
  return groupsBy(withHost, ({ title, host }) => messageKey(title, host))
    .map((alike) => {
      const [{ title, host }] = alike;
      const ids = [...new Set(alike.flatMap((step) => step.host ?? []))];
      const isTooLong = ids.length > 1 && width(say(listHosts(ids))) > VALUE_COLUMNS;
      const hosts = isTooLong ? plural(ids.length, 'host') : listHosts(ids);
      return say(host ? replaceHost(title, host, hosts) : title);
    })
    .join(', ');
}

/** Returns the rows of a finished change that say which steps ran, and which a person skipped. */
function stepFacts(record: ChangeRecord, log: readonly JournalEntry[], say: Say): readonly LabeledValue[] {
  const ran = record.steps.filter(({ hosts, confirmed, wasDone, wasSkipped, wasUncertain, isHostWork }) => {
    const wasSent = hosts.length > 0;
    // A step that only checks is done, too, but has changed nothing.
    if (wasDone) return wasSent || confirmed.length > 0 || wasUncertain || isHostWork;
    return wasSent && !wasSkipped;
  });
  const skipped = record.steps
    .filter(({ wasSkipped }) => wasSkipped)
    .map(({ heading, wasDone }) => (wasDone ? msg`${heading} (in part)` : heading));
  const skippedElsewhere = foreignHandovers(log).flatMap((handover) => handover.skipped);
  const ifNoneRan = record.doneElsewhere.length > 0 ? '' : 'none was needed';
  return withoutEmptyValues([
    [
      'Steps run',
      listSteps(
        say,
        ran.map(({ heading }) => heading),
      ) || ifNoneRan,
    ],
    ['Skipped', [...new Set([...skippedElsewhere, listSteps(say, skipped)])].filter(Boolean).join(', ')],
  ]);
}

/**
 * Returns the rows about warnings. A finished change only counts those of its plan, and says what came of it instead. Those
 * from before a resume are only counted, since the hosts may have changed meanwhile.
 */
function acceptanceFacts(
  { end, problems }: ChangeRecord,
  log: readonly JournalEntry[],
): readonly LabeledValue[] {
  const past = end === 'finished' ? planWarnings(log) : [];
  const others = acceptedWarnings(log, problems?.kind).filter((text) => !past.includes(text));
  const inherited = inheritedAcceptances(log).length;
  const counts = [
    past.length > 0 && `${plural(past.length, 'warning')} of the plan`,
    inherited > 0 &&
      `${inherited === 1 ? '1 warning or override' : `${inherited} warnings or overrides`} before the resume`,
  ].filter(Boolean);
  return withoutEmptyValues([
    ...warningFacts(others),
    ...summarizeOverrides(log).map((text): LabeledValue => ['Overridden', text]),
    ['Accepted', counts.length > 0 ? `${counts.join(', ')}; see the log` : ''],
  ]);
}

/** Returns the rows of the last screen, without the log and the undo. */
export function noteFacts(
  record: ChangeRecord,
  log: readonly JournalEntry[],
  say: Say,
): readonly LabeledValue[] {
  const { problems, end, endedBy } = record;
  // The problems name what was not seen back.
  const downtimes = loggedDowntimes(log).filter(({ seconds }) => seconds !== null || !problems);
  const fitted = (summary: Summary, lines = 2) => say(fitRow(summary, say, VALUE_COLUMNS, lines));
  const brief = {
    ...record,
    outages: [
      ...describeJointOutages(loggedJointOutages(log)).map(say),
      ...summarizeOutages(loggedOutages(log)).map((summary) => fitted(summary, 1)),
    ],
    downtimes: summarizeDowntimes(downtimes).map((summary) => fitted(summary)),
    addressChanges: summarizeAddressChanges(finalClosedEntry(log)?.addressChanges ?? []).map((summary) =>
      fitted(summary, 3),
    ),
  };
  const isFinishedHere = end === 'finished' && endedBy === undefined;
  return [
    ...recordFacts(brief, { isBrief: true }),
    ...(isFinishedHere ? stepFacts(record, log, say) : []),
    ...acceptanceFacts(record, log),
  ];
}

/** Whether the undo of a change says more than that there is nothing to undo. */
const hasUndoToTell = ({ undo, names }: ChangeRecord): boolean =>
  undo.some(({ text }) => readLoggedUndo(names, text).kind !== 'none');

/** The release of a change's lock: still under way, or over, with the peers that should have dropped it and did not. */
export type LockExit = 'releasing' | { readonly leftOn: readonly HostAddress[] };

/** Stands in for the last panel until the lock is free, since people close the terminal as soon as they read "done". */
export const releasingPanel = panel(
  'busy',
  'releasing the lock',
  ['Releasing the lock on the peers. Keep this terminal open for a moment.'],
  [],
);

const leftLockLine = (hosts: readonly HostAddress[]): DraftLine =>
  warningLine(
    msg`The lock could not be removed from ${listHosts(hosts)}. To see whether it is free: ${consoleCommand('lock')}`,
  );

type Ending = { readonly kind: Panel['kind']; readonly title: string; readonly advice?: string };

const stopped: Ending = {
  kind: 'good',
  title: 'stopped',
  advice: 'The lock was released. There is nothing to resume.',
};
const finishedWithProblems: Ending = { kind: 'warning', title: 'finished with problems' };

/** The panel's kind, title and advice for each way in which a change can end. */
const endings: Readonly<Record<ChangeRecord['end'], Ending>> = {
  finished: { kind: 'good', title: 'done' },
  // The operator left before anything was changed.
  untouched: stopped,
  // The operator stopped waiting for a result.
  unwatched: stopped,
  // An upgrade was paused, and released the lock.
  resting: {
    kind: 'good',
    title: 'paused',
    advice: 'Other changes can run now. U goes on with the upgrade; upgrade --back rolls it back.',
  },
  paused: {
    kind: 'warning',
    title: 'paused',
    advice: 'Nobody can start another change until somebody resumes this one:',
  },
  'given-up': { kind: 'warning', title: 'given up' },
  // It was paused here, and somebody has finished or unlocked it since.
  'moved-on': { kind: 'good', title: 'handed over', advice: 'This log ends at the pause. l shows the lock.' },
  'lost-lock': {
    kind: 'bad',
    title: 'lock lost',
    advice: 'Somebody else may be changing the cluster now. Nothing more was run from here.',
  },
  open: { kind: 'warning', title: 'not finished' },
};

/** The column at which the value of a `factLine` begins, after its indent and its label. */
const VALUE_COLUMN = 16;

const factLine = ([name, value]: readonly [string, Message]): DraftLine =>
  indentedLine(value, 'plain', formatLabeledValue([name, '']));

/** Returns the row that says how to undo a change, with each command on a line of its own. */
const undoLines = ({ undo }: ChangeRecord): readonly DraftLine[] =>
  undo.map((undoLine, index) => {
    if (undoLine.isCommand) return pastedLine(formatLine(undoLine));
    if (index > 0) return line(undoLine.text, { indent: VALUE_COLUMN, commands: undoLine.commands });
    const row = factLine(['Undo', '']);
    return { ...row, ...appendProse({ text: row.label ?? '' }, undoLine) };
  });

const textLines = (lines: readonly TextLine[]) =>
  lines.map((text) =>
    text.isCommand ? pastedLine(formatLine(text)) : line(text.text, { commands: text.commands }),
  );

/** Returns the headline of an ended change, and the problems that it left. */
function resultLines({ title, result, problems, end, isProved }: ChangeRecord) {
  const headline = `${titleWithoutAddresses(title)}: ${result}.`;
  if (problems) return [warningLine(headline), '', ...textLines(problems.lines)];
  if (end === 'given-up') return [warningLine(`${headline} The lock is free.`)];
  if (end !== 'finished') return [headline];
  return [line(isProved ? `${headline} Containers can talk.` : headline, { tone: 'good', label: '✔ ' })];
}

/**
 * Builds the panel of a change that has ended. After a pause, it is the handover text for whoever resumes the change.
 * `facts` are its rows. `keepsLog` is false in a rehearsal, whose log is discarded.
 */
export const endedPanel = (
  record: ChangeRecord,
  facts: readonly LabeledValue[],
  keepsLog: boolean,
  next: readonly PanelAction[] = [],
  lockLeftOn: readonly HostAddress[] = [],
  configAdvice: readonly string[] = [],
): DraftPanel => {
  const { problems, resume, managed } = record;
  const { kind, title, advice } = problems ? finishedWithProblems : endings[record.end];
  const adviceLines = advice === undefined ? [] : ['', advice];
  const isDone = record.end === 'finished';

  const wasEndedHere = record.endedBy === undefined;
  const log = keepsLog
    ? shellRef(`weave-console history show ${record.opened.run}`)
    : 'not kept after the rehearsal';

  const lines = [...resultLines(record), ...record.notChecked.map((text) => line(text, { label: '· ' }))];
  if (lockLeftOn.length > 0) lines.push(leftLockLine(lockLeftOn));
  if (configAdvice.length > 0) lines.push('', ...configAdvice.map((text) => line(text, { tone: 'warning' })));
  if (wasEndedHere && record.end !== 'moved-on' && record.stillStopped.length > 0)
    lines.push('', ...textLines(record.stillStopped));
  if (record.next.length > 0) lines.push('', ...textLines(record.next));
  // How to resume comes first, because long names may push the end of the panel to a second page.
  if (resume !== undefined) lines.push(...adviceLines, pastedLine(resume));
  lines.push('', ...facts.map(factLine));
  if (isDone && hasUndoToTell(record)) lines.push(...undoLines(record));
  lines.push(factLine(['Log', log]));
  if (resume === undefined) lines.push(...adviceLines);
  // If a tool such as Ansible manages the changed files, it needs these lines, too.
  if (managed) lines.push('', `${managed.advice}:`, ...managed.lines.map((text) => verbatimLine(text)));

  const copy = record.end === 'paused' ? 'copy this for a colleague' : 'copy this for the ticket';
  return panel(kind, title, lines, [
    ...next,
    panelAction('copy', copy, 'copy'),
    panelAction('close', 'back to the dashboard', 'dashboard'),
  ]);
};
