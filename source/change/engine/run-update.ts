import type { Message } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import { entryParts } from '../../journal/parts.ts';
import type { Outcome } from '../../remote/command.ts';
import { type Step, shareQuestion } from '../steps/step.ts';
import type { Detour, PhaseOf, Run, RunEffect, RunJournalEntry, StepPhase } from './run.ts';

/** The result of a transition: the next state of the run, and the effects to perform. */
export type RunUpdate = readonly [Run, readonly RunEffect[]];

/** Pairs the state of a run with the effects to perform. */
export const withEffects = (run: Run, ...effects: readonly RunEffect[]): RunUpdate => [run, effects];

/** Returns the effect that writes an entry to the journal. */
export const journalEffect = (entry: RunJournalEntry): RunEffect => ({ kind: 'journal', entry });

/** Returns the effect that logs what a person has accepted or decided at a step. */
export function decisionEffect(
  { id: step }: Pick<Step, 'id'>,
  check: string,
  reason: Message,
  kind?: 'override',
): RunEffect {
  const parts = entryParts({ reason });
  return journalEffect({ kind: kind ?? 'acknowledged', step, check, reason: render(reason), parts });
}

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

/** Returns the run whose current step a person is asked about. */
export const askedRun = (run: Run): Run => run.ahead ?? run;

/** Returns the phase in which a step begins to wait for its postconditions. `began`: when its command was sent. */
export const verifyingSince = (
  since: Millis,
  outcome: Outcome | null = null,
  began?: Millis,
): PhaseOf<'verifying'> => ({ phase: 'verifying', since, began, outcome, checks: [], heldSince: null });

/** Returns the run with more saved state. Its steps depend on that, and new ones begin as `waiting`. */
export const withSavedState = (run: Run, saved: Run['saved']): Run => ({
  ...run,
  saved,
  phases: run.procedure.steps(saved).map((_, at) => run.phases[at] ?? { phase: 'waiting' }),
});

/** Returns the steps that can be confirmed together with this one: the later ones of its question that were never sent. */
export const restOfGroup = (run: Run, step: Step): readonly Step[] =>
  allSteps(run)
    .slice(run.at + 1)
    .filter((later) => shareQuestion(step, later) && !run.sent.has(later.id));
