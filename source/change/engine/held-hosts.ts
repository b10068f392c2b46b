import type { Millis } from '../../base/time.ts';
import { succeeded } from '../../remote/command.ts';
import { describeUnpaid } from '../hooks/failure.ts';
import type { HeldHost } from '../steps/action.ts';
import { commandOf, type Step } from '../steps/step.ts';
import { sendHook } from './drain.ts';
import type { EventOf, Run, StepPhase } from './run.ts';
import { allSteps, endAfter, type RunUpdate, withEffects, withPhase } from './run-update.ts';
import { markStepFailed } from './step-problems.ts';
import { readHostsEffect } from './step-readings.ts';

// A host without a link keeps the step of its start from ending, and so the run from coming to its after-start. A person
// can therefore put it back at any step that waits.

const WAITING_PHASES: readonly StepPhase['phase'][] = [
  'blocked',
  'ready',
  'verifying',
  'failed',
  'uncertain',
];

/** Returns the hosts that stay out of service because they can't serve yet. */
export function heldHosts(run: Run): readonly HeldHost[] {
  const { context, saved, lock, phases, at } = run;
  if (!context || lock.kind !== 'held' || !WAITING_PHASES.includes(phases[at]?.phase ?? 'waiting')) return [];
  const all = allSteps(run)
    .slice(at)
    .flatMap((step) => commandOf(step)?.held?.({ ...context, saved }) ?? []);
  return all.filter(({ on }, index) => all.findIndex((other) => other.on === on) === index);
}

/** Runs after-start on these hosts. The step then goes on where it was. */
export const putBackAnyway = (
  run: Run,
  step: Step,
  held: readonly HeldHost[],
  now: Millis,
): RunUpdate | null =>
  sendHook(run, step, now, held, {
    hook: { name: 'after-start', putBack: [] },
    returnTo: run.phases[run.at],
  });

/** Handles the end of `putBackAnyway`; null if the event is about another hook. */
export function onPutBackOutcome(
  run: Run,
  step: Step,
  { attempt, outcomes }: EventOf<'hook-outcome'>,
  now: Millis,
): RunUpdate | null {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'running' || phase.attempt !== attempt || !phase.returnTo) return null;
  const failed = outcomes.find(({ outcome }) => !succeeded(outcome));
  const { returnTo } = phase;
  const hasBegun = returnTo.phase !== 'blocked' && returnTo.phase !== 'ready';
  const [next, effects] = failed
    ? markStepFailed(run, step, now, { why: describeUnpaid(failed), changed: 'maybe' })
    : withEffects(withPhase(run, hasBegun ? returnTo : { phase: 'checking', since: now }));
  const update = withEffects(next, ...effects, readHostsEffect(step));
  if (next.lock.kind === 'lost') return endAfter(update, now, 'lost-lock');
  return next.pausing ? endAfter(update, now, 'paused') : update;
}
