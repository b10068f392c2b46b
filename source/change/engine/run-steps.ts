import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import { entryParts } from '../../journal/parts.ts';
import type { CheckContext } from '../checks/check.ts';
import type { CheckRecord } from '../checks/result.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { commandOf, optionalReason, type Step, trafficOf } from '../steps/step.ts';
import { isLeftOut, remainingWork } from './absence.ts';
import { captureBatch } from './batch.ts';
import { canReuseReadings, hostsToBegin, readHostsEffect } from './evidence.ts';
import { withSettledOutages } from './outages.ts';
import type { PhaseOf, Run, RunEffect, RunJournalEntry, StepPhase } from './run.ts';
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
import { outcomeFromJob } from './send.ts';

// Moves a run from its current step, `run.at`, to the next.

/**
 * Enters the step at `run.at`: records it in the lock record and reads its hosts. After the last step it ends the
 * run.
 */
export const enterStep = (run: Run, now: Millis): RunUpdate => {
  const step = currentStep(run);
  if (step === undefined) return endRun(run, now, 'finished');
  // The first traffic test runs while the pre-check reads the hosts.
  const isLockedPreCheck = run.at === 0 && run.lock.kind === 'held' && step.action.kind === 'check-only';
  const testsFor = allSteps(run)
    .slice(run.at, isLockedPreCheck ? 2 : run.at + 1)
    .findLast(trafficOf);
  return withEffects(withPhase(run, { phase: 'checking', since: now }), recordEffect(run, step), {
    kind: 'inspect',
    hosts: hostsToBegin(run, step),
    ...(testsFor && { testsFor }),
  });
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
const completeStep = (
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

/** Returns the log entry of a step that is not carried out, with what its host still needs. */
const skipEntry = (step: Step, context: CheckContext, reason: Message) => {
  const work = isLeftOut(step, context) ? remainingWork(step) : null;
  return {
    kind: 'skipped',
    step: step.id,
    check: '',
    reason: render(reason),
    parts: entryParts({ reason, remaining: work }),
    ...(work && { remaining: render(work, { clusterOptions: context.view.naming }) }),
  } as const;
};

/**
 * Marks the current step as skipped, logs the reason, and moves on.
 * `hasFailed`: its command failed, and a later step does the work in another way.
 */
export const skipStep = (
  run: Run,
  step: Step,
  context: CheckContext,
  reason: Message,
  hasFailed = false,
): RunUpdate => {
  const entry = { ...skipEntry(step, context, reason), ...(hasFailed && { fellBack: true }) };
  return completeStep(run, step, context, { phase: 'skipped', ...(hasFailed && { failure: reason }) }, entry);
};

/** Passes over the step of a peer that was accepted as absent, and logs that. */
export const leaveOutStep = (run: Run, step: Step, context: CheckContext): RunUpdate => {
  const away = step.on === null ? "its host doesn't answer" : msg`${hostRef(step.on)} doesn't answer`;
  const reason = run.sent.has(step.id) ? msg`${away}, and the result of its command is not known` : away;
  const entry = { ...skipEntry(step, context, reason), leftOut: true };
  return completeStep(run, step, context, { phase: 'skipped', isLeftOut: true }, entry);
};

/**
 * Returns the steps that a skip applies to: all of its group that are offered for one confirmation if each is
 * optional, otherwise only `step`.
 */
export const stepsSkippedTogether = (run: Run, step: Step): readonly Step[] => {
  // A peer that is not stopped needs no preparation, no reboot and no start.
  const isStopToCome = (one?: Step) =>
    one?.on === step.on && commandOf(one)?.weave === 'stops' && !run.sent.has(one.id);
  if (isStopToCome(step) || isStopToCome(allSteps(run)[pastPreparations(allSteps(run), run.at + 1)]))
    return allSteps(run)
      .slice(run.at)
      .filter(({ on }) => on === step.on);
  const phase = run.phases[run.at];
  const offered = allSteps(run).filter(
    ({ id, group }) =>
      phase?.phase === 'ready' && phase.question.steps.has(id) && group?.askedWith === step.group?.askedWith,
  );
  if (offered.length === 0) return [step];
  const areAllOptional = offered.every((member) => optionalReason(member, run.context) !== null);
  return areAllOptional ? offered : [step];
};

// A step has "failed" if its result is known to be missing, and is "uncertain" if its command may have run unseen.

/** Why a step failed or is uncertain, with its last check results. */
type StepProblem = { readonly why: Message; readonly checks?: readonly CheckRecord[] };

/** Puts the current step into a failed or uncertain phase. A requested pause is dropped. */
const withProblemPhase = (run: Run, phase: StepPhase): Run => withPhase({ ...run, pausing: false }, phase);

/** Marks the current step as failed, and logs why. `changed` says whether its host may have been changed. */
export const markStepFailed = (
  run: Run,
  step: Step,
  now: Millis,
  { why, checks = [], ...failure }: StepProblem & Pick<PhaseOf<'failed'>, 'changed' | 'waivable'>,
): RunUpdate => {
  const because = checks.filter(({ level }) => level !== 'pass').map((result) => result.because);
  return withEffects(
    withProblemPhase(run, { phase: 'failed', since: now, why, checks, ...failure }),
    journalEffect({
      kind: 'not-verified',
      step: step.id,
      why: render(why),
      because: because.map((text) => render(text)),
      parts: entryParts({ why, because }),
    }),
  );
};

/** Marks the current step as uncertain: its command may have run. Its hosts are read until the result is seen. */
export const markStepUncertain = (
  run: Run,
  step: Step,
  now: Millis,
  { why, checks = [] }: StepProblem,
): RunUpdate =>
  withEffects(
    withProblemPhase(run, { phase: 'uncertain', since: now, why, checks }),
    journalEffect({ kind: 'uncertain', step: step.id, why: render(why), parts: entryParts({ why }) }),
    readHostsEffect(step),
  );

// A fallback does the work of an earlier step in another way, as a copy of images does that of their pull.

/** Returns the step whose work `step` takes over, if it is a fallback. */
export const stepReplacedBy = (run: Run, step: Step): Step | undefined =>
  allSteps(run).find((earlier) => commandOf(earlier)?.fallback?.step === step.id);

/**
 * Goes back from a fallback to the step that it replaces, which asks again; null if `step` is no fallback. The steps in
 * between are checked again, and those whose result holds run no command.
 */
export function returnFromFallback(run: Run, step: Step, now: Millis): RunUpdate | null {
  const replaced = stepReplacedBy(run, step);
  if (replaced === undefined) return null;
  const at = allSteps(run).indexOf(replaced);
  const phases = run.phases.map((phase, index): StepPhase => (index < at ? phase : { phase: 'waiting' }));
  return enterStep({ ...run, at, phases }, now);
}

// Builds what the lock record keeps of a run, so that another console can resume it if this one dies.

/**
 * Returns the saved state for the journal and the lock record. It includes which steps had nothing to do or were
 * skipped, so that whoever resumes sees the same steps.
 */
export const stateToRecord = (run: Run): SavedState => {
  const { procedure, phases, saved } = run;
  const alreadySaved = changeState.read(saved);
  const idsWhere = (
    matches: (phase: StepPhase | undefined) => boolean,
    previousIds: readonly string[] | undefined,
  ) => {
    const ids = procedure
      .steps(saved)
      .filter((_, index) => matches(phases[index]))
      .map(({ id }) => id);
    // An empty list is saved only to overwrite the ids of a change that a resume has sent back to its first step.
    return ids.length === 0 && previousIds === undefined ? undefined : ids;
  };
  return {
    ...saved,
    ...captureBatch(run),
    ...changeState.write({
      unchangedSteps: idsWhere(
        (phase) => phase?.phase === 'done' && phase.already,
        alreadySaved.unchangedSteps,
      ),
      skippedSteps: idsWhere((phase) => phase?.phase === 'skipped', alreadySaved.skippedSteps),
    }),
  };
};

/** Returns the effect that writes the step and the saved state into the cluster's lock, so that anybody can resume. */
export const recordEffect = (run: Run, step: Step): RunEffect => ({
  kind: 'record',
  step: step.id,
  saved: stateToRecord(run),
});
