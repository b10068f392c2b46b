import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { slownessOf } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ProbeOptions } from '../../remote/read-host.ts';
import type { CheckContext } from '../checks/check.ts';
import { areRead, serves } from '../checks/evidence.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { restOfJob } from '../steps/job.ts';
import { hostsToCompare, hostsToRead, probeOptionsFor, testScope } from '../steps/reads.ts';
import { commandOf, isAlreadyDone, receivingHosts, type Step, trafficOf } from '../steps/step.ts';
import { batchCandidates } from './batch.ts';
import type { EffectOf, Run, RunEffect } from './run.ts';
import { allSteps, currentDetour, currentStep, restOfGroup } from './run-update.ts';
import { outcomeFromJob } from './send.ts';

// Decides what evidence a step asks for, and when that is renewed. `serves` tells whether the evidence at hand will do.

/** The maximum age of the check context with which a step may start, in ms. */
export const maxContextAge: Millis = 10_000;

/** The maximum age of the readings with which a step may be confirmed, in ms. They are renewed well before that. */
export const maxReadingAge: Millis = 60_000;

/** The age at which the host readings of a step are renewed, in ms, by the step's phase. */
export const readIntervals = {
  verifying: 5_000,
  uncertain: 5_000,
  checking: 10_000,
  blocked: 10_000,
  ready: 30_000,
};

export const readHostsEffect = (step: Step): EffectOf<'inspect'> => ({
  kind: 'inspect',
  hosts: hostsToRead(step),
});

/** Returns the effect that gathers all that the preconditions of a step judge: readings, and its traffic test. */
export const gatherEvidence = (step: Step): EffectOf<'inspect'> => ({
  ...readHostsEffect(step),
  ...(trafficOf(step) && { testsFor: step }),
});

/** Returns the effect that gathers anew what the current step judges. Its test only tells whether it may begin. */
export const inspectAgain = ({ phases, at }: Run, step: Step): EffectOf<'inspect'> =>
  ['checking', 'blocked', 'ready'].includes(phases[at]?.phase ?? '')
    ? gatherEvidence(step)
    : readHostsEffect(step);

/** Whether the test of a step, if it has one, is from `since` or later, and has all hosts that can be tested now. */
export function isTested(step: Step, context: CheckContext, since: Millis): boolean {
  const traffic = trafficOf(step);
  return !traffic || serves(context.traffic, { since, step: step.id, scope: testScope(traffic, context) });
}

/** Whether the preconditions of a step can be judged on evidence from `since` or later. */
export const hasEvidence = (step: Step, context: CheckContext, since: Millis): boolean =>
  isTested(step, context, since) && areRead(context, hostsToRead(step), since);

/**
 * Returns the hosts that only the rest of the step's group needs and that have no reading yet, as after a resume. One
 * confirmation for the group needs them all.
 */
export const unreadGroupHosts = (run: Run, step: Step): readonly HostAddress[] => [
  ...new Set(
    restOfGroup(run, step)
      .flatMap((later) => hostsToRead(later))
      .filter((host) => !run.context?.readings.has(host) && !hostsToRead(step).includes(host)),
  ),
];

/**
 * Returns the hosts of the step without the slow ones whose reading, from `since` or later, still does for a question.
 * Such a reading may take longer than all `readIntervals`, so it lasts longer by the host's factor.
 */
export const hostsToRenew = (step: Step, context: CheckContext, since: Millis): readonly HostAddress[] =>
  hostsToRead(step).filter((host) => {
    const { state } = lookUpHost(context, host);
    const [slowness, reading] = [state && slownessOf(state), context.readings.get(host)];
    if (!slowness || !reading || reading.at < since) return true;
    return context.now - reading.at >= readIntervals.ready * slowness.factor;
  });

/** Returns the effect that renews the readings that are `maxAge` ms old, if any. One from before `since` is under way. */
export function renewReadings(
  { readings, now }: CheckContext,
  needed: readonly HostAddress[],
  since: Millis,
  maxAge: Millis,
): readonly EffectOf<'inspect'>[] {
  const hosts = needed.filter((host) => now - Math.max(readings.get(host)?.at ?? since, since) >= maxAge);
  return hosts.length === 0 ? [] : [{ kind: 'inspect', hosts, renews: true }];
}

/** Like `renewReadings`, for a step that has not begun. Its test is renewed alike, and at once if it has missed a host. */
export function renewEvidence(
  step: Step,
  context: CheckContext,
  since: Millis,
  maxAge: Millis,
  { needed = hostsToRead(step), maxTestAge = maxAge } = {},
): readonly RunEffect[] {
  const [{ traffic, now }, renewals] = [context, renewReadings(context, needed, since, maxAge)];
  const isOld = now - Math.max(traffic ? traffic.at + traffic.test.tookMs : since, since) >= maxTestAge;
  const hasMissedHost = serves(traffic, { since, step: step.id }) && !isTested(step, context, since);
  if (!trafficOf(step) || !(isOld || hasMissedHost)) return renewals;
  return [{ kind: 'inspect', hosts: renewals[0]?.hosts ?? [], testsFor: step, renews: true }];
}

// Until the next command is sent, one reading of a host serves all steps whose facts it has. Each still runs all its checks.

/** Returns the hosts that must be read before the current step, its group and its batch can be judged. */
export const hostsToBegin = (run: Run, step: Step): readonly HostAddress[] => [
  ...new Set([...[step, ...batchCandidates(run, step)].flatMap(hostsToRead), ...unreadGroupHosts(run, step)]),
];

const sendsNothing = (run: Run, step: Step, context: CheckContext): boolean =>
  step.action.kind === 'check-only' ||
  outcomeFromJob(run, step, context) !== null ||
  isAlreadyDone(step, { ...context, saved: run.saved });

/** Returns what the step with the index `at` asks of a host. One that a job has carried out is only verified. */
function optionsFor(run: Run, host: HostAddress, at: number, context: CheckContext): ProbeOptions {
  const steps = allSteps(run);
  const isVerifying = steps[at] !== undefined && outcomeFromJob(run, steps[at], context) !== null;
  return probeOptionsFor(steps, host, at, { view: context.view, isVerifying });
}

/**
 * Whether the current step can do with what the previous one has read since `since`. A command gets new readings, unless
 * it is the first, or only writes a file: a write refuses a file that changed after it was read.
 */
export function canReuseReadings(run: Run, step: Step, context: CheckContext, since: Millis): boolean {
  const isFirst = run.sent.size === 0 && run.doneByHand.size === 0;
  const maxAge = (isFirst ? readIntervals.ready : maxContextAge) * waitFactor(context.view);
  // What a restore has to do shows only in a new reading.
  if (context.now - since >= maxAge || commandOf(step)?.varies) return false;
  if (!isFirst && !commandOf(step)?.file?.diff && !sendsNothing(run, step, context)) return false;
  return hostsToBegin(run, step).every((host) =>
    serves(context.readings.get(host), { since, options: optionsFor(run, host, run.at, context) }),
  );
}

/** Returns the hosts to read while the current step is verified, for the steps after it that can reuse them. */
export function hostsToReadAhead(run: Run, context: CheckContext, at = run.at + 1): readonly HostAddress[] {
  const [steps, position] = [allSteps(run), { view: context.view, isVerifying: true }];
  const step = steps[at];
  const isServed = (host: HostAddress) =>
    serves(
      { at: context.now, options: probeOptionsFor(steps, host, run.at, position) },
      { since: context.now, options: optionsFor(run, host, at, context) },
    );
  if (!step || commandOf(step)?.varies || !hostsToRead(step).every(isServed)) return [];
  if (!sendsNothing(run, step, context)) return commandOf(step)?.file?.diff ? hostsToRead(step) : [];
  return [
    ...new Set([...hostsToRead(step), ...hostsToCompare(step), ...hostsToReadAhead(run, context, at + 1)]),
  ];
}

// A command may wait for something that doesn't come. So while such a one runs, the change watches its hosts.

/** Most commands have ended by then, and cost no reading. */
const WATCH_INTERVAL: Millis = 10_000;

/** Returns the watched step whose command runs: by itself, in a detour, or at the end of the current job. */
export function watchedStep(run: Run): Step | undefined {
  const [step, phase] = [currentStep(run), run.phases[run.at]];
  if (step === undefined || phase?.phase !== 'running') return undefined;
  const sent = phase.detour ? [phase.detour.step] : [step, ...restOfJob(allSteps(run), step)];
  return sent.find((one) => commandOf(one)?.isWatched);
}

export function watchedHosts(run: Run): readonly HostAddress[] {
  const step = currentStep(run);
  return step && watchedStep(run) ? (currentDetour(run)?.hosts ?? receivingHosts(step, run.context)) : [];
}

/** Returns the effects that read those hosts again. */
export const watchEffects = (run: Run, context: CheckContext, since: Millis): readonly RunEffect[] =>
  renewReadings(context, watchedHosts(run), since, WATCH_INTERVAL);
