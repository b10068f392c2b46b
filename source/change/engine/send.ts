import type { Millis } from '../../base/time.ts';
import type { Confirmation } from '../../journal/entry.ts';
import type { HostCommand } from '../steps/action.ts';
import { commandOf, preparationOf, type Step } from '../steps/step.ts';
import { withRestOfJob } from './job.ts';
import type { BatchCommand, Detour, Run } from './run.ts';
import { withOutagesOfStep } from './run-outages.ts';
import { allSteps, currentStep, type RunUpdate, withEffects } from './run-update.ts';

export type Sending = {
  readonly confirmed?: Confirmation;
  /** The commands of later steps that go along. */
  readonly batch?: readonly BatchCommand[];
  /** Set if it is not the current step that is sent. */
  readonly purpose?: Detour['purpose'];
};

/** Sends the commands of a step; null if there are none. No other function asks for a command to be sent. */
export function sendStep(
  run: Run,
  step: Step,
  given: readonly HostCommand[],
  now: Millis,
  { confirmed, batch = [], purpose }: Sending,
): RunUpdate | null {
  const { context } = run;
  const [action, current] = [commandOf(step), currentStep(run) ?? step];
  // Attempts and confirmation ids share one counter. An outcome counts only if it carries the current attempt.
  const attempt = run.lastNumber + 1;
  const withOutages = withOutagesOfStep(run, step, now);
  const saved =
    context && action?.saveBefore ? { ...withOutages, ...action.saveBefore(context) } : withOutages;
  const detour = purpose && { step, hosts: given.map(({ on }) => on), purpose };
  const running = { phase: 'running', since: now, attempt, ...(detour && { detour }) } as const;
  const starting = new Set([current.id, ...batch.map((later) => later.step)]);
  const steps = allSteps(run);
  const phases = run.phases.map((phase, index) => (starting.has(steps[index]?.id ?? '') ? running : phase));
  const next = { ...run, saved, phases, lastNumber: attempt };
  const saving = given.map(({ on, command }) => ({
    on,
    command: (context && action?.saveOnHost?.({ on, command }, context)) ?? command,
  }));
  const { commands, jobCommands } = withRestOfJob(next, step, saving);
  const [first, ...alongside] = commands;
  if (first === undefined) return null;
  // A resume must not pass over the current step, nor forget a command that has followed the preparation.
  const hasBegun = preparationOf(steps, current)?.prepares?.steps.some((id) => run.sent.has(id));
  const recordedAs = purpose?.kind === 'early' || hasBegun ? current.id : step.id;
  return withEffects(next, {
    kind: 'run',
    step: step.id,
    attempt,
    ...first,
    ...(alongside.length > 0 && { alongside }),
    ...(batch.length > 0 && { batch }),
    ...(jobCommands && { jobCommands }),
    ...(purpose && { detour: { stage: step.stage, recordedAs } }),
    ...(action?.interrupt && { interruptLine: action.interrupt.line }),
    ...((purpose?.kind === 'leave' || purpose?.kind === 'fail') && { isEachAlone: true }),
    confirmed,
  });
}
