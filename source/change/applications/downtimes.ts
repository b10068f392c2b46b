import { groupsBy } from '../../base/majority.ts';
import { formatCount, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseInteger } from '../../host/probe-fields.ts';
import type { LoggedDowntime } from '../../journal/outage.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { startTime } from '../outages/outages.ts';
import { distinctNames, type Summary } from '../row.ts';
import { defineState, listField, numberField, type SavedState, saveEach } from '../saved-state.ts';
import type { Baseline } from './baseline.ts';
import { isContainer, saveBaseline, savedBaseline } from './baseline.ts';
import { type Comparison, compareOn } from './compare.ts';
import { type Evidence, type FailureTime, failureTime } from './failure-time.ts';
import { STEADY_TIME, type Uptime } from './health.ts';
import { workloadOn } from './workload.ts';

// Measures how long each application was away: from its drain or the stop of weave until it ran, or was healthy, again.

export const downtimeState = defineState({
  /** Lines of `NAME SINCE SECONDS`, and then `within` for an upper bound. SECONDS is `-` until it is seen back. */
  lines: listField('downtimes'),
  /** When applications that were deployed since the last stop joined the baseline. Their start ends no downtime. */
  joinedAt: numberField('joined-at'),
  /** When a drain or a stop was tried again, after an attempt that had left the host serving. */
  retriedAt: numberField('retried-at'),
  lastAnswerAt: numberField('last-answer-at'),
});

type Downtime = Omit<LoggedDowntime, 'host'> & { readonly since: number };

const savedDowntimes = (saved: SavedState, id: HostAddress): readonly Downtime[] =>
  (downtimeState.read(saved, id).lines ?? []).map((line) => {
    const [name = '', since, seconds, bound] = line.split(' ');
    return {
      name,
      since: parseInteger(since) ?? 0,
      seconds: parseInteger(seconds),
      ...(bound && { isUpperBound: true }),
    };
  });

const formatDowntime = ({ name, since, seconds, isUpperBound }: Downtime): string =>
  `${name} ${since} ${seconds ?? '-'}${isUpperBound ? ' within' : ''}`;

/** What the downtimes of a host are measured against. */
type Scene = Evidence & {
  readonly baseline: Baseline;
  readonly joinedAt: number;
  /** When the host's job ended, or the stop if that is not known. */
  readonly jobEndedAt: number;
};

/** A console that follows a job looks at the applications sooner after its end. */
const FIRST_LOOK = 2 * STEADY_TIME;

/** Whether an application had time to return and fail again before a console first looked. */
function mayHaveServedUnseen({ verdict }: Comparison, { baseline, jobEndedAt }: Scene): boolean {
  const upSince = ('uptime' in verdict && verdict.uptime?.since) || Number.POSITIVE_INFINITY;
  const wasUnwatched = baseline.stop === 'job' && (baseline.backAt ?? 0) > jobEndedAt + FIRST_LOOK;
  return wasUnwatched && upSince > jobEndedAt + STEADY_TIME;
}

/** On a host whose weave kept running, an application was away only from its own failure on. */
const awaySince = (one: Comparison, scene: Scene): FailureTime =>
  scene.baseline.stop === 'elsewhere'
    ? failureTime(one, scene.baseline.stoppedAt, scene)
    : { since: scene.baseline.stoppedAt, isUpperBound: mayHaveServedUnseen(one, scene) || undefined };

/** A container that came up before weave did had no network until then, or until it was attached by hand. */
function servingSince(
  { application }: Comparison,
  uptime: Uptime,
  { baseline, weaveStartedAt }: Scene,
): Uptime {
  const attachment = isContainer(application) && baseline.stop !== 'elsewhere' && application.attachment;
  if (!attachment || !(uptime.since < weaveStartedAt)) return uptime;
  return attachment.method === 'attach'
    ? { since: baseline.backAt ?? weaveStartedAt, isUpperBound: true }
    : { since: weaveStartedAt };
}

function isMeasured({ application, current, verdict, isNewcomer }: Comparison, { baseline }: Scene): boolean {
  const isDeployment =
    baseline.stop === 'elsewhere' && current !== undefined && current.name !== application.name;
  return !(
    isNewcomer ||
    isDeployment ||
    application.role === 'job' ||
    ['ended', 'deleted'].includes(verdict.state)
  );
}

/** Whether a container ran on beside its replacement, whose start then ends no downtime. */
function wasRolledOver({ application, current }: Comparison, { workload }: Scene): boolean {
  if (!isContainer(application) || current === undefined || current.id === application.id) return false;
  const left = workload.containers?.find(({ id }) => id === application.id);
  const endedAt = (left?.exit ?? workload.exits.get(application.id))?.at ?? 0;
  return endedAt > current.startedAt;
}

const isDown = ({ verdict }: Comparison): boolean => ['failed', 'recovering', 'lost'].includes(verdict.state);

/** Returns the downtime of an application after this comparison, given the one that was `open`; null if it has none. */
function measure(one: Comparison, open: Downtime | undefined, scene: Scene): Downtime | null {
  const { verdict } = one;
  const { name } = one.application;
  if (!isMeasured(one, scene)) return null;
  const start = open ?? awaySince(one, scene);
  const { since } = start;
  if (isDown(one)) return { name, since, seconds: null, isUpperBound: start.isUpperBound };
  const uptime = 'uptime' in verdict ? verdict.uptime : undefined;
  if (uptime === undefined) return open ?? null;
  const isRollover = wasRolledOver(one, scene);
  // On another host, health checks that Docker has forgotten are no sign of an outage.
  const isSign =
    !isRollover &&
    uptime.since > scene.joinedAt &&
    (scene.baseline.stop !== 'elsewhere' || !uptime.isUpperBound);
  if (uptime.since <= since || !(open || isSign)) return null;
  const end = servingSince(one, uptime, scene);
  const isUpperBound = start.isUpperBound || end.isUpperBound || isRollover || undefined;
  return { name, since, seconds: Math.ceil((end.since - since) / 1000), isUpperBound };
}

function withVerdict(all: readonly Downtime[], one: Comparison, scene: Scene): readonly Downtime[] {
  const { name } = one.application;
  const last = all.findLast((downtime) => downtime.name === name);
  const replaceLast = (next: Downtime | null) =>
    all.flatMap((other) => (other === last ? (next ?? []) : other));
  if (last?.seconds === null) return replaceLast(measure(one, last, scene));
  // The seconds are rounded up.
  if (last === undefined || last.since + Math.max(0, last.seconds - 1) * 1000 < scene.baseline.stoppedAt)
    return [...all, ...[measure(one, undefined, scene) ?? []].flat()];
  if (!isDown(one) || !isMeasured(one, scene)) return all;
  const endedAt = last.since + last.seconds * 1000;
  const failure = failureTime(one, endedAt, scene);
  // A relapse opens a downtime again. The time in which the application has really served is no part of one.
  const isRelapse = (failure.isUpperBound ? scene.workload.now : failure.since) - endedAt <= STEADY_TIME;
  return isRelapse ? replaceLast({ ...last, seconds: null }) : [...all, { name, ...failure, seconds: null }];
}

/** Two readings may disagree by so much about a host's clock. */
const CLOCK_TOLERANCE = 3_000;

export function saveDowntimes(context: CheckContext, id: HostAddress, baseline: Baseline): SavedState {
  const { joinedAt = 0, retriedAt = 0, lastAnswerAt = 0 } = downtimeState.read(context.saved, id);
  const weaveStartedAt = startTime(context, id);
  const stoppedAt = Math.max(baseline.stoppedAt, retriedAt);
  // A stop that was called off has cut nothing off.
  const runsOldWeave =
    weaveStartedAt < stoppedAt - CLOCK_TOLERANCE && lookUpHost(context, id).container?.status === 'running';
  const stop = runsOldWeave ? 'elsewhere' : baseline.stop;
  const job = knownValue(lookUpHost(context, id).facts?.job);
  const scene = {
    baseline: { ...baseline, stop, stoppedAt },
    workload: workloadOn(context, id),
    weaveStartedAt,
    lastAnswerAt,
    joinedAt,
    jobEndedAt: Math.max(stoppedAt, job?.parts.at(-1)?.end?.at ?? 0),
  };
  const before = savedDowntimes(context.saved, id);
  const after = compareOn(context, id).reduce((all, one) => withVerdict(all, one, scene), before);
  return before.length + after.length === 0
    ? {}
    : downtimeState.write({ lines: after.map(formatDowntime) }, id);
}

/**
 * Ends the downtimes of an attempt after which the host has served again, such as a drain that failed. Those of the
 * next attempt count from `now`. The baseline itself keeps its time, by which the losses of both are judged.
 */
export function restartDowntimes(
  context: CheckContext,
  id: HostAddress,
  earlier: Baseline,
  now: number,
): SavedState {
  const baseline = { ...earlier, backAt: Math.max(earlier.stoppedAt, startTime(context, id) || 0) };
  const asIfOver = { ...context, saved: { ...context.saved, ...saveBaseline(baseline, id) } };
  return { ...saveDowntimes(asIfOver, id, baseline), ...downtimeState.write({ retriedAt: now }, id) };
}

/** Returns, as saved state, when the hosts with applications last answered whose weave is silent outside of their turn. */
export function noteLastAnswers(context: CheckContext): SavedState {
  const { saved, view, wall, now } = context;
  const silent = view.peers.filter(({ host }) => host.poll?.kind === 'silent');
  return saveEach(
    silent.map(({ id }) => id),
    (id) => {
      const { lastReport, lastReading } = lookUpHost(context, id).state ?? {};
      const baseline = savedBaseline(saved, id);
      if (!lastReport || wall === undefined || baseline?.stop !== 'elsewhere') return {};
      const lastAnswerAt = Math.round(wall - (now - lastReport.at) + (lastReading?.skew ?? 0));
      const noted = downtimeState.read(saved, id).lastAnswerAt ?? 0;
      const isNew = baseline.applications.length > 0 && lastAnswerAt - noted > CLOCK_TOLERANCE;
      return isNew ? downtimeState.write({ lastAnswerAt }, id) : {};
    },
  );
}

/** Returns the downtimes on these hosts for the log. */
export const currentDowntimes = (saved: SavedState, ids: readonly HostAddress[]): readonly LoggedDowntime[] =>
  ids.flatMap((host) => {
    const units = new Map(
      savedBaseline(saved, host)
        ?.applications.filter(isContainer)
        .map(({ name, unit }) => [name, unit]),
    );
    return savedDowntimes(saved, host).map(({ since: _, ...downtime }) => {
      const unit = units.get(downtime.name);
      return { host, ...downtime, ...(unit && { unit }) };
    });
  });

const describeLength = ({ seconds, isUpperBound }: LoggedDowntime): string =>
  seconds === null ? 'not seen back' : `${isUpperBound ? 'at most ' : ''}${formatCount(seconds)} s`;

const describeDowntime = (downtime: LoggedDowntime): string => `${downtime.name} ${describeLength(downtime)}`;

const LONGEST_FEW = 3;

/** Sums the downtimes up for the last screen: the longest of each application. A container stands for its unit. */
export function summarizeDowntimes(downtimes: readonly LoggedDowntime[]): readonly Summary[] {
  const lengthOf = ({ seconds }: LoggedDowntime) => seconds ?? Number.MAX_SAFE_INTEGER;
  const owners = new Set(downtimes.map(({ host, unit }) => `${host} ${unit}`));
  const sorted = downtimes
    .filter(({ host, name, seconds }) => seconds === null || !owners.has(`${host} ${name}`))
    .sort((a, b) => lengthOf(b) - lengthOf(a));
  const all = groupsBy(sorted, ({ host, name }) => `${host} ${name}`).map(([one]) => one);
  const [longest] = all;
  if (longest === undefined) return [];
  const names = distinctNames(all);
  const summary: Summary = (most) => {
    const figures = all
      .slice(0, all.length > most ? Math.min(most, LONGEST_FEW) : most)
      .map((one, at) => msg`${names[at]} ${describeLength(one)}`);
    const list = most === 0 ? describeLength(longest) : joinMessages(figures, ', ');
    return all.length > most ? msg`${plural(all.length, 'application')}; longest: ${list}` : list;
  };
  return [summary];
}

/** Says for a record how long the applications of each host were away. */
export const describeDowntimes = (downtimes: readonly LoggedDowntime[]): readonly Message[] =>
  groupsBy(downtimes, ({ host }) => host).map(
    (same) => msg`${hostRef(same[0].host)}: ${same.map(describeDowntime).join(', ')}`,
  );
