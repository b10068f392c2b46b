import { changeState, type SavedState } from '../saved-state.ts';
import { commandOf, type Step } from '../steps/step.ts';
import { isConfirmed } from './consent.ts';
import type { Run } from './run.ts';

// An edit that restarts nothing goes to one peer first. Once it is verified there, the other peers get it at once,
// as a batch. Each peer keeps its own step, with its own checks, log entries, result and undo. What only follows such an
// edit (`askedWith`) goes to all peers at once.

/** Returns the name that the steps of one batch share, such as `list`. Undefined if the step is in no batch. */
const batchNameOf = (step: Step | undefined): string | undefined => commandOf(step)?.batch;

/** Whether this edit was carried out and verified on some peer. */
const hasWorkedOnOnePeer = ({ procedure, saved, phases }: Run, batch: string): boolean =>
  procedure.steps(saved).some((step, index) => {
    const phase = phases[index];
    return batchNameOf(step) === batch && phase?.phase === 'done' && !phase.already;
  });

/**
 * Returns the later steps that may be sent along with the current `step`, if their checks pass: those that make
 * the same edit right after it, and that a person has confirmed.
 */
export const batchCandidates = (run: Run, step: Step): readonly Step[] => {
  const { procedure, saved, sent } = run;
  const batch = batchNameOf(step);
  if (batch === undefined || !isConfirmed(run, step)) return [];
  if (!step.group?.askedWith && !hasWorkedOnOnePeer(run, batch)) return [];
  const candidates: Step[] = [];
  for (const [index, later] of procedure.steps(saved).entries()) {
    if (index <= run.at) continue;
    if (batchNameOf(later) !== batch || sent.has(later.id) || run.phases[index]?.phase !== 'waiting') break;
    if (isConfirmed(run, later)) candidates.push(later);
  }
  return candidates;
};

/** Returns the saved state that tells whoever resumes how far beyond the current step commands may have been sent. */
export const captureBatch = ({ procedure, saved, phases, sent, at }: Run): SavedState => {
  const isSentAhead = (step: Step, index: number): boolean =>
    index > at &&
    batchNameOf(step) !== undefined &&
    (sent.has(step.id) || phases[index]?.phase === 'running');
  return changeState.write({ lastStepOfBatch: procedure.steps(saved).findLast(isSentAhead)?.id });
};

/**
 * Returns the steps after the one at `at` whose commands may have been sent, according to the saved state of a
 * lock record.
 */
export const recordedBatch = (steps: readonly Step[], at: number, recorded: SavedState): readonly Step[] => {
  const { lastStepOfBatch } = changeState.read(recorded);
  const last = steps.findIndex(({ id }) => id === lastStepOfBatch);
  return steps.slice(at + 1, last + 1).filter((step) => batchNameOf(step) !== undefined);
};
