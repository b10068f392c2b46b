import { memoize } from '../../base/memoize.ts';
import type { Message } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { LockRecord, LockStep } from '../../lock/record.ts';
import type { CheckContext } from '../checks/check.ts';
import { UNKNOWN_HOST } from '../checks/host-lookup.ts';
import { acceptedText } from '../checks/result.ts';
import type { Procedure } from '../procedure.ts';
import { changeState, type SavedState, withoutFields } from '../saved-state.ts';
import { commandOf, ROLLBACK_CHECK_ID, type Step } from '../steps/step.ts';
import { recordedBatch } from './batch.ts';
import type { Run, RunEffect, StepPhase } from './run.ts';
import { enterStep, markStepUncertain } from './run-steps.ts';
import { decisionEffect, pastPreparations, type RunUpdate, withEffects } from './run-update.ts';

// Creates a run: as a plan, as a new change, or from the lock record of an interrupted one.

/** Returns a run before its first step, with the lock held. */
const newRun = (id: string, procedure: Run['procedure'], saved: Run['saved']): Run => ({
  id,
  procedure,
  saved,
  at: 0,
  phases: procedure.steps(saved).map(() => ({ phase: 'waiting' })),
  acknowledged: new Map(),
  accepted: [],
  overridden: new Map(),
  lock: { kind: 'held' },
  lastNumber: 0,
  sent: new Set(),
  prepared: [],
  doneByHand: new Map(),
  consent: {},
  skipping: new Map(),
  pausing: false,
  context: null,
  ended: null,
});

/**
 * The warnings that the operator accepted and the checks that they overrode in a plan. They carry over to the
 * change, with the readings on which they were made.
 */
export type CheckDecisions = Pick<Run, 'acknowledged' | 'accepted' | 'overridden'> &
  Partial<Pick<Run, 'context'>>;

/** Starts a run at its first step. It takes over the decisions that were made in the plan, and logs them. */
export const openRun = (
  id: string,
  procedure: Run['procedure'],
  now: Millis,
  decided?: CheckDecisions,
): RunUpdate => {
  const fresh = newRun(id, procedure, procedure.initialState);
  // Copy only these fields: a caller may pass the plan's whole run as `decided`.
  const { acknowledged, accepted, overridden, context: planContext } = decided ?? fresh;
  const [run, effects] = enterStep({ ...fresh, acknowledged, accepted, overridden, planContext }, now);
  // A decision's key is `STEP/CHECK`, where CHECK may have further slashes.
  const logDecision = (key: string, reason: Message, kind?: 'override'): RunEffect => {
    const [id = '', ...check] = key.split('/');
    return decisionEffect({ id }, check.join('/'), reason, kind);
  };
  const warnings = [...acknowledged].map(([key, warning]) => logDecision(key, acceptedText(warning)));
  const overrides = [...overridden].map(([key, { reason }]) => logDecision(key, reason, 'override'));
  return withEffects(run, ...warnings, ...overrides, ...effects);
};

/** Starts a run that is only a plan: it is checked like a change, but holds no lock and can't send anything. */
export const openPlan = (procedure: Run['procedure'], now: Millis): RunUpdate =>
  enterStep({ ...newRun('plan', procedure, procedure.initialState), lock: { kind: 'none' } }, now);

/**
 * Returns the saved state that the change would have if its first step ended now, so that later steps can be shown in
 * advance. Values that are saved already take precedence. Empty without a context.
 */
export const plannedState = (procedure: Procedure, context: CheckContext | null): SavedState =>
  context === null ? {} : { ...procedure.steps(context.saved)[0]?.saveState?.(context), ...context.saved };

/** Returns the run's own readings of the hosts. Until it has read them all, those of the approved plan stand in. */
export const contextForPreview = ({ procedure, context, planContext }: Run): Run['context'] => {
  const areAllRead = procedure.hosts.every(({ address }) => context?.readings.has(address));
  return areAllRead ? context : (planContext ?? context);
};

/** Gives a run that is still at its first step the `plannedState`, so that its later steps can be shown. */
export const withPlannedState = memoize((run: Run): Run => {
  if (run.at > 0) return run;
  const context = contextForPreview(run);
  const saved = plannedState(run.procedure, context);
  return { ...run, saved, context: context && { ...context, saved } };
});

/** Returns the phase of each step for a resume at the index `at`. Earlier steps are done or skipped, as recorded. */
const resumedPhases = (
  steps: readonly Step[],
  at: number,
  recordedState: SavedState,
): readonly StepPhase[] => {
  const { skippedSteps, unchangedSteps, absentPeers } = changeState.read(recordedState);
  return steps.map((step, index): StepPhase => {
    if (index >= at || step.prepares) return { phase: 'waiting' };
    if (!skippedSteps?.includes(step.id))
      return { phase: 'done', already: unchangedSteps?.includes(step.id) === true };
    const isHostAbsent = absentPeers?.includes(step.on ?? UNKNOWN_HOST);
    return isHostAbsent ? { phase: 'skipped', isLeftOut: true } : { phase: 'skipped' };
  });
};

/** Returns the steps whose command may have been sent before the change was interrupted. */
const possiblySentSteps = (
  steps: readonly Step[],
  phases: readonly StepPhase[],
  recordedStep: LockStep,
  startsAgain: boolean,
): readonly Step[] => {
  const recordedIndex = steps.findIndex(({ id }) => id === recordedStep.id);
  // A host takes its preparation back by itself when the console is lost.
  const isCommand = ({ action, prepares }: Step) => action.kind === 'command' && !prepares;
  const sendsCommand = (step: Step, index: number) => isCommand(step) && phases[index]?.phase !== 'skipped';
  // `sent` tells which commands may have gone out: 'nothing', those of 'earlier' steps, or also that of 'this' step.
  const lastSentIndex = recordedStep.sent === 'this' ? recordedIndex : recordedIndex - 1;
  const sentSteps = steps.filter((step, index) => index <= lastSentIndex && sendsCommand(step, index));

  // The record may say that something was sent without showing what: its step is unknown, or an earlier resume went
  // back to the pre-check. Then assume that every command was sent.
  const hasSentUnknownCommands = recordedStep.sent !== 'nothing' && sentSteps.length === 0;
  if (startsAgain && hasSentUnknownCommands) return steps.filter(sendsCommand);
  // Or a step was skipped only after its command had been sent.
  const skippedSteps = hasSentUnknownCommands ? steps.slice(0, recordedIndex).filter(isCommand) : [];

  const laterStepsOfSameBatch = recordedBatch(steps, recordedIndex, recordedStep.notes ?? {});
  return [...sentSteps, ...skippedSteps, ...laterStepsOfSameBatch];
};

/**
 * Resumes a change at the step in its lock record, or at the pre-check if it must start again. If the step's command
 * may have run, the step is uncertain until its result is seen, and only a person repeats it.
 */
export const resumeRun = (
  { id, who, step: recordedStep }: Pick<LockRecord, 'id' | 'who' | 'step'>,
  procedure: Run['procedure'],
  now: Millis,
): RunUpdate => {
  if (recordedStep === null) return openRun(id, procedure, now);
  const { notes: recordedState = {} } = recordedStep;
  const steps = procedure.steps(recordedState);
  const recordedIndex = steps.findIndex((one) => one.id === recordedStep.id);
  // The record names the host to copy files from. A compromised peer could have forged that, so if a copy is still
  // to come, the pre-check must choose the host again.
  const startsAgain =
    recordedIndex < 0 || steps.slice(recordedIndex).some((one) => commandOf(one)?.file?.isCopy);
  // The pre-check of a change would take the new state for the old one, so a rollback starts again at its own.
  const first = Math.max(
    0,
    steps.findIndex((one) => one.id === ROLLBACK_CHECK_ID),
  );
  const at = startsAgain ? first : pastPreparations(steps, recordedIndex);
  const saved = startsAgain
    ? withoutFields(recordedState, changeState.write({ copySource: null }))
    : recordedState;

  const phases = resumedPhases(steps, at, recordedState);
  const sent = possiblySentSteps(steps, phases, recordedStep, startsAgain);
  const run = { ...newRun(id, procedure, saved), at, phases, sent: new Set(sent.map(({ id }) => id)) };

  const step = steps[at];
  const why = `${who} may have sent the command of this step. Its result is not known here.`;
  const mayHaveRun = !startsAgain && step !== undefined && sent.includes(step);
  const [resumed, effects] = mayHaveRun ? markStepUncertain(run, step, now, { why }) : enterStep(run, now);
  // The steps that have nothing to do are only known once all hosts are read.
  const hosts = procedure.hosts.map(({ address }) => address);
  return withEffects(resumed, ...effects, { kind: 'inspect', hosts, renews: true });
};
