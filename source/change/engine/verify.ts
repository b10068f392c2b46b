import { clean } from '../../base/text/clean.ts';
import { hostRef, joinMessages, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { describeFence, lastErrorLine } from '../../host/reasons.ts';
import { type Outcome, succeeded } from '../../remote/command.ts';
import { fenceRefusal } from '../../remote/lock/fence.ts';
import { EXIT_FENCED } from '../../remote/lock/files.ts';
import type { CheckContext } from '../checks/check.ts';
import { areRead } from '../checks/evidence.ts';
import { allPass } from '../checks/result.ts';
import { hostsToRead, hostsToVerify } from '../steps/reads.ts';
import {
  commandOf,
  receivingHosts,
  runPostconditions,
  type Step,
  stableTime,
  trafficOf,
} from '../steps/step.ts';
import {
  hostsToReadAhead,
  maxContextAge,
  readHostsEffect,
  readIntervals,
  renewReadings,
} from './evidence.ts';
import { isOnlyRetryLeft, withMissedRestart, withoutOutagesOfStep } from './outages.ts';
import { didNotRun, type StepOutcome } from './parallel-outcome.ts';
import type { BatchOutcome, EventOf, PhaseOf, Run, RunEffect } from './run.ts';
import {
  checkWithEarlierReadings,
  markStepFailed,
  markStepUncertain,
  markStepVerified,
  skipStep,
} from './run-steps.ts';
import {
  allSteps,
  currentStep,
  journalEffect,
  type RunUpdate,
  verifyingSince,
  withEffects,
  withPhase,
} from './run-update.ts';

// What happens to a step after its command was sent: `applyOutcome` judges how the command ended, and then `verifyStep`
// watches the step's postconditions. If nobody knows whether the command worked, `recheckUncertain` watches them.

/** Returns the error of a command. Weave 2.9.0 prints its errors on standard output. */
const errorOf = ({ stdout, stderr }: Extract<Outcome, { kind: 'exited' }>): string =>
  lastErrorLine(`${stdout}\n${stderr}`);

/** Returns the sentence that says why the lock's fence on the host `on` refused a command. */
const describeFenceRefusal = (outcome: Outcome, on: string): Message =>
  describeFence(fenceRefusal(outcome), hostRef(on)) ??
  msg`The lock on ${hostRef(on)} could not be confirmed (no reason given), so the command did not run there.`;

/** Returns why the command certainly changed nothing, or null if it ran or may have run. */
const unchangedReason = (outcome: Outcome, step: Step, context: CheckContext | null): Message | null => {
  if (outcome.kind === 'unsent') return msg`It was not sent: ${outcome.why.message ?? outcome.why.text}`;
  if (outcome.kind !== 'exited') return null;
  if (outcome.code === EXIT_FENCED)
    return describeFenceRefusal(outcome, receivingHosts(step, context)[0] ?? '');
  const codeMeansUnchanged = commandOf(step)?.unchanged?.includes(outcome.code);
  if (!codeMeansUnchanged) return null;
  return errorOf(outcome) || `It refused with exit code ${outcome.code}.`;
};

/** A command for weave uses the preparation of each host that it may have reached. Where it fails, the host undoes that by itself. */
function withoutUsedPreparations(run: Run, step: Step, outcome: StepOutcome): Run {
  if (commandOf(step)?.weave === undefined || didNotRun({ outcome })) return run;
  const missedBy = 'missedBy' in outcome ? outcome.missedBy : [];
  return { ...run, prepared: run.prepared.filter(({ on }) => missedBy.includes(on)) };
}

/** Handles the outcome of the step's own command, and of those that were sent with it. */
export const applyOwnOutcome = (
  run: Run,
  step: Step,
  { outcome, batch = [] }: EventOf<'outcome'>,
  sentAt: Millis,
  now: Millis,
): RunUpdate =>
  batch.reduce(
    (update, later) => addBatchOutcome(update, later, sentAt, now),
    applyOutcome(withoutUsedPreparations(run, step, outcome), step, outcome, sentAt, now),
  );

/** Merges the effects that read hosts, since each of them also polls all peers. */
const withOneReading = (effects: readonly RunEffect[]): readonly RunEffect[] => {
  const hosts = effects.flatMap((effect) => (effect.kind === 'inspect' ? effect.hosts : []));
  return [...effects.filter(({ kind }) => kind !== 'inspect'), { kind: 'inspect', hosts }];
};

/**
 * Applies the outcome of another step of a batch: later steps whose commands go out together with the current one.
 * A step whose command could not be sent goes back to waiting.
 */
const addBatchOutcome = (
  [run, effects]: RunUpdate,
  { step: id, outcome }: BatchOutcome,
  sentAt: Millis,
  now: Millis,
): RunUpdate => {
  // `withPhase` and `applyOutcome` act on the step at index `at`. Move it to the later step, and back at the end.
  const atLaterStep = { ...run, at: allSteps(run).findIndex((step) => step.id === id) };
  const step = currentStep(atLaterStep);
  if (step === undefined) return [run, effects];
  const [next, laterEffects] =
    outcome.kind === 'unsent'
      ? withEffects(withPhase(atLaterStep, { phase: 'waiting' }))
      : applyOutcome(atLaterStep, step, outcome, sentAt, now);
  return [{ ...next, at: run.at }, withOneReading([...effects, ...laterEffects])];
};

/** Fails a step whose command changed nothing. If the fence did not find our lock record, the lock is lost as well. */
const failUnchanged = (
  before: Run,
  step: Step,
  outcome: StepOutcome,
  why: Message,
  now: Millis,
): RunUpdate => {
  const saved = withoutOutagesOfStep(before, step);
  const [run, effects] = markStepFailed({ ...before, saved }, step, now, { why, changed: 'no' });
  const isLockRecordGone = fenceRefusal(outcome) === 'record';
  if (!isLockRecordGone || run.lock.kind === 'lost') return [run, effects];
  const entry = journalEffect({ kind: 'lock', state: 'lost', why: render(why) });
  return withEffects({ ...run, lock: { kind: 'lost', why: render(why) } }, ...effects, entry);
};

/** Moves the step on by its command's outcome: to failed, uncertain, skipped or verifying. */
export const applyOutcome = (
  before: Run,
  step: Step,
  outcome: StepOutcome,
  sentAt: Millis,
  now: Millis,
): RunUpdate => {
  const why = unchangedReason(outcome, step, before.context);
  if (why !== null) return failUnchanged(before, step, outcome, why, now);
  const run = { ...before, sent: new Set(before.sent).add(step.id) };
  // The connection was lost, so the command may or may not have run.
  if ('doubts' in outcome)
    return markStepUncertain(withMissedRestart(run, step, outcome.missedBy), step, now, {
      why: outcome.doubts,
    });
  if (outcome.kind === 'lost') return markStepUncertain(run, step, now, { why: outcome.why.text });
  // At this exit code the step is skipped, because a later step does its work in another way.
  const fallbackCode = run.lock.kind === 'held' ? commandOf(step)?.fallback?.code : undefined;
  if (outcome.kind === 'exited' && outcome.code === fallbackCode && run.context !== null) {
    const hasFailed = true;
    return skipStep(run, step, { ...run.context, now }, errorOf(outcome) || 'it failed', hasFailed);
  }
  const hasSucceeded = succeeded(outcome);
  const noEffectReason = hasSucceeded ? commandOf(step)?.didNothing?.(outcome.stdout) : undefined;
  if (noEffectReason) return markStepFailed(run, step, now, { why: noEffectReason, changed: 'maybe' });
  // The postconditions decide even after an error.
  const verifying = withPhase(run, verifyingSince(now, outcome, sentAt));
  return withEffects(verifying, { kind: 'inspect', hosts: hostsToVerify(step) });
};

/** Describes how a step's action ended, as the start of a sentence. */
const describeHowStepRan = (outcome: Outcome | null, { action }: Step): string => {
  switch (outcome?.kind) {
    case 'exited': {
      const error = outcome.code === 0 ? '' : errorOf(outcome);
      const detail = error && ` (${error})`;
      return `It ended with exit code ${outcome.code}${detail},`;
    }
    case 'killed':
      return `It was killed (${clean(outcome.signal, 40)}),`;
    default:
      return action.kind === 'human' ? 'You said that it is done,' : 'It may have run,';
  }
};

/** How long a step without a timeout is verified after its command failed, in ms. Nothing is in progress then. */
const errorTimeout = 20_000;

/** Returns how long to wait for the step's postconditions after this outcome. */
const verifyTimeout = ({ wait: { timeout } }: Step, outcome: Outcome | null): Millis => {
  const hasFailed = outcome !== null && !succeeded(outcome);
  return hasFailed && timeout === Number.POSITIVE_INFINITY ? errorTimeout : timeout;
};

/**
 * Returns the effect that begins the next traffic test ahead of its step, to save time. There is none unless `step`
 * starts weave on the hosts to be tested, or resets one that leaves, and the testing step may reuse an earlier result.
 */
const earlyTestEffects = (run: Run, step: Step): readonly RunEffect[] => {
  const nextTestStep = allSteps(run)
    .slice(run.at + 1)
    .find(trafficOf);
  const test = nextTestStep && trafficOf(nextTestStep);
  const effect = commandOf(step)?.weave;
  const hasJoined = effect === 'starts' && (test?.only ?? null) === step.on;
  const hasLeft = effect === 'resets' && test?.only === undefined && !test?.hosts.includes(step.on ?? '');
  if (!test?.reuseFor || !(hasJoined || hasLeft)) return [];
  // Read no hosts, only test. With `renews`, a test that is already in progress is not repeated.
  return [{ kind: 'inspect', hosts: [], testsFor: nextTestStep, renews: true }];
};

/** How long before the end of a watch the next steps get their readings. Earlier ones might miss what it is watched for. */
const READ_AHEAD: Millis = 1_000;

/** Marks a step whose postconditions pass as done, once they have passed for long enough and the lock is held. */
function finishOnceStable(
  run: Run,
  step: Step,
  context: CheckContext,
  phase: PhaseOf<'verifying'>,
  timeSinceLastContext: Millis,
  readEffects: readonly RunEffect[],
): RunUpdate {
  const { now } = context;
  // During a long gap between two contexts the checks may have failed unseen, so the wait starts over.
  const heldBefore = timeSinceLastContext > maxContextAge ? null : phase.heldSince;
  const [heldSince, holdTime] = [heldBefore ?? now, stableTime(step, context)];
  const remaining = heldSince + holdTime - now;
  const effects = [...readEffects];
  let readAhead = heldBefore === null ? undefined : phase.readAhead;
  if (heldBefore === null && holdTime > 0)
    effects.push(...earlyTestEffects(run, step), { kind: 'evaluate', after: remaining - READ_AHEAD });
  else if (!readAhead && holdTime > 0 && remaining <= READ_AHEAD) {
    readAhead = { since: now, hosts: hostsToReadAhead(run, context) };
    effects.push(
      { kind: 'inspect', hosts: readAhead.hosts },
      { kind: 'evaluate', after: Math.max(0, remaining) },
    );
  }
  const watching = withPhase(run, { ...phase, heldSince, readAhead });
  const isRead = !readAhead || areRead(context, readAhead.hosts, readAhead.since);
  const isOver = remaining <= 0 && isRead && run.lock.kind === 'held';
  return isOver ? markStepVerified(watching, step, context, false, phase.checks) : [watching, effects];
}

/**
 * Evaluates the postconditions of a verifying step. The step is done once they have passed for `stableFor` and the
 * lock is held. It fails on a `failFastReason`. After its timeout it fails, or becomes uncertain if the result
 * couldn't be checked.
 */
export const verifyStep = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: PhaseOf<'verifying'>,
  timeSinceLastContext: Millis,
): RunUpdate => {
  const { now } = context;
  const readEffects = renewReadings(context, hostsToVerify(step), phase.since, readIntervals.verifying);
  const timeout = verifyTimeout(step, phase.outcome) * waitFactor(context.view) + step.wait.stableFor;
  const hasTimedOut = now - phase.since > timeout;
  const needsNoReadings = step.action.kind === 'human' && step.postconditions.length === 0;
  const isRead = needsNoReadings || areRead(context, hostsToVerify(step), phase.since);
  if (!isRead && !hasTimedOut) return [run, readEffects];

  const checks = runPostconditions(step, context);
  if (isRead && allPass(checks))
    return finishOnceStable(run, step, context, { ...phase, checks }, timeSinceLastContext, readEffects);

  const failFastReason = step.wait.failFastReason?.(context, phase.since);
  if (failFastReason)
    return markStepFailed(run, step, now, { why: failFastReason, checks, changed: 'maybe' });
  if (hasTimedOut || isOnlyRetryLeft(run, step, context))
    return markStepTimedOut(run, step, now, { ...phase, checks }, isRead);
  return [withPhase(run, { ...phase, checks, heldSince: null }), readEffects];
};

/**
 * Ends the wait for a step's postconditions: as failed if one was seen not to hold, otherwise as uncertain.
 * `isRead`: its hosts were read after its action.
 */
const markStepTimedOut = (
  run: Run,
  step: Step,
  now: Millis,
  { outcome, checks }: PhaseOf<'verifying'>,
  isRead: boolean,
): RunUpdate => {
  // What was read before the command ran proves nothing.
  const missing = isRead ? checks.filter(({ level }) => level !== 'pass') : [];
  const how = describeHowStepRan(outcome, step);
  const what =
    joinMessages(uniqueMessages(missing.map(({ because }) => because))) || 'its hosts could not be read.';
  const isUnknown = missing.every(({ level }) => level === 'unknown');
  const why = msg`${how} and its result ${isUnknown ? 'could not be checked in time' : 'is still missing'}: ${what}`;
  return isUnknown
    ? markStepUncertain(run, step, now, { why, checks })
    : markStepFailed(run, step, now, { why, checks, changed: 'maybe' });
};

/**
 * Evaluates the postconditions of an uncertain step, and moves it to verifying if they pass. If the hosts show where
 * its command has not run, it begins anew and asks a person. The command is never repeated here.
 */
export const recheckUncertain = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: PhaseOf<'uncertain'>,
): RunUpdate => {
  const readEffects = renewReadings(context, hostsToRead(step), phase.since, readIntervals.uncertain);
  if (!areRead(context, hostsToRead(step), phase.since)) return [run, readEffects];
  if (run.lock.kind === 'held' && isOnlyRetryLeft(run, step, context))
    return checkWithEarlierReadings(run, step, phase.since);
  if (step.wait.hasBegun?.(context))
    return withEffects(withPhase(run, verifyingSince(phase.since)), { kind: 'evaluate' });
  const checks = runPostconditions(step, context);
  if (step.postconditions.length === 0 || !allPass(checks))
    return [withPhase(run, { ...phase, checks }), readEffects];
  // The step is not done yet: the postconditions must keep passing for its stable time.
  const phaseNow = { ...verifyingSince(context.now), checks, heldSince: context.now };
  return withEffects(withPhase(run, phaseNow), readHostsEffect(step));
};
