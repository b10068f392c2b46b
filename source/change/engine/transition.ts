import type { Millis } from '../../base/time.ts';
import type { CheckContext } from '../checks/check.ts';
import { confirmationFor } from '../describe/question.ts';
import { type Step, whyOptional } from '../steps/step.ts';
import { evaluateStep, key, skip, startStep } from './evaluate-step.ts';
import type { EventOf, LockState, Run, RunEvent, RunNote } from './run.ts';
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

/** Stores a new check context, unless it is older than the last one, and evaluates the current step with it. */
const onContext = (before: Run, step: Step, given: CheckContext, now: Millis): Next => {
  if (before.context !== null && given.now < before.context.now) return next(before);
  const gap = before.context === null ? 0 : given.now - before.context.now;
  const context = { ...given, notes: before.notes, doneByHand: before.doneByHand };
  const run = { ...before, context };
  const phase = run.phases[run.at];
  switch (phase?.phase) {
    case 'checking':
    case 'blocked':
    case 'ready':
      return evaluateStep(run, step, context, phase, now);
    case 'verifying':
      return verify(run, step, context, phase, gap);
    case 'uncertain':
      return recheckUncertain(run, step, context, phase);
    default:
      return next(run);
  }
};

/** Starts a ready step if the confirmation matches what is shown, the lock is held, and the readings are fresh. */
const onConfirmed = (run: Run, step: Step, event: EventOf<'confirmed'>, now: Millis): Next => {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'ready' || phase.confirmationId !== event.confirmationId) return next(run);
  if (run.lock.kind !== 'held' || run.context === null || now - run.context.now > freshness) return next(run);
  if (step.confirm.kind === 'type' && event.typed !== step.confirm.word) return next(run);
  const old = renewReadings(step, { ...run.context, now }, phase.since, readingFreshness);
  if (old.length > 0) return [run, old];
  const confirmedGroup = event.group === true && step.confirm.kind === 'key' ? phase.shown : null;
  const confirmed = confirmationFor(run, step, phase, confirmedGroup !== null);
  return startStep({ ...run, confirmedGroup }, step, now, phase, confirmed);
};

/** Writes `entry` to the journal, and evaluates the current step again. */
const logAndRecheck = (run: Run, step: Step, entry: RunNote, now: Millis): Next => {
  const [after, effects] = run.context === null ? next(run) : onContext(run, step, run.context, now);
  return next(after, log(entry), ...effects);
};

/** Accepts a warning of the current step. */
const onAcknowledged = (run: Run, step: Step, check: string, now: Millis): Next => {
  const phase = run.phases[run.at];
  const checks = phase?.phase === 'blocked' || phase?.phase === 'ready' ? phase.checks : [];
  const warning = checks.find((one) => one.check === check && one.level === 'warn');
  if (warning === undefined || run.context === null) return next(run);
  const { because: reason, about } = warning;
  const acknowledged = new Map(run.acknowledged).set(key(step, check), reason);
  const accepted = about === undefined ? run.accepted : [...run.accepted, about];
  const decided = { ...run, acknowledged, accepted };
  return logAndRecheck(decided, step, { kind: 'acknowledged', step: step.id, check, reason }, now);
};

/** Overrides a failed check that isn't mandatory. The operator must give a reason and type the cluster's name. */
const onOverridden = (run: Run, step: Step, event: EventOf<'overridden'>, now: Millis): Next => {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'blocked' || run.context === null) return next(run);
  const { check } = event;
  const found = phase.checks.find((one) => one.check === check);
  const reason = event.reason.trim();
  if (found === undefined || found.mandatory || found.level === 'pass' || found.level === 'warn')
    return next(run);
  if (reason === '' || event.typed !== run.context.view.cluster) return next(run);
  const overridden = new Map(run.overridden).set(key(step, check), { because: found.because, reason });
  return logAndRecheck({ ...run, overridden }, step, { kind: 'override', step: step.id, check, reason }, now);
};

/** Skips an optional step, with the rest of its group where possible. The operator must give a reason. */
const onSkip = (run: Run, step: Step, given: string, now: Millis): Next => {
  const phase = run.phases[run.at]?.phase;
  const reason = given.trim();
  if (reason === '' || run.context === null || run.lock.kind !== 'held') return next(run);
  if (whyOptional(step, run.context) === null) return next(run);
  // A manual step may be skipped while it is waited for: nothing was sent.
  if (phase === 'running' || (phase === 'verifying' && step.action.kind !== 'human')) return next(run);
  const skipping = new Map(skippedTogether(run, step).map(({ id }) => [id, reason]));
  return skip({ ...run, confirmedGroup: null, skipping }, step, { ...run.context, now }, reason);
};

/** Enters a failed or uncertain step anew. Any other step that isn't running only has its hosts read again. */
const onRetry = (run: Run, step: Step, now: Millis): Next => {
  const phase = run.phases[run.at]?.phase;
  if (phase === 'running') return next(run);
  if (phase !== 'failed' && phase !== 'uncertain') return next(run, readHosts(step));
  return run.lock.kind === 'held' ? arrive({ ...run, confirmedGroup: null }, now) : next(run);
};

/** Applies a new state of the lock. A lost lock ends the run. */
const onLock = (run: Run, step: Step, lock: LockState, now: Millis): Next => {
  if (lock.kind === run.lock.kind || run.lock.kind === 'lost') return next(run);
  const locked = { ...run, lock, confirmedGroup: lock.kind === 'held' ? run.confirmedGroup : null };
  const entry: RunNote = { kind: 'lock', state: lock.kind, why: 'why' in lock ? lock.why : '' };
  // A running command is not killed. The run ends with its outcome.
  if (lock.kind !== 'lost' || run.phases[run.at]?.phase === 'running')
    return logAndRecheck(locked, step, entry, now);
  const [ended, effects] = end(locked, now, 'lost-lock');
  return next(ended, log(entry), ...effects);
};

/**
 * Applies an event to a run, and returns its next state and the effects to perform. A step starts only from `ready`, after
 * a confirmation, with fresh readings and the lock held. An event that doesn't fit changes nothing.
 */
export const transition = (run: Run, event: RunEvent, now: Millis): Next => {
  const step = stepAt(run);
  if (run.ended !== null || step === undefined) return next(run);
  switch (event.kind) {
    case 'context':
      return onContext(run, step, event.context, now);
    case 'confirmed':
      return onConfirmed(run, step, event, now);
    case 'outcome':
      return onOutcome(run, step, event, now);
    case 'acknowledged':
      return onAcknowledged(run, step, event.check, now);
    case 'overridden':
      return onOverridden(run, step, event, now);
    case 'skip':
      return onSkip(run, step, event.reason, now);
    case 'retry':
      return onRetry(run, step, now);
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
      return onLock(run, step, event.lock, now);
  }
};
