import type { Millis } from '../../base/time.ts';
import { succeeded } from '../../remote/command.ts';
import type { Failure, HeldHost, HostOutcome } from '../steps/action.ts';
import { commandOf, type Step } from '../steps/step.ts';
import { inspectAgain, readHostsEffect } from './evidence.ts';
import { didNotRun, mergeOutcomes } from './parallel-outcome.ts';
import { currentPreparation } from './preparation.ts';
import type { Detour, Leaving, Run, RunEvent, StepPhase } from './run.ts';
import { markStepFailed } from './run-steps.ts';
import { allSteps, endAfter, type RunUpdate, withEffects, withPhase } from './run-update.ts';
import { sendStep } from './send.ts';
import { applyOutcome } from './verify.ts';

// In a detour, the run stays at its step while another one runs: its preparation, the step that takes that back, or a
// later step that a person has brought forward. A preparation is taken back whenever its step is not to follow.

function takeBack(
  run: Run,
  hosts: Run['prepared'],
  purpose: Detour['purpose'],
  now: Millis,
): RunUpdate | null {
  const step = currentPreparation(run)?.prepares?.takeBack;
  if (step === undefined || run.lock.kind !== 'held') return null;
  const commands = hosts.map(({ on, takeBack: command }) => ({ on, command }));
  return sendStep({ ...run, pausing: false }, step, commands, now, { purpose });
}

const leave = (run: Run, event: Leaving['event'], now: Millis): RunUpdate | null =>
  takeBack(
    run,
    run.prepared,
    { kind: 'leave', leaving: { hosts: run.prepared.map(({ on }) => on), event } },
    now,
  );

/** Holds back an `update` that would leave hosts prepared for nothing, and takes that back first. */
export function withTakeBackFirst(before: Run, event: RunEvent, update: RunUpdate, now: Millis): RunUpdate {
  const [after, effects] = update;
  if (before.prepared.length === 0 || after === before) return update;
  if (event.kind === 'skip' || event.kind === 'roll-back') return leave(before, event, now) ?? update;
  if (after.ended?.how !== 'paused') return update;
  const kind = after.isGivenUp ? 'give-up' : 'pause';
  const started = leave({ ...after, ended: null, isGivenUp: undefined }, { kind }, now);
  if (started === null) return update;
  return withEffects(started[0], ...effects.filter((effect) => effect.kind !== 'close'), ...started[1]);
}

const unprepared = (run: Run, outcomes: readonly HostOutcome[]): Run => ({
  ...run,
  prepared: run.prepared.filter(({ on }) => !outcomes.some((one) => one.on === on)),
});

const continueIn = (run: Run, step: Step, phase: StepPhase): RunUpdate =>
  withEffects(withPhase(run, phase), inspectAgain(withPhase(run, phase), step));

function fail(run: Run, step: Step, failure: Failure, now: Millis): RunUpdate {
  const [failed, effects] = markStepFailed(run, step, now, failure);
  return withEffects(failed, ...effects, readHostsEffect(step));
}

/** Fails the step whose preparation has failed, once that is taken back where it had worked. */
function failUnprepared(
  run: Run,
  step: Step,
  outcomes: readonly HostOutcome[],
  takenBack: readonly HostOutcome[],
  now: Millis,
): RunUpdate {
  const preparation = currentPreparation(run);
  const failure = outcomes.every(didNotRun)
    ? commandOf(preparation?.prepares?.takeBack)?.failure?.(takenBack)
    : commandOf(preparation)?.failure?.([...outcomes, ...takenBack]);
  return failure ? fail(run, step, failure, now) : applyOutcome(run, step, mergeOutcomes(outcomes), now, now);
}

function afterPreparation(before: Run, step: Step, outcomes: readonly HostOutcome[], now: Millis): RunUpdate {
  const failed = outcomes.filter(({ outcome }) => !succeeded(outcome));
  if (failed.length === 0)
    return (
      (before.pausing && leave(before, { kind: 'pause' }, now)) ||
      continueIn(before, step, { phase: 'checking', since: now })
    );
  // A command that fails undoes its own work. But a host refuses a second one while the first, whose result was lost, still runs.
  const mayStillRun = (one: HostOutcome) =>
    one.outcome.kind === 'lost' ||
    (didNotRun(one) && before.prepared.some(({ on, isRepeated }) => on === one.on && isRepeated));
  const run = unprepared(
    before,
    failed.filter((one) => !mayStillRun(one)),
  );
  return (
    takeBack(run, unprepared(run, failed).prepared, { kind: 'fail', outcomes }, now) ??
    failUnprepared(run, step, outcomes, [], now)
  );
}

/** Handles the end of a detour from `step`. */
export function applyDetourOutcome(
  run: Run,
  step: Step,
  { step: other, purpose }: Detour,
  outcomes: readonly HostOutcome[],
  now: Millis,
): RunUpdate {
  const failure = commandOf(other)?.failure?.(outcomes);
  switch (purpose.kind) {
    case 'prepare':
      return afterPreparation(run, step, outcomes, now);
    case 'fail': {
      const ended = outcomes.filter((one) => one.outcome.kind === 'exited' && !didNotRun(one));
      return failUnprepared(unprepared(run, ended), step, purpose.outcomes, outcomes, now);
    }
    case 'leave':
      return failure
        ? fail(unprepared(run, outcomes), step, failure, now)
        : continueIn(unprepared(run, outcomes), step, {
            phase: 'checking',
            since: now,
            leaving: purpose.leaving,
          });
    case 'early': {
      if (failure) return fail(run, step, failure, now);
      const hasBegun = purpose.phase.phase !== 'blocked' && purpose.phase.phase !== 'ready';
      const update = continueIn(run, step, hasBegun ? purpose.phase : { phase: 'checking', since: now });
      return run.pausing && run.lock.kind !== 'lost' ? endAfter(update, now, 'paused') : update;
    }
  }
}

// A host without a link keeps the step of its start from ending, and so the run from coming to the step that puts it
// back into service. A person can therefore bring that step forward at any step that waits.

const WAITING_PHASES: readonly StepPhase['phase'][] = [
  'blocked',
  'ready',
  'verifying',
  'failed',
  'uncertain',
];

type Held = HeldHost & { readonly step: Step };

/** Returns the hosts that stay out of service because they can't serve yet. */
export function heldHosts(run: Run): readonly Held[] {
  const { context, saved, lock, phases, at } = run;
  if (!context || lock.kind !== 'held' || !WAITING_PHASES.includes(phases[at]?.phase ?? 'waiting')) return [];
  const all = allSteps(run)
    .slice(at)
    .flatMap(
      (step) =>
        commandOf(step)
          ?.held?.({ ...context, saved })
          .map((host) => ({ ...host, step })) ?? [],
    );
  return all.filter(({ on }, index) => all.findIndex((other) => other.on === on) === index);
}

/** Sends these hosts their later step now. The current one then goes on where it was. */
export function bringForward(run: Run, held: readonly Held[], now: Millis): RunUpdate | null {
  const [[first], phase] = [held, run.phases[run.at]];
  return first && phase ? sendStep(run, first.step, held, now, { purpose: { kind: 'early', phase } }) : null;
}
