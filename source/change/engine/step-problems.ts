import type { Message } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import { entryParts } from '../../journal/parts.ts';
import type { CheckRecord } from '../checks/result.ts';
import type { Step } from '../steps/step.ts';
import type { PhaseOf, Run, StepPhase } from './run.ts';
import { journalEffect, type RunUpdate, withEffects, withPhase } from './run-update.ts';
import { readHostsEffect } from './step-readings.ts';

// A step has "failed" if its result is known to be missing, and is "uncertain" if its command may have run unseen.

/** Why a step failed or is uncertain, with its last check results. */
type StepProblem = { readonly why: Message; readonly checks?: readonly CheckRecord[] };

/**
 * Puts the current step into a failed or uncertain phase. A confirmation that the operator gave for a whole group of
 * steps no longer counts, and a requested pause is dropped.
 */
const withProblemPhase = (run: Run, phase: StepPhase): Run =>
  withPhase({ ...run, confirmedGroup: null, pausing: false }, phase);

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
