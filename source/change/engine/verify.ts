import { clean } from '../../base/text/clean.ts';
import { redactUnknownWords } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import { type Outcome, succeeded } from '../../remote/command.ts';
import { fenceRefusal } from '../../remote/lock/fence.ts';
import { EXIT_FENCED } from '../../remote/lock/files.ts';
import { allPass, type CheckContext, runChecks } from '../checks/check.ts';
import type { Step } from '../steps/step.ts';
import { skip } from './evaluate-step.ts';
import type { EventOf, PhaseOf, Run } from './run.ts';
import {
  areRead,
  becomeUncertain,
  end,
  failed,
  freshness,
  log,
  type Next,
  next,
  readEvery,
  readHosts,
  renewReadings,
  verified,
  withPhase,
} from './run-steps.ts';

/** Weave 2.9.0 prints its errors on stdout. Docker ends its own with a hint at `--help`. */
const errorOf = ({ stdout, stderr }: Extract<Outcome, { kind: 'exited' }>): string => {
  const line = `${stdout}\n${stderr}`
    .split('\n')
    .findLast((one) => one.trim() !== '' && !one.includes('docker run --help'));
  return redactUnknownWords(clean(line ?? '', 300).trim());
};

const fenceWords = (outcome: Outcome, on: string): string =>
  ({
    record: `The lock on ${on} is not ours any more, so the command did not run there.`,
    lease: `The lock on ${on} had ended when the command came, so it did not run there.`,
    busy: `A command that was sent before still runs on ${on}, so this one did not run there. Wait for it to end, then try again.`,
    'no-flock': `${on} has no flock (util-linux), by which the lock is kept, so the command did not run there.`,
    other: `The lock on ${on} could not be confirmed (no reason given), so the command did not run there.`,
  })[fenceRefusal(outcome) ?? 'other'];

/** Why the command certainly changed nothing. Null if it ran, or may have. */
const whyNothingChanged = (outcome: Outcome, { action, on }: Step): string | null => {
  if (outcome.kind === 'unsent') return `It was not sent: ${outcome.why.text}`;
  if (outcome.kind !== 'exited') return null;
  if (outcome.code === EXIT_FENCED) return fenceWords(outcome, on ?? '');
  return action.kind === 'command' && action.unchanged?.includes(outcome.code)
    ? errorOf(outcome) || `It refused with exit code ${outcome.code}.`
    : null;
};

/** Handles the outcome of the running attempt, and of no other. */
export const onOutcome = (run: Run, step: Step, event: EventOf<'outcome'>, now: Millis): Next => {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'running' || phase.attempt !== event.attempt) return next(run);
  const [after, effects] = afterCommand(run, step, event.outcome, phase.since, now);
  if (after.lock.kind !== 'lost') return [after, effects];
  const [ended, last] = end(after, now, 'lost-lock');
  return next(ended, ...effects.filter(({ kind }) => kind !== 'inspect'), ...last);
};

const afterCommand = (before: Run, step: Step, outcome: Outcome, began: Millis, now: Millis): Next => {
  const why = whyNothingChanged(outcome, step);
  if (why !== null) {
    const [run, effects] = failed(before, step, now, { why, changed: 'no' });
    if (fenceRefusal(outcome) !== 'record' || run.lock.kind === 'lost') return [run, effects];
    return next(
      { ...run, lock: { kind: 'lost', why } },
      ...effects,
      log({ kind: 'lock', state: 'lost', why }),
    );
  }
  const run = { ...before, sent: new Set(before.sent).add(step.id) };
  if (outcome.kind === 'lost') return becomeUncertain(run, step, now, { why: outcome.why.text });
  const skipsAt =
    step.action.kind === 'command' && run.lock.kind === 'held' ? step.action.skipsAt : undefined;
  if (outcome.kind === 'exited' && outcome.code === skipsAt && run.context !== null)
    return skip(run, step, { ...run.context, now }, errorOf(outcome) || 'it failed');
  const isClean = succeeded(outcome);
  const nothing =
    isClean && step.action.kind === 'command' ? step.action.didNothing?.(outcome.stdout) : undefined;
  if (nothing) return failed(run, step, now, { why: nothing, changed: 'maybe' });
  return next(
    withPhase(
      { ...run, confirmedGroup: isClean ? run.confirmedGroup : null },
      { phase: 'verifying', since: now, began, outcome, checks: [], heldSince: null },
    ),
    readHosts(step),
  );
};

/** How a step ran, as the start of a sentence. */
const howItRan = (outcome: Outcome | null, { action }: Step): string => {
  switch (outcome?.kind) {
    case 'exited': {
      const error = outcome.code === 0 ? '' : errorOf(outcome);
      return `It ended with exit code ${outcome.code}${error && ` (${error})`},`;
    }
    case 'killed':
      return `It was killed (${clean(outcome.signal, 40)}),`;
    default:
      return action.kind === 'human' ? 'You said that it is done,' : 'It may have run,';
  }
};

/** After an error nothing is in progress, so an open-ended step is not watched longer, in ms. */
const errorTimeout = 20_000;

const timeoutOf = ({ timeout }: Step, outcome: Outcome | null): Millis =>
  outcome === null || succeeded(outcome) || timeout !== Number.POSITIVE_INFINITY ? timeout : errorTimeout;

/** Waits for the result of a step. While the lock is suspended the run doesn't go on. */
export const verify = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: PhaseOf<'verifying'>,
  /** The time since the context before this one. */
  gap: Millis,
): Next => {
  const { now } = context;
  const wanted = renewReadings(step, context, phase.since, readEvery.verifying);
  const isLate = now - phase.since > timeoutOf(step, phase.outcome) + step.stableFor;
  // If only a person's word shows the result, there is nothing to wait for.
  const isRead =
    (step.action.kind === 'human' && step.postconditions.length === 0) || areRead(step, context, phase.since);
  if (!isRead && !isLate) return [run, wanted];
  const checks = runChecks(step.postconditions, context);
  // Nobody knows whether it was true in a time without a look.
  const before = gap > freshness ? null : phase.heldSince;
  const heldSince = isRead && allPass(checks) ? (before ?? now) : null;
  if (heldSince !== null) {
    return now - heldSince >= step.stableFor && run.lock.kind === 'held'
      ? verified(run, step, context, false, checks)
      : [withPhase(run, { ...phase, checks, heldSince }), wanted];
  }
  const hopeless = step.failFastReason?.(context, phase.since);
  if (hopeless) return failed(run, step, now, { why: hopeless, checks, changed: 'maybe' });
  if (!isLate) return [withPhase(run, { ...phase, checks, heldSince }), wanted];
  // What was read before the command ran proves nothing.
  const missing = isRead ? checks.filter(({ level }) => level !== 'pass') : [];
  const how = howItRan(phase.outcome, step);
  const what = missing.map(({ because }) => because).join(' ') || 'its hosts could not be read.';
  const isUnknown = missing.every(({ level }) => level === 'unknown');
  const why = `${how} and its result ${isUnknown ? 'could not be checked in time' : 'is still missing'}: ${what}`;
  return isUnknown
    ? becomeUncertain(run, step, now, { why, checks })
    : failed(run, step, now, { why, checks, changed: 'maybe' });
};

/** An uncertain step is done if its result is seen. It is never repeated from here. */
export const recheckUncertain = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: PhaseOf<'uncertain'>,
): Next => {
  const wanted = renewReadings(step, context, phase.since, readEvery.uncertain);
  if (!areRead(step, context, phase.since)) return [run, wanted];
  const checks = runChecks(step.postconditions, context);
  if (step.postconditions.length === 0 || !allPass(checks))
    return [withPhase(run, { ...phase, checks }), wanted];
  // The result must stay true here, too.
  const { now } = context;
  const phaseNow = { phase: 'verifying', since: now, outcome: null, checks, heldSince: now } as const;
  return next(withPhase(run, phaseNow), readHosts(step));
};
