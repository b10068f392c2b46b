import type { Millis } from '../../base/time.ts';
import type { CheckContext } from '../checks/check.ts';
import { allPass, partsOfResult } from '../checks/result.ts';
import type { SavedState } from '../saved-state.ts';
import { isAlreadyDone, type Step } from '../steps/step.ts';
import { isLeftOut } from './absence.ts';
import { readyPhase } from './confirmed-steps.ts';
import { contextForPreview } from './open-run.ts';
import { runPreconditions, unresolvedChecks } from './preconditions.ts';
import type { Run } from './run.ts';
import { currentStep, withPhase, withSavedState } from './run-update.ts';
import { maxReadingAge } from './step-readings.ts';

// While the pre-check runs, or a result that holds is watched, the next question is shown already. That changes nothing
// in the order of steps and checks: an early answer only waits for its step, and lapses at the first objection.

/** Whether the run is only reading or watching, and has found nothing wrong. */
function isGoingWell({ phases, at, lock, pausing, ended }: Run): boolean {
  const phase = phases[at];
  if (lock.kind !== 'held' || pausing || ended) return false;
  return phase?.phase === 'checking' ? !phase.leaving : phase?.phase === 'verifying' && allPass(phase.checks);
}

function withMoreState(run: Run, context: CheckContext, more: SavedState | undefined) {
  const saved = { ...run.saved, ...more };
  return { ...withSavedState(run, saved), context: { ...context, saved } };
}

/** Returns the run as it would be at the first question after its current step. */
function after(run: Run, step: Step, context: CheckContext, already: boolean): Run | undefined {
  const done = withPhase(run, { phase: 'done', already });
  return atNextQuestion({ ...withMoreState(done, context, step.saveState?.(context)), at: run.at + 1 });
}

/** Returns the run at its next question, by what is known now. Undefined if a command, a wait or an objection comes first. */
function atNextQuestion(run: Run): Run | undefined {
  const [step, { context }] = [currentStep(run), run];
  if (!step || !context) return undefined;
  const isPassedOver = step.prepares || step.autoSkipReason?.(run.saved) || isLeftOut(step, context);
  if (isPassedOver || isAlreadyDone(step, context)) return after(run, step, context, true);
  const open = unresolvedChecks(run, step, runPreconditions(step, context));
  if (open.some(({ level }) => level !== 'unknown')) return undefined;
  const willWait = open.flatMap(partsOfResult).some(({ awaited }) => awaited);
  if (step.action.kind === 'check-only') return willWait ? undefined : after(run, step, context, false);
  const isDecided = run.confirmedGroup?.has(step.id) || step.confirmedEarlier?.(context);
  if (isDecided || run.skipping.has(step.id) || run.sent.has(step.id)) return undefined;
  const asking = withMoreState(run, context, step.observe?.(context, context.now));
  const ready = readyPhase(asking, step, asking.context, context.now, []);
  return ready.command === null ? undefined : withPhase(asking, ready);
}

function forecast(run: Run): Run | undefined {
  const [step, phase, known] = [currentStep(run), run.phases[run.at], contextForPreview(run)];
  if (!step || !known) return undefined;
  const context = { ...known, saved: run.saved };
  if (phase?.phase === 'verifying' && phase.heldSince !== null && step.action.kind === 'command')
    return after(run, step, context, false);
  return run.sent.size === 0 && step.action.kind === 'check-only'
    ? atNextQuestion({ ...run, context })
    : undefined;
}

/** Shows the next question if it can be foreseen, and withdraws it and any answer once the run is not just waiting for them. */
export function withQuestionAhead(run: Run, now: Millis): Run {
  if (!isGoingWell(run))
    return run.ahead || run.answer ? { ...run, ahead: undefined, answer: undefined } : run;
  if (run.answer) return run;
  const found = run.ahead ?? forecast(run);
  const isCurrent = found?.context && found.at >= run.at && now - found.context.now <= maxReadingAge;
  const ahead = isCurrent ? found : undefined;
  return ahead === run.ahead ? run : { ...run, ahead, lastNumber: run.lastNumber + 1 };
}
