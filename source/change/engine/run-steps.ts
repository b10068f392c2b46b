import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import { entryParts } from '../../journal/parts.ts';
import type { CheckContext } from '../checks/check.ts';
import type { CheckRecord } from '../checks/result.ts';
import { commandOf, type Step, trafficOf } from '../steps/step.ts';
import { outcomeFromJob } from './job.ts';
import { recordEffect } from './record-state.ts';
import type { Run, RunJournalEntry, StepPhase } from './run.ts';
import { withSettledOutages } from './run-outages.ts';
import {
  allSteps,
  currentStep,
  endAfter,
  endRun,
  journalEffect,
  pastPreparations,
  type RunUpdate,
  withEffects,
  withPhase,
  withSavedState,
} from './run-update.ts';
import { canReuseReadings, hostsToBegin } from './shared-readings.ts';
import { readHostsEffect } from './step-readings.ts';

// Moves a run from its current step, `run.at`, to the next.

/**
 * Enters the step at `run.at`: records it in the lock record and reads its hosts. After the last step it ends the
 * run.
 */
export const enterStep = (run: Run, now: Millis): RunUpdate => {
  const step = currentStep(run);
  if (step === undefined) return endRun(run, now, 'finished');
  // Keep a group's confirmation while any of its steps is ahead. `evaluateStep` drops it if a step blocks or asks.
  const hasConfirmedStepsLeft = allSteps(run).some(
    ({ id }, index) => index >= run.at && run.confirmedGroup?.has(id),
  );
  const confirmedGroup = hasConfirmedStepsLeft ? run.confirmedGroup : null;
  // The first traffic test runs while the pre-check reads the hosts.
  const isLockedPreCheck = run.at === 0 && run.lock.kind === 'held' && step.action.kind === 'check-only';
  const testsFor = allSteps(run)
    .slice(run.at, isLockedPreCheck ? 2 : run.at + 1)
    .findLast(trafficOf);
  return withEffects(
    { ...withPhase(run, { phase: 'checking', since: now }), confirmedGroup },
    recordEffect(run, step),
    { kind: 'inspect', hosts: hostsToBegin(run, step), ...(testsFor && { testsFor }) },
  );
};

/** Begins to check a step with what was read and tested at `since` or later. */
export const checkWithEarlierReadings = (run: Run, step: Step, since: Millis): RunUpdate =>
  withEffects(
    withPhase(run, { phase: 'checking', since }),
    recordEffect(run, step),
    ...(trafficOf(step) ? [{ kind: 'inspect', hosts: [], testsFor: step, since } as const] : []),
    { kind: 'evaluate' },
  );

/** Begins to check a step: with the readings of the previous one if possible, otherwise with new ones. */
function beginChecking(
  run: Run,
  step: Step,
  context: CheckContext,
  previous: StepPhase | undefined,
): RunUpdate {
  // While a step was blocked or asked, a person may have mended something by hand.
  if (previous?.phase !== 'checking' && previous?.phase !== 'verifying') return enterStep(run, context.now);
  const { since } = (previous.phase === 'verifying' && previous.readAhead) || previous;
  return canReuseReadings(run, step, context, since)
    ? checkWithEarlierReadings(run, step, since)
    : enterStep(run, context.now);
}

/**
 * Goes on to the step at `run.at`, from one whose last phase was `previousPhase`. A step that was sent in a batch keeps
 * the phase that its outcome has given it.
 */
const continueRun = (run: Run, context: CheckContext, previousPhase: StepPhase | undefined): RunUpdate => {
  const { now } = context;
  const step = currentStep(run);
  const phase = run.phases[run.at];
  // Past the last step, `enterStep` ends the run.
  if (step === undefined || phase === undefined) return enterStep(run, now);
  if (phase.phase === 'waiting') return beginChecking(run, step, context, previousPhase);
  // This step was sent in a batch. If its timeout ran out while an earlier step held the run up, wait anew.
  if (phase.phase === 'verifying' && now - phase.since > step.wait.timeout)
    return withEffects(
      withPhase(run, { ...phase, since: now }),
      recordEffect(run, step),
      readHostsEffect(step),
    );
  return withEffects(run, recordEffect(run, step), { kind: 'evaluate' });
};

/**
 * Ends the current step in `finalPhase`, saves its state and logs `entry`. Then enters the next step, or pauses if
 * that was requested.
 */
export const completeStep = (
  run: Run,
  step: Step,
  context: CheckContext,
  finalPhase: StepPhase,
  entry: RunJournalEntry,
): RunUpdate => {
  const settled = withSettledOutages(run, context);
  const saved = step.saveState === undefined ? settled : { ...settled, ...step.saveState(context) };
  // Where somebody else has stopped weave, its start undoes the preparation.
  const prepared = commandOf(step)?.weave ? [] : run.prepared;
  const at = pastPreparations(run.procedure.steps(saved), run.at + 1);
  const completed = { ...withSavedState(withPhase(run, finalPhase), saved), prepared, at };
  const [next, effects] = continueRun(completed, context, run.phases[run.at]);
  // A pause waits until the whole batch or job has been verified.
  const isInBatch = next.phases[next.at]?.phase === 'verifying';
  const nextStep = currentStep(next);
  const isInJob = nextStep !== undefined && outcomeFromJob(next, nextStep, context) !== null;
  const pausesNow = run.pausing && !isInBatch && !isInJob && next.ended === null;
  const update = withEffects(next, journalEffect(entry), ...effects);
  return pausesNow ? endAfter(update, context.now, 'paused') : update;
};

/** Completes the current step as done, and logs the checks that prove it. `already` means that nothing had to run. */
export const markStepVerified = (
  run: Run,
  step: Step,
  context: CheckContext,
  already: boolean,
  checks: readonly CheckRecord[],
): RunUpdate => {
  const phase = run.phases[run.at];
  const took =
    phase?.phase === 'verifying' && phase.began !== undefined ? context.now - phase.began : undefined;
  const entry: RunJournalEntry = {
    kind: 'verified',
    step: step.id,
    already,
    because: checks.map((result) => render(result.because)),
    parts: entryParts({ because: checks.map((result) => result.because) }),
  };
  return completeStep(run, step, context, { phase: 'done', already, took }, entry);
};
