import type { Message } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import type { Confirmation } from '../../journal/entry.ts';
import { type Outcome, succeeded } from '../../remote/command.ts';
import { commandOf, receivingHosts, type Step } from '../steps/step.ts';
import { startDrain } from './drain.ts';
import { withRestOfJob } from './job.ts';
import type { BatchCommand, PhaseOf, Run } from './run.ts';
import { withOutagesOfStep } from './run-outages.ts';
import { allSteps, journalEffect, type RunUpdate, withEffects, withPhase } from './run-update.ts';
import { maxContextAge, readHostsEffect } from './step-readings.ts';

/** Logs the operator's `statement` that a manual step is done, and begins to verify it. */
const startVerifyingManualStep = (
  run: Run,
  step: Step,
  now: Millis,
  statement: Message,
  confirmed: Confirmation | undefined,
): RunUpdate => {
  const doneByHand = new Map(run.doneByHand).set(step.id, now);
  const phase = { phase: 'verifying', since: now, outcome: null, checks: [], heldSince: null } as const;
  const entry = journalEffect({ kind: 'said', step: step.id, words: render(statement), confirmed });
  return withEffects(withPhase({ ...run, doneByHand }, phase), entry, readHostsEffect(step));
};

/**
 * Starts the current step: sends its drain or else the command that was shown, or begins to verify manual work. `confirmed` is missing if
 * the confirmation of its group covers the step. The steps of `batch` start with it.
 */
export const executeStep = (
  run: Run,
  step: Step,
  now: Millis,
  { command, alongside, shown }: PhaseOf<'ready'>,
  { confirmed, batch = [] }: { readonly confirmed?: Confirmation; readonly batch?: readonly BatchCommand[] },
): RunUpdate => {
  const { action } = step;
  if (action.kind === 'human') return startVerifyingManualStep(run, step, now, action.when, confirmed);
  const draining = startDrain(run, step, now, shown, confirmed);
  if (draining !== null) return draining;
  const [on] = receivingHosts(step, run.context);
  if (command === null || on === undefined) return withEffects(run);
  // Attempts and confirmation ids share one counter. An outcome counts only if it carries the current attempt.
  const attempt = run.lastNumber + 1;
  const saveBefore = commandOf(step)?.saveBefore;
  const withOutages = withOutagesOfStep(run, step, now);
  const saved = run.context && saveBefore ? { ...withOutages, ...saveBefore(run.context) } : withOutages;
  const starting = new Set([step.id, ...batch.map((later) => later.step)]);
  const running = { phase: 'running', since: now, attempt } as const;
  const steps = allSteps(run);
  const phases = run.phases.map((phase, index) => (starting.has(steps[index]?.id ?? '') ? running : phase));
  // `alongside` has this step's commands for further hosts, and `batch` those of later steps.
  const saving = [{ on, command }, ...(alongside ?? [])].map((sent) => ({
    ...sent,
    command: (run.context && commandOf(step)?.saveOnHost?.(sent, run.context)) ?? sent.command,
  }));
  const next = { ...run, saved, phases, lastNumber: attempt };
  const { commands, jobCommands } = withRestOfJob(next, saving);
  const [first = { on, command }, ...others] = commands;
  return withEffects(next, {
    kind: 'run',
    step: step.id,
    attempt,
    ...first,
    ...(alongside && { alongside: others }),
    ...(batch.length > 0 && { batch }),
    ...(jobCommands && { jobCommands }),
    confirmed,
  });
};

/** Begins to verify a step whose command a job has run. Readings that are still fresh serve for that. */
export function startVerifyingJobStep(
  run: Run,
  step: Step,
  outcome: Outcome,
  readSince: Millis,
  now: Millis,
): RunUpdate {
  const isFresh = now - readSince <= maxContextAge;
  const since = isFresh ? readSince : now;
  const confirmedGroup = succeeded(outcome) ? run.confirmedGroup : null;
  const verifying = withPhase(
    { ...run, confirmedGroup, sent: new Set(run.sent).add(step.id) },
    { phase: 'verifying', since, began: since, outcome, checks: [], heldSince: null },
  );
  return withEffects(verifying, isFresh ? { kind: 'evaluate' } : readHostsEffect(step));
}
