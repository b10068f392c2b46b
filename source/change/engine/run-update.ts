import type { Message } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import { entryParts } from '../../journal/parts.ts';
import type { Step } from '../steps/step.ts';
import type { Detour, Run, RunEffect, RunJournalEntry, StepPhase } from './run.ts';

// A run is a change in progress: a list of steps, of which `run.at` is the current one. Its transitions are pure
// functions, which are built from these parts.

/** The result of a transition: the next state of the run, and the effects to perform. */
export type RunUpdate = readonly [Run, readonly RunEffect[]];

/** Pairs the state of a run with the effects to perform. */
export const withEffects = (run: Run, ...effects: readonly RunEffect[]): RunUpdate => [run, effects];

/** Returns the effect that writes an entry to the journal. */
export const journalEffect = (entry: RunJournalEntry): RunEffect => ({ kind: 'journal', entry });

/** Returns the effect that logs what a person has accepted or decided at a step. */
export const decisionEffect = ({ id }: Pick<Step, 'id'>, check: string, reason: Message): RunEffect =>
  journalEffect({
    kind: 'acknowledged',
    step: id,
    check,
    reason: render(reason),
    parts: entryParts({ reason }),
  });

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

/** Whether the step's own command runs in this phase, and not that of a detour. */
export const runsOwnCommand = (phase: StepPhase | undefined): boolean =>
  phase?.phase === 'running' && !phase.detour;

export function currentDetour({ phases, at }: Run): Detour | undefined {
  const phase = phases[at];
  return phase?.phase === 'running' ? phase.detour : undefined;
}

/** Returns the index of the first step from `at` on that has a turn of its own, which a preparation has not. */
export const pastPreparations = (steps: readonly Step[], at: number): number =>
  steps[at]?.prepares ? pastPreparations(steps, at + 1) : at;
