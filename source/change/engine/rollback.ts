import type { Millis } from '../../base/time.ts';
import { changeState, isRollingBack } from '../saved-state.ts';
import {
  commandOf,
  provedHost,
  ROLLBACK_CHECK_ID,
  type Step,
  startsWeave,
  stepHosts,
} from '../steps/step.ts';
import { withoutConsent } from './consent.ts';
import type { Run, RunJournalEntry, StepPhase } from './run.ts';
import { enterStep } from './run-steps.ts';
import { allSteps, journalEffect, type RunUpdate, withEffects } from './run-update.ts';
import { hasChangedNothing } from './stop-rules.ts';

// Switches a run to its procedure's `rollback`: a second list of steps, which undoes the unfinished work.

/**
 * Whether the operator may switch to the procedure's `rollback`: something was changed, the lock is held, and no
 * command runs.
 */
export const canRollBack = (run: Run): boolean =>
  run.procedure.rollback?.isPossible(run.saved) === true &&
  !isRollingBack(run) &&
  !hasChangedNothing(run) &&
  run.lock.kind === 'held' &&
  run.phases[run.at]?.phase !== 'running';

/** Returns the log entries for the step that a rollback interrupts. A failed step needs none: it is logged already. */
const givenUpEntries = ({ sent, phases, at }: Run, { id }: Step): readonly RunJournalEntry[] => {
  if (!sent.has(id)) return [{ kind: 'skipped', step: id, check: '', reason: 'the change is rolled back' }];
  return phases[at]?.phase === 'verifying'
    ? [{ kind: 'uncertain', step: id, why: 'The change was rolled back before the result was seen.' }]
    : [];
};

/**
 * Gives up the current step, and enters the first step of the procedure's `rollback`.
 * The lock is kept throughout, so that nobody else meets the broken cluster.
 */
export const startRollback = (run: Run, step: Step, now: Millis): RunUpdate => {
  const restarted = allSteps(run)
    .filter((earlier) => commandOf(earlier)?.weave && run.sent.has(earlier.id))
    .flatMap(stepHosts);
  const unproved = allSteps(run)
    .slice(run.at)
    .flatMap((later) => restarted.find((id) => id === provedHost(later)) ?? []);
  const saved = {
    ...run.saved,
    ...changeState.write({
      rollingBack: true,
      restartedPeers: [...new Set(restarted)],
      unprovedPeers: unproved,
    }),
  };
  // With `rollingBack` saved, the procedure returns the rollback's steps. They begin with the change's own pre-check,
  // which doesn't run again, so the run continues at the rollback's own.
  const steps = run.procedure.steps(saved);
  const at = steps.findIndex(({ id }) => id === ROLLBACK_CHECK_ID);
  const phases = steps.map(
    (_, index): StepPhase => (index < at ? { phase: 'done', already: false } : { phase: 'waiting' }),
  );
  const [next, effects] = enterStep(
    // A step that both lists have, such as the trial of a pull, is no retry on the way back.
    {
      ...withoutConsent(run),
      saved,
      at,
      phases,
      sent: new Set(),
      skipping: new Map(),
      pausing: false,
      ahead: undefined,
    },
    now,
  );
  return withEffects(next, ...givenUpEntries(run, step).map(journalEffect), ...effects);
};

/**
 * Switches to the rollback if `step` is the run's first start of weave, has failed, and the change itself may be the
 * cause. The network is down then, so the operator is asked at once to confirm the rollback. Otherwise it returns the
 * update unchanged.
 */
export const offerRollback = ([run, effects]: RunUpdate, step: Step): RunUpdate => {
  const { context, procedure } = run;
  const phase = run.phases[run.at];
  const hasStartedBefore = allSteps(run).some(
    (earlier, at) => at < run.at && run.sent.has(earlier.id) && startsWeave(earlier),
  );
  const isFirstStart = startsWeave(step) && !hasStartedBefore;
  if (phase?.phase !== 'failed' || !isFirstStart || !canRollBack(run)) return [run, effects];
  if (!context || !procedure.rollback?.isCalledFor(context, stepHosts(step))) return [run, effects];
  const [next, rollbackEffects] = startRollback({ ...run, rollbackCause: phase.why }, step, context.now);
  return [next, [...effects, ...rollbackEffects]];
};
