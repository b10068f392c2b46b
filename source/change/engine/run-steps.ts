import type { Message } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { entryParts } from '../../journal/parts.ts';
import type { CheckContext, CheckRecord } from '../checks/check.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { hostsToRead, readsExtraFacts } from '../steps/reads.ts';
import { commandOf, isAlreadyDone, optionalReason, type Step, trafficOf } from '../steps/step.ts';
import { batchCandidates, captureBatch } from './batch.ts';
import type { Run, RunEffect, RunJournalEntry, StepPhase } from './run.ts';

// A run is a change in progress: a list of steps, of which `run.at` is the current one. These pure functions move it
// from step to step. A group is several steps that the operator confirms at once. A batch is several confirmed steps
// whose commands are sent at the same time. The check context holds the latest readings of the hosts.

/** The result of a transition: the next state of the run, and the effects to perform. */
export type RunUpdate = readonly [Run, readonly RunEffect[]];

/** The maximum age of the check context with which a step may start, in ms. */
export const maxContextAge: Millis = 10_000;

/**
 * The maximum age of the host readings with which a step may be confirmed, in ms. They are renewed well before
 * that.
 */
export const maxReadingAge: Millis = 60_000;

/** The age at which the host readings of a step are renewed, in ms, by the step's phase. */
export const readIntervals = {
  verifying: 5_000,
  uncertain: 5_000,
  checking: 10_000,
  blocked: 10_000,
  ready: 30_000,
};

/** Pairs the state of a run with the effects to perform. */
export const withEffects = (run: Run, ...effects: readonly RunEffect[]): RunUpdate => [run, effects];
/** Returns the effect that reads the hosts that the step needs, and `more`, and runs its traffic test. */
export const readHostsEffect = (step: Step, more: readonly HostAddress[] = []): RunEffect => ({
  kind: 'inspect',
  hosts: [...new Set([...hostsToRead(step), ...more])],
  ...(trafficOf(step) && { testsFor: step }),
});
/** Returns the effect that writes an entry to the journal. */
export const journalEffect = (entry: RunJournalEntry): RunEffect => ({ kind: 'journal', entry });

/** Returns the run with its current step in this phase. */
export const withPhase = (run: Run, phase: StepPhase): Run => ({
  ...run,
  phases: run.phases.map((before, index) => (index === run.at ? phase : before)),
});

/** Returns all steps of the run, as its procedure builds them from the saved state. */
export const allSteps = ({ procedure, saved }: Run): readonly Step[] => procedure.steps(saved);

/** Returns the current step of the run, or undefined after the last one. */
export const currentStep = (run: Run): Step | undefined => allSteps(run)[run.at];

/**
 * Whether all hosts of the step were read, and its traffic was tested, at or after `since`. A failed reading
 * counts.
 */
export const areHostsReadSince = (
  step: Step,
  { readings, traffic }: CheckContext,
  since: Millis,
): boolean => {
  const isTrafficTested = traffic?.step === step.id && traffic.at >= since;
  if (trafficOf(step) !== undefined && !isTrafficTested) return false;
  return hostsToRead(step).every((host) => (readings.get(host)?.at ?? Number.NEGATIVE_INFINITY) >= since);
};

/**
 * Returns the steps that can be confirmed together with this one: the later steps of its group whose command was never
 * sent.
 */
export const restOfGroup = (run: Run, step: Step): readonly Step[] =>
  allSteps(run)
    .slice(run.at + 1)
    .filter(
      (later) => later.group !== undefined && later.group.id === step.group?.id && !run.sent.has(later.id),
    );

/**
 * Returns the steps that a skip applies to: all that are offered for one confirmation if each is optional,
 * otherwise only `step`.
 */
export const stepsSkippedTogether = (run: Run, step: Step): readonly Step[] => {
  const phase = run.phases[run.at];
  const offered = allSteps(run).filter(({ id }) => phase?.phase === 'ready' && phase.shown.has(id));
  if (offered.length === 0) return [step];
  const areAllOptional = offered.every((member) => optionalReason(member, run.context) !== null);
  return areAllOptional ? offered : [step];
};

/** Returns why the operator may skip this step and those that go with it, or null if it is required. */
export const skipReason = (run: Run, step: Step): Message | null =>
  optionalReason(stepsSkippedTogether(run, step).at(-1) ?? step, run.context);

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
 * Returns the effect that reads those hosts of the step again whose reading is at least `maxAge` ms old, or no
 * effect if there are none. A reading that is missing or older than `since` counts as taken at `since`. The step's
 * traffic test is renewed alike.
 */
export const renewReadingsEffects = (
  step: Step,
  { readings, traffic, now }: CheckContext,
  since: Millis,
  maxAge: Millis,
): readonly RunEffect[] => {
  const isStale = (takenAt = since) => now - Math.max(takenAt, since) >= maxAge;
  const hosts = hostsToRead(step).filter((host) => isStale(readings.get(host)?.at));
  const testEndedAt = traffic ? traffic.at + traffic.test.tookMs : since;
  const needsTest = trafficOf(step) !== undefined && isStale(testEndedAt);
  if (hosts.length === 0 && !needsTest) return [];
  return [{ kind: 'inspect', hosts, ...(needsTest && { testsFor: step }), renews: true }];
};

/** Ends the run as finished, paused or without its lock, with the effect that closes it. */
export const endRun = (run: Run, now: Millis, how: NonNullable<Run['ended']>['how']): RunUpdate =>
  withEffects({ ...run, ended: { at: now, how } }, { kind: 'close', how });

/** Ends the run after the effects of an update. Its hosts are not read any more. */
export const endAfter = ([run, effects]: RunUpdate, now: Millis, how: 'paused' | 'lost-lock'): RunUpdate => {
  const [ended, closeEffects] = endRun(run, now, how);
  return withEffects(
    ended,
    ...effects.filter(({ kind }) => kind !== 'inspect' && kind !== 'evaluate'),
    ...closeEffects,
  );
};

/**
 * Returns the saved state for the journal and the lock record. It includes which steps had nothing to do or were
 * skipped, so that whoever resumes sees the same steps.
 */
export const stateToRecord = (run: Run): SavedState => {
  const { procedure, phases, saved } = run;
  const before = changeState.read(saved);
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
      unchangedSteps: idsWhere((phase) => phase?.phase === 'done' && phase.already, before.unchangedSteps),
      skippedSteps: idsWhere((phase) => phase?.phase === 'skipped', before.skippedSteps),
    }),
  };
};

/** Returns the effect that writes the step and the saved state into the cluster's lock, so that anybody can resume. */
const recordEffect = (run: Run, step: Step): RunEffect => ({
  kind: 'record',
  step: step.id,
  saved: stateToRecord(run),
});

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
  return withEffects(
    { ...withPhase(run, { phase: 'checking', since: now }), confirmedGroup },
    recordEffect(run, step),
    readHostsEffect(step, [...unreadGroupHosts(run, step), ...batchHosts]),
  );
};

/**
 * Whether this step can reuse the readings that have just verified the previous one, which were taken after `since`.
 * That is safe if it has nothing to do, or only writes a file: a write refuses a file that changed after it was read.
 */
const canReuseReadings = (run: Run, step: Step, context: CheckContext, since: Millis): boolean => {
  const previous = allSteps(run)[run.at - 1];
  const isSameGroup = step.group !== undefined && step.group.id === previous?.group?.id;
  if (!isSameGroup || step.on !== previous?.on) return false;
  const areTooOld = context.now - since > maxContextAge;
  if (areTooOld || !areHostsReadSince(step, context, since)) return false;
  const hasAllReadings = hostsToRead(step).length > 0 && unreadGroupHosts(run, step).length === 0;
  if (!hasAllReadings || step.isRestore) return false;
  if (isAlreadyDone(step, { ...context, saved: run.saved })) return true;
  const writesFile = commandOf(step)?.file?.diff !== undefined;
  return writesFile && !readsExtraFacts(step);
};

/** Begins to check a step: with the readings that verified the previous one if possible, otherwise with new ones. */
const arriveAtWaitingStep = (
  run: Run,
  step: Step,
  context: CheckContext,
  previousPhase: StepPhase | undefined,
): RunUpdate => {
  if (previousPhase?.phase === 'verifying' && canReuseReadings(run, step, context, previousPhase.since)) {
    const checking = withPhase(run, { phase: 'checking', since: previousPhase.since });
    return withEffects(checking, recordEffect(run, step), { kind: 'evaluate' });
  }
  return enterStep(run, context.now);
};

/**
 * Goes on to the step at `run.at`, from one whose last phase was `previousPhase`. A step that was sent in a batch keeps
 * the phase that its outcome has given it.
 */
const arriveAtStep = (run: Run, context: CheckContext, previousPhase: StepPhase | undefined): RunUpdate => {
  const { now } = context;
  const step = currentStep(run);
  const phase = run.phases[run.at];
  if (step === undefined || phase === undefined) return enterStep(run, now);
  if (phase.phase === 'waiting') return arriveAtWaitingStep(run, step, context, previousPhase);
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
 * Ends the current step in this phase, saves its state and logs `entry`. Then enters the next step, or pauses if
 * that was requested.
 */
export const completeStep = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: StepPhase,
  entry: RunJournalEntry,
): RunUpdate => {
  const saved = step.saveState === undefined ? run.saved : { ...run.saved, ...step.saveState(context) };
  const currentPhases = withPhase(run, phase).phases;
  // What the step has saved may add steps after it.
  const phases = run.procedure
    .steps(saved)
    .map((_, at): StepPhase => currentPhases[at] ?? { phase: 'waiting' });
  const [next, effects] = arriveAtStep(
    { ...run, phases, saved, at: run.at + 1 },
    context,
    run.phases[run.at],
  );
  // A pause waits until the whole batch has been verified.
  const isInBatch = next.phases[next.at]?.phase === 'verifying';
  const pausesNow = run.pausing && !isInBatch && next.ended === null;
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

/** Why a step failed or is uncertain, with its last check results. */
type StepProblem = { readonly why: Message; readonly checks?: readonly CheckRecord[] };

/**
 * Puts the current step into a failed or uncertain phase, and cancels its group's confirmation and a requested
 * pause.
 */
const withProblemPhase = (run: Run, phase: StepPhase): Run =>
  withPhase({ ...run, confirmedGroup: null, pausing: false }, phase);

/** Marks the current step as failed, and logs why. `changed` says whether its host may have been changed. */
export const markStepFailed = (
  run: Run,
  step: Step,
  now: Millis,
  { why, checks = [], changed }: StepProblem & { readonly changed: 'no' | 'maybe' },
): RunUpdate => {
  const because = checks.filter(({ level }) => level !== 'pass').map((result) => result.because);
  return withEffects(
    withProblemPhase(run, { phase: 'failed', since: now, why, checks, changed }),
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

const notStarted: readonly StepPhase['phase'][] = ['waiting', 'checking', 'blocked', 'ready', 'skipped'];

/** Whether the run has sent no command and done no manual step, in this session or before. */
export const hasChangedNothing = (run: Run): boolean =>
  run.sent.size === 0 &&
  allSteps(run).every(({ action }, index) => {
    const phase = run.phases[index] ?? { phase: 'waiting' };
    const hadNothingToDo = phase.phase === 'done' && phase.already;
    return action.kind === 'check-only' || notStarted.includes(phase.phase) || hadNothingToDo;
  });

/**
 * Whether the run can stop at its current step with nothing half done. A step declares that to be safe `always`, only
 * `before` its command is sent, or not at all.
 */
export const isSafeToAbandon = (run: Run): boolean => {
  const step = currentStep(run);
  if (step?.abandon?.safe === 'always') return true;
  if (step?.abandon?.safe !== 'before') return false;
  return !run.sent.has(step.id) && run.phases[run.at]?.phase !== 'running';
};

/**
 * Whether the operator may end the run in order to roll back an upgrade: the step allows it, the lock is held, and no
 * command is running.
 */
export const canRollBack = (run: Run): boolean => {
  const step = currentStep(run);
  if (!step?.abandon?.rollsBack || run.lock.kind !== 'held' || run.phases[run.at]?.phase === 'running')
    return false;
  const isStillUntouched = step.abandon.safe === 'before' && !run.sent.has(step.id);
  return !isStillUntouched;
};

/** Whether a pause leaves nothing half done. Then the lock is released, and there is nothing to resume. */
export const needsNoResume = (run: Run): boolean =>
  run.procedure.needsNoResume === true ||
  run.isGivenUp === true ||
  isSafeToAbandon(run) ||
  hasChangedNothing(run);

/** Whether the run only waits for a result, such as that of `weave prime`. Another change may then replace it. */
export const isOnlyWatching = (run: Run): boolean =>
  run.ended === null && run.procedure.needsNoResume === true && run.phases[run.at]?.phase === 'verifying';
