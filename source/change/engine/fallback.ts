import type { Millis } from '../../base/time.ts';
import { commandOf, type Step } from '../steps/step.ts';
import type { Run, StepPhase } from './run.ts';
import { enterStep } from './run-steps.ts';
import { allSteps, type RunUpdate } from './run-update.ts';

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
  return enterStep({ ...run, at, phases, confirmedGroup: null }, now);
}
