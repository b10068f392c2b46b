import type { Message } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import type { Confirmation } from '../../journal/entry.ts';
import { type Outcome, succeeded } from '../../remote/command.ts';
import { receivingHosts, type Step } from '../steps/step.ts';
import { startPreparation } from './preparation.ts';
import type { PhaseOf, Run } from './run.ts';
import { journalEffect, type RunUpdate, verifyingSince, withEffects, withPhase } from './run-update.ts';
import { type Sending, sendStep } from './send.ts';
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
  const entry = journalEffect({ kind: 'said', step: step.id, words: render(statement), confirmed });
  return withEffects(withPhase({ ...run, doneByHand }, verifyingSince(now)), entry, readHostsEffect(step));
};

/**
 * Starts the current step: sends its preparation or else the command that was shown, or begins to verify manual work.
 * `confirmed` is missing if the confirmation of its group covers the step. The steps of `batch` start with it.
 */
export const executeStep = (
  run: Run,
  step: Step,
  now: Millis,
  { command, alongside = [], shown }: PhaseOf<'ready'>,
  { confirmed, batch }: Pick<Sending, 'confirmed' | 'batch'>,
): RunUpdate => {
  const { action } = step;
  if (action.kind === 'human') return startVerifyingManualStep(run, step, now, action.when, confirmed);
  const [on] = receivingHosts(step, run.context);
  const commands = command === null || on === undefined ? [] : [{ on, command }, ...alongside];
  return (
    startPreparation(run, step, now, shown, confirmed) ??
    sendStep(run, step, commands, now, { confirmed, batch }) ??
    withEffects(run)
  );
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
    verifyingSince(since, outcome, since),
  );
  return withEffects(verifying, isFresh ? { kind: 'evaluate' } : readHostsEffect(step));
}
