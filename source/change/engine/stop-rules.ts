import { isRollingBack } from '../saved-state.ts';
import type { Run, StepPhase } from './run.ts';
import { allSteps, currentStep } from './run-update.ts';

// Decides whether a run (a change in progress) may stop before its last step, and what that leaves behind.

const notStarted: readonly StepPhase['phase'][] = ['waiting', 'checking', 'blocked', 'ready', 'skipped'];

/** Whether the run has sent no command and done no manual step, in this session or before. */
export const hasChangedNothing = (run: Run): boolean =>
  !isRollingBack(run) &&
  run.sent.size === 0 &&
  run.prepared.length === 0 &&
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
  if (run.prepared.length > 0) return false;
  if (step?.abandon?.safe === 'always') return true;
  if (step?.abandon?.safe !== 'before') return false;
  return !run.sent.has(step.id) && run.phases[run.at]?.phase !== 'running';
};

/** Whether the operator may end the run for good: the lock is held, and no command is running. */
export const canGiveUp = (run: Run): boolean =>
  run.lock.kind === 'held' && run.ended === null && run.phases[run.at]?.phase !== 'running';

/** Whether the run can be given up so that another change rolls back the upgrade of the current step's host. */
export const canRollBackUpgrade = (run: Run): boolean => {
  const step = currentStep(run);
  if (!step?.abandon?.rollsBack || !canGiveUp(run)) return false;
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
