import { formatDuration, listHosts, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { savedBaseline } from '../applications/baseline.ts';
import { containerFault } from '../applications/health.ts';
import { findMissing, type Missing } from '../applications/missing.ts';
import { awaitedResult } from '../applications/wait.ts';
import { workloadOn } from '../applications/workload.ts';
import type { CheckContext } from '../checks/check.ts';
import type { AwaitedApplication, AwaitedResult } from '../checks/result.ts';
import { heldHosts } from '../engine/detour.ts';
import { watchedHosts, watchedStep } from '../engine/evidence.ts';
import { waivableResults } from '../engine/preconditions.ts';
import type { Run } from '../engine/run.ts';
import { allSteps, currentStep } from '../engine/run-update.ts';
import { TIME_LIMIT } from '../hooks/describe.ts';
import { type Step, stopsWeave } from '../steps/step.ts';
import { findJobPart } from '../turn/job-record.ts';
import { detailLines } from './effects.ts';
import { describePuttingBack } from './held-hosts.ts';
import {
  type DraftLine,
  indentedLine,
  leaveAction,
  onlyInKeyBar,
  panelAction,
  rollbackAction,
} from './panel.ts';
import type { Wait } from './wait.ts';

// The wait of a step for applications, and the question whether to go on without them.

const MAX_SHOWN = 5;
const MAX_FAILED = 3;

/** After this time, a person should have a look. The change still goes on by itself. */
const LONGEST_USUAL_WAIT: Millis = 300_000;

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
  const held = heldHosts(run).map(({ result }) => result.awaited);
  const results = currentResults(run).filter(({ awaited }) => !awaited.holdsHost);
  if (results.length === 0) return held.length > 0 ? [held] : [];
  const [first, ...others] = results.map(({ awaited }) => [awaited]);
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

/** Says what was last seen of applications that have not failed. */
function seenLines(run: Run, results: readonly AwaitedResult[], most: number): readonly DraftLine[] {
  const { due = [], away = [] } = Object.groupBy(results, ({ awaited }) =>
    awaited.seemsWell && awaited.dueAt !== undefined ? 'due' : 'away',
  );
  const rows = away
    .slice(0, most)
    .flatMap(({ because, details, awaited }, index) => [
      indentedLine(withLateCheck(run, because, awaited), 'plain', '◐ '),
      ...(index === 0 ? detailLines(details) : []),
    ]);
  if (away.length > most) rows.push(indentedLine(`And ${away.length - most} more.`));
  const checks = due.map(({ awaited }) => awaited);
  if (checks.length > 0) rows.push(indentedLine(describeDueChecks(run, checks), 'plain', '◐ '));
  return rows;
}

/** Sorts applications into those that need a person, and those that may yet come back. */
function sortApplications(
  run: Run,
  results: readonly AwaitedResult[],
): Required<Pick<Wait, 'seen' | 'obstacles'>> {
  const failed = results.filter(({ awaited }) => awaited.hasFailed).slice(0, MAX_FAILED);
  const others = results.filter((result) => !failed.includes(result));
  return {
    obstacles: failed.map(({ because, details }, index) => ({
      text: because,
      details: index === 0 ? details : [],
      hasFailed: true,
    })),
    seen: seenLines(run, others, failed.length > 0 ? MAX_FAILED - failed.length : MAX_SHOWN),
  };
}

/** Returns the wait of a step for applications; null if it waits for none. */
export function applicationsWait(run: Run, step: Step, since: Millis, now: Millis): Wait | null {
  const results = currentResults(run);
  const [first] = results;
  if (first === undefined) return null;
  const { hasFailed } = first.awaited;
  const awaited = results.map((result) => result.awaited);
  const { seen, obstacles } = sortApplications(run, results);
  const isOverdue = !hasFailed && now - since > LONGEST_USUAL_WAIT;
  const meanwhile = hasStopsLeft(run) ? ' Until then, no other peer is stopped.' : '';
  const isAfterStart = step.action.kind === 'check-only';
  return {
    title: hasFailed ? ['waiting', failureTitle(first.awaited)] : 'waiting',
    awaited: `${isAfterStart ? 'Weave is back. ' : ''}Waiting for ${countAwaited(awaited)}.`,
    since,
    hosts: [...new Set(awaited.map(({ host }) => host))],
    needs: 'applications',
    seen,
    obstacles: isOverdue
      ? [{ text: `That has taken more than ${formatDuration(LONGEST_USUAL_WAIT)}. Look at what is missing.` }]
      : obstacles,
    outlook: `The change goes on by itself when all are back.${meanwhile}`,
    actions: [
      panelAction(
        'waive',
        results.length === 1
          ? `go on without ${first.awaited.name}`
          : 'go on without one of them, or without all',
        'go on without',
      ),
      ...(hasFailed || isOverdue ? rollbackAction(run, step) : []),
      panelAction('check', '', 'check now'),
      onlyInKeyBar(leaveAction(run)),
    ],
  };
}

/** Returns the question whether to go on without these applications, and what to know before answering it. */
export function describeWaiving(run: Run, awaited: readonly AwaitedApplication[]): readonly Message[] {
  if (awaited.every(({ holdsHost }) => holdsHost)) return describePuttingBack(awaited);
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

// What a wait shows of the applications for which a slow after-start may be waiting.

/** A hook that has run for longer probably waits for something that doesn't come. */
const USUAL_HOOK: Millis = 30_000;

const MAX_DOUBTS = 2;

const isAway = ({ verdict }: Missing): boolean =>
  verdict.state === 'failed' || verdict.state === 'recovering';

/** Says what else the hook may be waiting for, although the change would go on without it. */
function doubtsAbout(context: CheckContext, id: HostAddress): readonly Message[] {
  const workload = workloadOn(context, id);
  const { containers, now } = workload;
  if (containers === undefined) return [];
  const isNewHost = savedBaseline(context.saved, id) === null;
  if (isNewHost && containers.length === 0)
    return [msg`${hostRef(id)} has no containers yet. The hook may be waiting for them: start them now.`];
  const missing = findMissing(context, id);
  const lost = missing.filter(({ verdict }) => verdict.state === 'lost' || verdict.state === 'deleted');
  const faults = containers.flatMap((one) => {
    const isNamed = missing.some(
      (other) => isAway(other) && [one.name, one.unit].includes(other.application.name),
    );
    const says = isNamed ? null : containerFault(one, now);
    return says ? { name: one.name, says } : [];
  });
  return [...lost.map(({ application: { name }, verdict: { says } }) => ({ name, says })), ...faults]
    .slice(0, MAX_DOUBTS)
    .map(
      ({ name, says }) =>
        msg`The container ${name} on ${hostRef(id)} ${says}. The hook may be waiting for it.`,
    );
}

/** Returns the hosts that were seen at their hook after-start since the current command began. */
function hostsAtAfterStart(run: Run): readonly HostAddress[] {
  const [hook, phase, { context }] = [watchedStep(run), run.phases[run.at], run];
  if (!hook || !context || phase?.phase !== 'running') return [];
  const job = phase.detour || hook === currentStep(run) ? undefined : hook.job;
  return watchedHosts(run).filter((id) => {
    const reading = context.readings.get(id);
    if (reading?.kind !== 'facts' || reading.at <= phase.since) return false;
    return job === undefined || findJobPart(context, id, job, hook.id)?.end === null;
  });
}

/** Adds to the wait for a command what is not back on the hosts that are at their hook after-start. */
export function withAfterStart(run: Run, wait: Wait, now: Millis): Wait {
  const hosts = hostsAtAfterStart(run);
  if (run.context === null || hosts.length === 0) return wait;
  const { context } = run;
  const results = hosts.flatMap((id) =>
    findMissing(context, id)
      .filter(isAway)
      .map((missing) => awaitedResult(context, missing, [])),
  );
  const { seen, obstacles } = sortApplications(run, results);
  const doubts = hosts.flatMap((id) => doubtsAbout(context, id)).slice(0, MAX_DOUBTS);
  const isLate = now - wait.since > USUAL_HOOK;
  const sequel = `The change goes on when the hook passes, or asks you after ${TIME_LIMIT}.`;
  return {
    ...wait,
    awaited: msg`Waiting for the hook after-start on ${listHosts(hosts)}.`,
    needs: 'applications',
    seen: [...seen, ...(isLate ? [] : doubts.map((text) => indentedLine(text, 'plain', '◐ ')))],
    obstacles: [...obstacles, ...(isLate ? doubts.map((text) => ({ text })) : [])],
    outlook: wait.outlook || sequel,
    ...(doubts.length > 0 && { usualTime: 0 }),
  };
}
