import type { Millis } from '../../base/time.ts';
import type { Step } from '../steps/step.ts';
import type { Run, RunEffect, RunJournalEntry, StepPhase } from './run.ts';

// A run is a change in progress: a list of steps, of which `run.at` is the current one. Its transitions are pure
// functions, which are built from these parts.

/** The result of a transition: the next state of the run, and the effects to perform. */
export type RunUpdate = readonly [Run, readonly RunEffect[]];

/** Pairs the state of a run with the effects to perform. */
export const withEffects = (run: Run, ...effects: readonly RunEffect[]): RunUpdate => [run, effects];

/** Returns the effect that writes an entry to the journal. */
export const journalEffect = (entry: RunJournalEntry): RunEffect => ({ kind: 'journal', entry });

/** Returns the run with its current step in this phase. */
export const withPhase = (run: Run, phase: StepPhase): Run => ({
  ...run,
  phases: run.phases.map((before, index) => (index === run.at ? phase : before)),
});

/** Returns all steps of the run, as its procedure builds them from the saved state. */
export const allSteps = ({ procedure, saved }: Run): readonly Step[] => procedure.steps(saved);

/** Returns the current step of the run, or undefined after the last one. */
export const currentStep = (run: Run): Step | undefined => allSteps(run)[run.at];

/** Ends the run as finished, paused or without its lock, with the effect that closes it. */
export const endRun = (run: Run, now: Millis, how: NonNullable<Run['ended']>['how']): RunUpdate =>
  withEffects({ ...run, ended: { at: now, how } }, { kind: 'close', how });

/** Ends the run after the effects of an update. Its hosts are not read any more. */
export const endAfter = ([run, effects]: RunUpdate, now: Millis, how: 'paused' | 'lost-lock'): RunUpdate => {
  const [ended, closeEffects] = endRun(run, now, how);
  return withEffects(
    ended,
    ...effects.filter(({ kind }) => kind !== 'inspect' && kind !== 'evaluate'),
    ...closeEffects,
  );
};

/** Whether the step's own command runs in this phase, and not a hook before it. */
export const runsOwnCommand = (phase: StepPhase | undefined): boolean =>
  phase?.phase === 'running' && !phase.hook;
