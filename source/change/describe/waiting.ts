import { formatClock, formatDuration, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { AwaitedApplication } from '../checks/result.ts';
import { waivableResults } from '../engine/preconditions.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { type Step, stopsWeave } from '../steps/step.ts';
import { detailLines } from './effects.ts';
import {
  type DraftPanel,
  indentedLine,
  leaveAction,
  line,
  panel,
  panelAction,
  rollbackAction,
} from './panel.ts';

// The panel of a step that waits for applications, and the question whether to go on without them.

const MAX_SHOWN = 5;

/** After this time, a person should have a look. The change still goes on by itself. */
const USUAL_WAIT: Millis = 300_000;

/** Returns what the current step waits for, the failed ones first, and then those that will take longest. */
const currentResults = (run: Run) =>
  waivableResults(run).toSorted(
    (a, b) =>
      Number(b.awaited.hasFailed) - Number(a.awaited.hasFailed) ||
      (b.awaited.dueAt ?? 0) - (a.awaited.dueAt ?? 0),
  );

/** Returns what a person would go on without: the applications that have failed, or else all that the step waits for. */
export function applicationsInTheWay(run: Run): readonly AwaitedApplication[] {
  const all = currentResults(run).map(({ awaited }) => awaited);
  return all[0]?.hasFailed ? all.filter(({ hasFailed }) => hasFailed) : all;
}

/** Returns what a person can choose to go on without: the worst application, all that are in the way, or any other. */
export function waiverChoices(run: Run): readonly (readonly AwaitedApplication[])[] {
  const [first, ...others] = currentResults(run).map(({ awaited }) => [awaited]);
  const all = applicationsInTheWay(run);
  return first ? [first, ...(all.length > 1 ? [all] : []), ...others] : [];
}

const timeToCheck = ({ context }: Run, { dueAt = 0 }: AwaitedApplication): Millis =>
  dueAt - (context?.now ?? dueAt);

/** A check that is due sooner needs no mention. */
const SOON: Millis = 15_000;

const withLateCheck = (run: Run, text: Message, awaited: AwaitedApplication): Message =>
  timeToCheck(run, awaited) > SOON
    ? msg`${text} Its next check is due in ${formatDuration(timeToCheck(run, awaited))}.`
    : text;

function describeDueChecks(run: Run, awaited: readonly AwaitedApplication[]): Message {
  const named = awaited.slice(0, MAX_SHOWN).map((one) => {
    const left = timeToCheck(run, one);
    return msg`${one.name} on ${hostRef(one.host)} ${left < 1_000 ? 'now' : `in ${formatDuration(left)}`}`;
  });
  const rest = awaited.length > MAX_SHOWN ? `, and ${awaited.length - MAX_SHOWN} more` : '';
  return msg`The next health check is due for ${joinMessages(named, ', ')}${rest}.`;
}

function countAwaited(awaited: readonly AwaitedApplication[]): string {
  const kinds = Map.groupBy(awaited, ({ isHook }) => (isHook ? 'hook' : 'application'));
  return [...kinds].map(([noun, same]) => plural(same.length, noun)).join(' and ');
}

const failureTitle = ({ isHook }: AwaitedApplication): string =>
  isHook ? "a hook can't run" : 'an application has failed';

const hasStopsLeft = (run: Run): boolean => allSteps(run).slice(run.at).some(stopsWeave);

/** Builds the panel of a step that waits for applications; null if it doesn't. */
export function waitingPanel(run: Run, step: Step, waited: Millis): DraftPanel | null {
  const results = currentResults(run);
  const [first] = results;
  if (first === undefined) return null;
  const { hasFailed } = first.awaited;
  const { due = [], away = [] } = Object.groupBy(results, ({ awaited }) =>
    awaited.seemsWell && awaited.dueAt !== undefined ? 'due' : 'away',
  );
  const shown = away.slice(0, hasFailed ? 3 : MAX_SHOWN);
  const rows = shown.flatMap(({ because, details, awaited }, index) => [
    awaited.hasFailed
      ? indentedLine(because, 'critical', '✖ ')
      : indentedLine(withLateCheck(run, because, awaited), 'plain', '◐ '),
    ...(index === 0 ? detailLines(details) : []),
  ]);
  if (away.length > shown.length) rows.push(indentedLine(`And ${away.length - shown.length} more.`));
  if (due.length > 0)
    rows.push(
      indentedLine(
        describeDueChecks(
          run,
          due.map(({ awaited }) => awaited),
        ),
        'plain',
        '◐ ',
      ),
    );
  const needsLook = hasFailed || waited > USUAL_WAIT;
  const meanwhile = hasStopsLeft(run) ? ' Until then, no other peer is stopped.' : '';
  const isAfterStart = step.action.kind === 'check-only';
  return panel(
    needsLook ? 'warning' : 'busy',
    hasFailed ? ['waiting', failureTitle(first.awaited)] : 'waiting',
    [
      line(
        `${isAfterStart ? 'Weave is back. ' : ''}Waiting for ${countAwaited(results.map(({ awaited }) => awaited))}.`,
        {
          right: formatClock(waited),
        },
      ),
      '',
      ...rows,
      '',
      `The change goes on by itself when all are back.${meanwhile}`,
    ],
    [
      panelAction(
        'waive',
        results.length === 1
          ? `go on without ${first.awaited.name}`
          : 'go on without one of them, or without all',
        'go on without',
      ),
      ...(needsLook ? rollbackAction(run, step) : []),
      panelAction('check', '', 'check now'),
      { ...leaveAction(run), does: '' },
    ],
  );
}

/** Returns the question whether to go on without these applications, and what to know before answering it. */
export function describeWaiving(run: Run, awaited: readonly AwaitedApplication[]): readonly Message[] {
  const names = awaited.slice(0, MAX_SHOWN).map(({ name, host }) => msg`${name} on ${hostRef(host)}`);
  const rest = awaited.length > MAX_SHOWN ? ` and ${awaited.length - MAX_SHOWN} more` : '';
  const question = msg`Go on without ${joinMessages(names, ', ')}${rest}?`;
  if (awaited.every(({ isHook }) => isHook))
    return [
      question,
      'It then no longer runs there in this change, and no longer protects your service. The log keeps your decision.',
    ];
  return [
    question,
    ...(hasStopsLeft(run)
      ? ['The next peer may have the last working replica, and its turn would take that down.']
      : []),
    'This holds for the whole change. The log keeps your decision, and the end lists what is still missing.',
  ];
}
