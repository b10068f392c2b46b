import type { Millis } from '../../base/time.ts';
import type { CheckContext } from '../checks/check.ts';
import { partsOfResult } from '../checks/result.ts';
import type { SavedState } from '../saved-state.ts';
import { isAlreadyDone, type Step } from '../steps/step.ts';
import { isLeftOut } from './absence.ts';
import { isAnnounced, isConfirmed, isGoingWell, waitingAnswer } from './consent.ts';
import { maxReadingAge } from './evidence.ts';
import { contextForPreview } from './open-run.ts';
import { runPreconditions, unresolvedChecks } from './preconditions.ts';
import { readyPhase } from './question.ts';
import type { Run } from './run.ts';
import { currentStep, withPhase, withSavedState } from './run-update.ts';

// While the pre-check runs, or a result that holds is watched, the next question is shown already. That changes nothing
// in the order of steps and checks: an early answer only waits for its step, and lapses at the first objection.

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
  const checks = runPreconditions(step, context);
  const open = unresolvedChecks(run, step, checks).flatMap(partsOfResult);
  // The last reading of a host may lack what this step will ask for.
  if (open.some(({ level, gaps }) => level === 'block' || (level === 'warn' && !gaps))) return undefined;
  const willWait = open.some(({ awaited }) => awaited);
  if (step.action.kind === 'check-only') return willWait ? undefined : after(run, step, context, false);
  const isDecided = isConfirmed(run, step) || isAnnounced(run, step, context);
  if (isDecided || run.skipping.has(step.id) || run.sent.has(step.id)) return undefined;
  const asking = withMoreState(run, context, step.observe?.(context, context.now));
  const ready = readyPhase(asking, step, asking.context, context.now, checks);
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

/** Shows the next question if it can be foreseen, and withdraws it once the run is not just waiting for it. */
export function withQuestionAhead(run: Run, now: Millis): Run {
  if (!isGoingWell(run) || waitingAnswer(run)) return run.ahead ? { ...run, ahead: undefined } : run;
  const found = run.ahead ?? forecast(run);
  const isCurrent = found?.context && found.at >= run.at && now - found.context.now <= maxReadingAge;
  const ahead = isCurrent ? found : undefined;
  return ahead === run.ahead ? run : { ...run, ahead, lastNumber: run.lastNumber + 1 };
}
