import { formatLine } from '../../base/text/render.ts';
import { titleWithoutAddresses } from '../history/logged-text.ts';
import type { ChangeRecord } from '../history/record.ts';
import {
  type DraftLine,
  type DraftPanel,
  indentedLine,
  line,
  type Panel,
  panel,
  panelAction,
  verbatimLine,
} from './panel.ts';
import { formatLabeledValue, type LabeledValue, recordFacts } from './record.ts';

/** The panel's kind, title and advice for each way in which a change can end. */
const endings: Readonly<
  Record<ChangeRecord['end'], readonly [kind: Panel['kind'], title: string, advice?: string]>
> = {
  finished: ['good', 'done'],
  untouched: ['good', 'stopped', 'The lock was released. There is nothing to resume.'],
  unwatched: ['good', 'stopped', 'The lock was released. There is nothing to resume.'],
  resting: [
    'good',
    'paused',
    'Other changes can run now. U goes on with the upgrade; upgrade --back rolls it back.',
  ],
  paused: ['warning', 'paused', 'Nobody can start another change until somebody resumes this one:'],
  'moved-on': ['good', 'handed over', 'This log ends at the pause. l shows the lock.'],
  'lost-lock': [
    'bad',
    'lock lost',
    'Somebody else may be changing the cluster now. Nothing more was run from here.',
  ],
  open: ['warning', 'not finished'],
};

/** Returns the rows for a finished change: what was changed, and what was skipped. */
const doneFacts = ({ steps, opened, doneElsewhere }: ChangeRecord): readonly LabeledValue[] => {
  const wasSentElsewhere = (title: string) => opened.handover?.mayHaveRun.includes(title) === true;
  const changed = steps.filter(({ title, hosts, confirmed, wasDone, wasSkipped }) =>
    wasDone
      ? hosts.length + confirmed.length > 0 || wasSentElsewhere(title)
      : hosts.length > 0 && !wasSkipped,
  );
  const leftOut = steps
    .filter(({ wasSkipped }) => wasSkipped)
    .map(({ title, wasDone }) => (wasDone ? `${title} (in part)` : title));
  return [
    [
      'Changed',
      changed.map(({ title }) => title).join(', ') || (doneElsewhere.length > 0 ? 'nothing more' : 'nothing'),
    ],
    ['Skipped', leftOut.join(', ') || 'none'],
  ];
};

const factLine = ([name, value]: LabeledValue): DraftLine =>
  indentedLine(value, 'plain', formatLabeledValue([name, '']));

/** Returns the row that says how to undo a change, with each command on a line of its own. */
const undoLines = ({ undo }: ChangeRecord): readonly DraftLine[] =>
  undo.map((one, index) => {
    if (one.isCommand) return verbatimLine(formatLine(one));
    return index === 0 ? factLine(['Undo', one.text]) : line(one.text, { indent: 16 });
  });

/**
 * Builds the panel of a change that has ended. After a pause, it is the handover text for whoever resumes the change.
 * `keepsLog` is false in a rehearsal, whose log is discarded.
 */
export const endedPanel = (record: ChangeRecord, keepsLog: boolean): DraftPanel => {
  const { problems } = record;
  const [kind, title, advice] = problems
    ? (['warning', 'finished with problems'] as const)
    : endings[record.end];
  const adviceLines = advice === undefined ? [] : ['', advice];
  const isDone = record.end === 'finished';
  const headline = `${titleWithoutAddresses(record.title)}: ${record.result}.`;
  const facts: readonly LabeledValue[] = [
    ...recordFacts(record),
    ...(isDone && record.endedBy === undefined ? doneFacts(record) : []),
    ['Log', !keepsLog ? 'not kept after the rehearsal' : `weave-console history show ${record.opened.run}`],
  ];
  return panel(
    kind,
    title,
    [
      problems
        ? line(headline, { tone: 'warning', label: '▲ ' })
        : isDone
          ? line(`${headline}${record.isProved ? ' Containers can talk.' : ''}`, {
              tone: 'good',
              label: '✔ ',
            })
          : headline,
      ...(problems
        ? ['', ...problems.lines.map((one) => (one.isCommand ? verbatimLine(formatLine(one)) : one.text))]
        : []),
      // Long names may push the end of the panel to a second page.
      ...(record.resume === undefined ? [] : [...adviceLines, verbatimLine(record.resume)]),
      '',
      ...facts.map(factLine),
      ...(isDone ? undoLines(record) : []),
      ...(record.resume === undefined ? adviceLines : []),
      ...(record.managed
        ? ['', `${record.managed.advice}:`, ...record.managed.lines.map((text) => verbatimLine(text))]
        : []),
    ],
    [
      panelAction(
        'copy',
        record.end === 'paused' ? 'copy this for a colleague' : 'copy this for the ticket',
        'copy',
      ),
      panelAction('close', 'back to the dashboard', 'dashboard'),
    ],
  );
};
