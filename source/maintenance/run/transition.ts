import type { Millis } from '../../cluster/connection-problem.ts';
import type { CheckRecord, World } from '../checks/check.ts';
import { whyOptional } from '../procedures/procedure.ts';
import { confirmationFor } from '../words/question.ts';
import { evaluateStep, key, skip, startStep } from './evaluate-step.ts';
import type { LockState, Run, RunEvent } from './run.ts';
import {
  arrive,
  canRollBack,
  end,
  freshness,
  log,
  type Next,
  next,
  readHosts,
  readingFreshness,
  renewReadings,
  skippedTogether,
  stepAt,
  withPhase,
} from './run-steps.ts';
import { onOutcome, recheckUncertain, verify } from './verify.ts';

const onWorld = (before: Run, given: World, now: Millis): Next => {
  if (before.world !== null && given.now < before.world.now) return next(before);
  const gap = before.world === null ? 0 : given.now - before.world.now;
  const world = { ...given, notes: before.notes, doneByHand: before.doneByHand };
  const run = { ...before, world };
  const step = stepAt(run);
  const phase = run.phases[run.at];
  if (step === undefined) return next(run);
  switch (phase?.phase) {
    case 'checking':
    case 'blocked':
    case 'ready':
      return evaluateStep(run, step, world, phase, now);
    case 'verifying':
      return verify(run, step, world, phase, gap);
    case 'uncertain':
      return recheckUncertain(run, step, world, phase);
    default:
      return next(run);
  }
};

const onConfirmed = (run: Run, event: Extract<RunEvent, { kind: 'confirmed' }>, now: Millis): Next => {
  const step = stepAt(run);
  const phase = run.phases[run.at];
  if (step === undefined || phase?.phase !== 'ready' || phase.confirmationId !== event.confirmationId)
    return next(run);
  if (run.lock.kind !== 'held' || run.world === null || now - run.world.now > freshness) return next(run);
  if (step.confirm.kind === 'type' && event.typed !== step.confirm.word) return next(run);
  const old = renewReadings(step, { ...run.world, now }, phase.since, readingFreshness);
  if (old.length > 0) return [run, old];
  const confirmedGroup = event.group === true && step.confirm.kind === 'key' ? phase.shown : null;
  return startStep(
    { ...run, confirmedGroup },
    step,
    now,
    phase,
    confirmationFor(run, step, phase, confirmedGroup !== null),
  );
};

/** Writes a person's decision to the journal, and checks the step again. */
const decide = (
  run: Run,
  kind: 'acknowledged' | 'override',
  check: string,
  reason: string,
  now: Millis,
): Next => {
  const [after, effects] = run.world === null ? next(run) : onWorld(run, run.world, now);
  return next(after, log({ kind, step: stepAt(run)?.id ?? '', check, reason }), ...effects);
};

const onAcknowledged = (run: Run, check: string, now: Millis): Next => {
  const step = stepAt(run);
  const phase = run.phases[run.at];
  const checks: readonly CheckRecord[] =
    phase?.phase === 'blocked' || phase?.phase === 'ready' ? phase.checks : [];
  const warning = checks.find((one) => one.check === check && one.level === 'warn');
  if (step === undefined || warning === undefined || run.world === null) return next(run);
  const { because: reason, about } = warning;
  const acknowledged = new Map(run.acknowledged).set(key(step, check), reason);
  const accepted = about === undefined ? run.accepted : [...run.accepted, about];
  return decide({ ...run, acknowledged, accepted }, 'acknowledged', check, reason, now);
};

const onOverridden = (run: Run, event: Extract<RunEvent, { kind: 'overridden' }>, now: Millis): Next => {
  const step = stepAt(run);
  const phase = run.phases[run.at];
  if (step === undefined || phase?.phase !== 'blocked' || run.world === null) return next(run);
  const { check } = event;
  const found = phase.checks.find((one) => one.check === check);
  const reason = event.reason.trim();
  if (found === undefined || found.mandatory || found.level === 'pass' || found.level === 'warn')
    return next(run);
  if (reason === '' || event.typed !== run.world.view.cluster) return next(run);
  const overridden = new Map(run.overridden).set(key(step, check), { because: found.because, reason });
  return decide({ ...run, overridden }, 'override', check, reason, now);
};

const onSkip = (run: Run, given: string, now: Millis): Next => {
  const step = stepAt(run);
  const phase = run.phases[run.at]?.phase;
  const reason = given.trim();
  if (step === undefined || reason === '' || run.world === null || run.lock.kind !== 'held') return next(run);
  if (whyOptional(step, run.world) === null) return next(run);
  // A manual step may be skipped while it is waited for: nothing was sent.
  if (phase === 'running' || (phase === 'verifying' && step.action.kind !== 'human')) return next(run);
  const skipping = new Map(skippedTogether(run, step).map(({ id }) => [id, reason]));
  return skip({ ...run, confirmedGroup: null, skipping }, step, { ...run.world, now }, reason);
};

const onRetry = (run: Run, now: Millis): Next => {
  const step = stepAt(run);
  const phase = run.phases[run.at]?.phase;
  if (step === undefined || phase === 'running') return next(run);
  if (phase !== 'failed' && phase !== 'uncertain') return next(run, readHosts(step));
  return run.lock.kind === 'held' ? arrive({ ...run, confirmedGroup: null }, now) : next(run);
};

const onLock = (run: Run, lock: LockState, now: Millis): Next => {
  if (lock.kind === run.lock.kind || run.lock.kind === 'lost') return next(run);
  const locked = { ...run, lock, confirmedGroup: lock.kind === 'held' ? run.confirmedGroup : null };
  // A running command is not killed. The run ends with its outcome.
  const endsNow = lock.kind === 'lost' && run.phases[run.at]?.phase !== 'running';
  const [after, effects] = endsNow
    ? end(locked, now, 'lost-lock')
    : locked.world === null
      ? next(locked)
      : onWorld(locked, locked.world, now);
  const why = 'why' in lock ? lock.why : '';
  return next(after, log({ kind: 'lock', state: lock.kind, why }), ...effects);
};

/**
 * The next state of a run, and what has to be done. A step starts only from `ready`, by its own confirmation, with fresh
 * readings and the lock held. An event that doesn't fit changes nothing.
 */
export const transition = (run: Run, event: RunEvent, now: Millis): Next => {
  if (run.ended !== null) return next(run);
  switch (event.kind) {
    case 'world':
      return onWorld(run, event.world, now);
    case 'confirmed':
      return onConfirmed(run, event, now);
    case 'outcome':
      return onOutcome(run, event, now);
    case 'acknowledged':
      return onAcknowledged(run, event.check, now);
    case 'overridden':
      return onOverridden(run, event, now);
    case 'skip':
      return onSkip(run, event.reason, now);
    case 'retry':
      return onRetry(run, now);
    case 'pause':
      return run.phases[run.at]?.phase === 'running'
        ? next({ ...run, confirmedGroup: null, pausing: true })
        : end(run, now, 'paused');
    case 'give-up':
      return canRollBack(run) ? end({ ...run, isGivenUp: true }, now, 'paused') : next(run);
    case 'progress': {
      const phase = run.phases[run.at];
      const isCurrent = phase?.phase === 'running' && phase.attempt === event.attempt;
      return next(isCurrent ? withPhase(run, { ...phase, progress: event.progress }) : run);
    }
    case 'lock':
      return onLock(run, event.lock, now);
  }
};
