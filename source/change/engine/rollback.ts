import type { Millis } from '../../base/time.ts';
import { changeState } from '../saved-state.ts';
import { commandOf, type Step, stepHosts } from '../steps/step.ts';
import type { Run, RunJournalEntry, StepPhase } from './run.ts';
import { enterStep } from './run-steps.ts';
import { allSteps, journalEffect, type RunUpdate, withEffects } from './run-update.ts';
import { hasChangedNothing } from './stop-rules.ts';

const startsWeave = (step: Step): boolean => ['starts', 'restarts'].includes(commandOf(step)?.weave ?? '');

/** Whether the run has switched to the steps of its procedure's `rollback`. */
export const isRollingBack = ({ saved }: Pick<Run, 'saved'>): boolean =>
  changeState.read(saved).rollingBack === true;

/**
 * Whether the operator may switch to the procedure's `rollback`: something was changed, the lock is held, and no
 * command runs.
 */
export const canRestore = (run: Run): boolean =>
  run.procedure.rollback?.isPossible(run.saved) === true &&
  !isRollingBack(run) &&
  !hasChangedNothing(run) &&
  run.lock.kind === 'held' &&
  run.phases[run.at]?.phase !== 'running';

/** Returns what the log must say of the step at which a rollback begins. A failure is on record already. */
const givenUpEntries = ({ sent, phases, at }: Run, { id: step }: Step): readonly RunJournalEntry[] => {
  if (!sent.has(step)) return [{ kind: 'skipped', step, check: '', reason: 'the change is rolled back' }];
  return phases[at]?.phase === 'verifying'
    ? [{ kind: 'uncertain', step, why: 'The change was rolled back before the result was seen.' }]
    : [];
};

/**
 * Gives up the current step, and enters the first step of the procedure's `rollback`, which a person then
 * confirms. The lock is kept throughout, so that nobody else meets the broken cluster.
 */
export const startRollback = (run: Run, step: Step, now: Millis): RunUpdate => {
  const restarted = allSteps(run)
    .filter((earlier) => commandOf(earlier)?.weave && run.sent.has(earlier.id))
    .flatMap(stepHosts);
  const saved = {
    ...run.saved,
    ...changeState.write({ rollingBack: true, restartedPeers: [...new Set(restarted)] }),
  };
  const steps = run.procedure.steps(saved);
  const at = steps.findIndex(({ action }) => action.kind === 'command');
  const phases = steps.map(
    (_, index): StepPhase => (index < at ? { phase: 'done', already: false } : { phase: 'waiting' }),
  );
  const [next, effects] = enterStep({ ...run, saved, at, phases, confirmedGroup: null, pausing: false }, now);
  return withEffects(next, ...givenUpEntries(run, step).map(journalEffect), ...effects);
};

/**
 * Goes on to the question of the rollback if `step` has just failed and the procedure sees its new settings as the
 * cause. The network is down meanwhile, so nobody should have to look for the way back. Any other update stays as
 * it is.
 */
export const offerRollback = ([run, effects]: RunUpdate, step: Step): RunUpdate => {
  const { context, procedure } = run;
  const phase = run.phases[run.at];
  const hasStartedBefore = allSteps(run).some(
    (earlier, at) => at < run.at && run.sent.has(earlier.id) && startsWeave(earlier),
  );
  if (phase?.phase !== 'failed' || !startsWeave(step) || hasStartedBefore || !canRestore(run))
    return [run, effects];
  if (!context || !procedure.rollback?.isCalledFor(context, stepHosts(step))) return [run, effects];
  const [next, more] = startRollback({ ...run, rollbackCause: phase.why }, step, context.now);
  return [next, [...effects, ...more]];
};
