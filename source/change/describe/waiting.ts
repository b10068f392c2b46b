import { formatDuration, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { AwaitedApplication } from '../checks/check.ts';
import { currentUnresolvedChecks } from '../engine/evaluate-step.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { waitingResults } from '../engine/waiting.ts';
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

/** Returns what the current step waits for, the failed ones first. */
const currentResults = (run: Run) =>
  waitingResults(currentUnresolvedChecks(run)).toSorted(
    (a, b) => Number(b.awaited.hasFailed) - Number(a.awaited.hasFailed),
  );

/** Returns what a person would go on without: the applications that have failed, or else all that the step waits for. */
export function applicationsInTheWay(run: Run): readonly AwaitedApplication[] {
  const all = currentResults(run).map(({ awaited }) => awaited);
  return all[0]?.hasFailed ? all.filter(({ hasFailed }) => hasFailed) : all;
}

const hasStopsLeft = (run: Run): boolean => allSteps(run).slice(run.at).some(stopsWeave);

/** Unlike `formatDuration`, it keeps moving after the first minute. */
const formatClock = (waited: Millis): string =>
  waited < 60_000
    ? formatDuration(waited)
    : `${Math.floor(waited / 60_000)} min ${formatDuration(waited % 60_000)}`;

/** Builds the panel of a step that waits for applications; null if it doesn't. */
export function waitingPanel(run: Run, step: Step, waited: Millis): DraftPanel | null {
  const results = currentResults(run);
  const [first] = results;
  if (first === undefined) return null;
  const { hasFailed } = first.awaited;
  const shown = results.slice(0, hasFailed ? 3 : MAX_SHOWN);
  const rows = shown.flatMap(({ because, details, awaited }, index) => [
    awaited.hasFailed ? indentedLine(because, 'critical', '✖ ') : indentedLine(because, 'plain', '◐ '),
    ...(index === 0 ? detailLines(details) : []),
  ]);
  if (results.length > shown.length) rows.push(indentedLine(`And ${results.length - shown.length} more.`));
  const needsLook = hasFailed || waited > USUAL_WAIT;
  const meanwhile = hasStopsLeft(run) ? ' Until then, no other peer is stopped.' : '';
  const count = applicationsInTheWay(run).length;
  return panel(
    needsLook ? 'warning' : 'busy',
    hasFailed ? ['waiting', 'an application has failed'] : 'waiting',
    [
      line(`Weave is back. Waiting for ${plural(results.length, 'application')}.`, {
        right: formatClock(waited),
      }),
      '',
      ...rows,
      '',
      `The change goes on by itself when all are back.${meanwhile}`,
    ],
    [
      panelAction(
        'waive',
        `go on without ${plural(count, hasFailed ? 'failed application' : 'application')}`,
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
  const names = awaited
    .slice(0, MAX_SHOWN)
    .map(({ name, host }) => msg`${name ?? 'the applications'} on ${hostRef(host)}`);
  const rest = awaited.length > MAX_SHOWN ? ` and ${awaited.length - MAX_SHOWN} more` : '';
  return [
    msg`Go on without ${joinMessages(names, ', ')}${rest}?`,
    ...(hasStopsLeft(run)
      ? ['The next peer may have the last working replica, and its turn would take that down.']
      : []),
    'The log keeps your decision, and the end of the change lists what is still missing.',
  ];
}
