import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import { entryParts } from '../../journal/parts.ts';
import type { CheckContext } from '../checks/check.ts';
import type { CheckRecord } from '../checks/result.ts';
import { hostsToRead } from '../steps/reads.ts';
import { commandOf, type Step } from '../steps/step.ts';
import { batchCandidates } from './batch.ts';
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
import { isCoveredBySharedLook, newSharedLook, stepTestedInPreCheck } from './shared-readings.ts';
import { canReuseReadings, readHostsEffect, unreadGroupHosts } from './step-readings.ts';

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
  const batchHosts = batchCandidates(run, step).flatMap((later) => hostsToRead(later));
  const testsFor = stepTestedInPreCheck(run);
  return withEffects(
    {
      ...withPhase(run, { phase: 'checking', since: now }),
      confirmedGroup,
      sharedLook: newSharedLook(run, now),
    },
    recordEffect(run, step),
    {
      ...readHostsEffect(step, [...unreadGroupHosts(run, step), ...batchHosts]),
      ...(testsFor && { testsFor }),
    },
  );
};

/** Begins to check a step with what was read and tested at `since` or later. */
export const checkWithEarlierReadings = (run: Run, step: Step, since: Millis): RunUpdate =>
  withEffects(withPhase(run, { phase: 'checking', since }), recordEffect(run, step), { kind: 'evaluate' });

/**
 * Begins to check a step: with the readings of the pre-check or those that verified the previous step if possible,
 * otherwise with new ones.
 */
const beginChecking = (
  run: Run,
  step: Step,
  context: CheckContext,
  previousPhase: StepPhase | undefined,
): RunUpdate => {
  if (previousPhase?.phase === 'verifying' && canReuseReadings(run, step, context, previousPhase.since))
    return checkWithEarlierReadings(run, step, previousPhase.since);
  // While a step was blocked, a person may have mended something by hand.
  if (previousPhase?.phase === 'checking' && run.sharedLook && isCoveredBySharedLook(run, step, context)) {
    // A step with hosts of its own renews their readings, with fewer facts than the pre-check has.
    const sharedLook = hostsToRead(step).length === 0 ? run.sharedLook : undefined;
    return checkWithEarlierReadings({ ...run, sharedLook }, step, run.sharedLook.since);
  }
  return enterStep(run, context.now);
};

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
