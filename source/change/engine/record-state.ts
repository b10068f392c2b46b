import { changeState, type SavedState } from '../saved-state.ts';
import type { Step } from '../steps/step.ts';
import { captureBatch } from './batch.ts';
import type { Run, RunEffect, StepPhase } from './run.ts';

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
