import { hostsWithVerb } from '../../base/text/formatting.ts';
import { joinMessages, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { type HostAddress, overrideWord } from '../../host/inventory.ts';
import { PUT_BACK } from '../../journal/entry.ts';
import type { CheckContext } from '../checks/check.ts';
import { areRead } from '../checks/evidence.ts';
import { withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { type AwaitedResult, acceptedText, needsNoAnswer } from '../checks/result.ts';
import { waiveAwaited } from '../decisions.ts';
import { optionalReason, type Step, stepHosts } from '../steps/step.ts';
import { hostsInTheWay, isLeftOut, isProvedByOthers, reliesOnLeftOutHost, withoutHosts } from './absence.ts';
import { withQuestionAhead } from './ask-ahead.ts';
import { withAnswer, withLapsedConsent, withoutConsent } from './consent.ts';
import { applyDetourOutcome, bringForward, heldHosts, withTakeBackFirst } from './detour.ts';
import { evaluateStep, startIfConfirmed } from './evaluate-step.ts';
import { inspectAgain, maxReadingAge, renewEvidence, watchEffects } from './evidence.ts';
import { onWorkDone } from './maintenance.ts';
import { withObservedMisses } from './outages.ts';
import { isSameApplication, stepCheckKey, waivableResults, withObservations } from './preconditions.ts';
import {
  interruptSlowHosts,
  onHostEnded,
  withJointOutageEnded,
  withStalePreparations,
} from './preparation.ts';
import { canRollBack, offerRollback, startRollback } from './rollback.ts';
import type { EventOf, Run, RunEffect, RunEvent, RunLock } from './run.ts';
import {
  enterStep,
  leaveOutStep,
  recordEffect,
  returnFromFallback,
  skipStep,
  stepsSkippedTogether,
} from './run-steps.ts';
import {
  allSteps,
  currentStep,
  decisionEffect,
  endAfter,
  endRun,
  journalEffect,
  type RunUpdate,
  verifyingSince,
  withEffects,
  withPhase,
} from './run-update.ts';
import { canGiveUp } from './stop-rules.ts';
import { applyOwnOutcome, recheckUncertain, verifyStep } from './verify.ts';

// The state machine of a run. `transition`, at the end, hands each event to its handler, with the current step.

const giveUp = (run: Run, now: Millis): RunUpdate => endRun({ ...run, isGivenUp: true }, now, 'paused');

/**
 * Ends a change that relies on a host that was left out, or passes over a step that has begun on such a host. Returns
 * null if neither applies. `evaluateStep` passes over the steps that have not begun.
 */
const passOverIfAbsent = (run: Run, step: Step, context: CheckContext, now: Millis): RunUpdate | null => {
  if (!canGiveUp(run)) return null;
  if (reliesOnLeftOutHost(run)) return giveUp(run, now);
  const hasBegun = ['verifying', 'uncertain', 'failed'].includes(run.phases[run.at]?.phase ?? '');
  const isHostLeftOut = withoutLeftOutHosts(context, stepHosts(step)).length === 0 || step.needsWeave;
  if (!hasBegun || !isHostLeftOut || !isLeftOut(step, context) || isProvedByOthers(run)) return null;
  return leaveOutStep(run, step, context);
};

/** Stores a new check context, unless it is older than the last one, and evaluates the current step with it. */
const onContext = (before: Run, step: Step, given: CheckContext, now: Millis): RunUpdate => {
  if (before.context !== null && given.now < before.context.now) return withEffects(before);
  const sinceLastContext = before.context === null ? 0 : given.now - before.context.now;
  const skipped = allSteps(before).flatMap(({ id }, at) =>
    before.phases[at]?.phase === 'skipped' ? id : [],
  );
  const { saved, doneByHand, sent } = before;
  const context = { ...given, saved, doneByHand, skipped, isRetry: sent.has(step.id) };
  const run = { ...before, context };
  const phase = run.phases[run.at];
  if (phase?.phase === 'checking' && phase.leaving) {
    const { since, leaving } = phase;
    if (!areRead(context, leaving.hosts, since)) return withEffects(run);
    return transition(withPhase(run, { phase: 'checking', since }), leaving.event, now);
  }
  const passedOver = passOverIfAbsent(run, step, context, now);
  if (passedOver !== null) return passedOver;
  switch (phase?.phase) {
    case 'checking':
    case 'blocked':
    case 'ready':
      return evaluateStep(run, step, context, phase, now);
    case 'verifying':
      return offerRollback(verifyStep(run, step, context, phase, sinceLastContext), step);
    case 'uncertain':
      return recheckUncertain(run, step, context, phase);
    case 'running':
      return [run, watchEffects(run, context, phase.since)];
    default:
      return withEffects(run);
  }
};

/** Takes an answer. One that was asked ahead waits for its step, and any other starts it if the evidence is fresh. */
const onConfirmed = (run: Run, step: Step, event: EventOf<'confirmed'>, now: Millis): RunUpdate => {
  const [answered, phase, { context }] = [withAnswer(run, event, now), run.phases[run.at], run];
  if (!answered || !context || phase?.phase !== 'ready') return withEffects(answered ?? run);
  // If any evidence is too old, ignore the answer and renew that. `waitFactor` allows more time for slow hosts.
  const renewals = renewEvidence(
    step,
    { ...context, now },
    phase.since,
    maxReadingAge * waitFactor(context.view),
  );
  return (renewals.length === 0 && startIfConfirmed(answered, step, context, phase, now)) || [run, renewals];
};

/** Handles the end of the running command, and ends the run if the lock is lost. Outcomes of other attempts are ignored. */
function onOutcome(run: Run, step: Step, event: EventOf<'outcome'>, now: Millis): RunUpdate {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'running' || phase.attempt !== event.attempt) return withEffects(run);
  const update = phase.detour
    ? applyDetourOutcome(run, step, phase.detour, event.ofHosts ?? [], now)
    : applyOwnOutcome(run, step, event, phase.since, now);
  return update[0].lock.kind === 'lost' ? endAfter(update, now, 'lost-lock') : update;
}

/** Writes `entry` to the journal, and evaluates the current step again. */
const logAndRecheck = (run: Run, step: Step, entry: RunEffect, now: Millis): RunUpdate => {
  const [after, effects] = run.context === null ? withEffects(run) : onContext(run, step, run.context, now);
  return withEffects(after, entry, ...effects);
};

/** Accepts a warning of the current step. */
const onAcknowledged = (run: Run, step: Step, check: string, now: Millis): RunUpdate => {
  const phase = run.phases[run.at];
  const checks = phase?.phase === 'blocked' || phase?.phase === 'ready' ? phase.checks : [];
  const warning = checks.find((result) => result.check === check && result.level === 'warn');
  if (warning === undefined || run.context === null) return withEffects(run);
  // A warning about a file's content is also stored by that content, so that it is accepted for all hosts that get it.
  const { about: fileContent } = warning;
  const acknowledged = new Map(run.acknowledged).set(stepCheckKey(step, check), warning);
  const accepted = fileContent === undefined ? run.accepted : [...run.accepted, fileContent];
  const decided = { ...run, acknowledged, accepted };
  return logAndRecheck(decided, step, decisionEffect(step, check, acceptedText(warning)), now);
};

/** Overrides a failed check that isn't mandatory. The operator must give a reason and type the cluster's name. */
const onOverridden = (run: Run, step: Step, event: EventOf<'overridden'>, now: Millis): RunUpdate => {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'blocked' || run.context === null) return withEffects(run);
  const { check } = event;
  const found = phase.checks.find((result) => result.check === check);
  const reason = event.reason.trim();
  if (found === undefined || found.mandatory || needsNoAnswer(found) || found.level === 'warn')
    return withEffects(run);
  if (reason === '' || event.typed !== overrideWord(run.context.view.cluster)) return withEffects(run);
  const overridden = new Map(run.overridden).set(stepCheckKey(step, check), { ...found, reason });
  return logAndRecheck({ ...run, overridden }, step, decisionEffect(step, check, reason, 'override'), now);
};

/** Skips an optional step, with the rest of its group where possible. The operator must give a reason. */
const onSkip = (run: Run, step: Step, given: string, now: Millis): RunUpdate => {
  const phase = run.phases[run.at]?.phase;
  const reason = given.trim();
  if (reason === '' || run.context === null || run.lock.kind !== 'held') return withEffects(run);
  if (optionalReason(step, run.context) === null) return withEffects(run);
  // A manual step may be skipped while it is waited for: nothing was sent.
  const isVerifyingCommand = phase === 'verifying' && step.action.kind !== 'human';
  if (phase === 'running' || isVerifyingCommand) return withEffects(run);
  const skipping = new Map(stepsSkippedTogether(run, step).map(({ id }) => [id, reason]));
  return skipStep({ ...withoutConsent(run), skipping }, step, { ...run.context, now }, reason);
};

/** Records the decision to go on without some hosts, and judges the current step without them. */
const onGoOnWithout = (before: Run, step: Step, hosts: readonly HostAddress[], now: Millis): RunUpdate => {
  const inTheWay = hostsInTheWay(before);
  if (hosts.length === 0 || !hosts.every((id) => inTheWay.includes(id))) return withEffects(before);
  const decided = withoutHosts(withoutConsent(before), hosts);
  const phase = before.phases[before.at];
  // The wait for the result begins anew, since it may have failed only for lack of these hosts.
  const waitsAgain = phase?.phase === 'verifying' || (phase?.phase === 'failed' && phase.changed === 'maybe');
  const run = waitsAgain ? withPhase(decided, verifyingSince(now)) : decided;
  const reason = msg`${hostsWithVerb(hosts, 'does', 'do')} not answer. A person decided to go on without ${hosts.length === 1 ? 'it' : 'them'}.`;
  const entry = decisionEffect(step, `absent:${hosts.join(',')}`, reason);
  // A step that any peer can take, such as the first prime, is now built for another host.
  const rebuilt = currentStep(run) ?? step;
  const [after, effects] =
    run.context === null ? withEffects(run) : onContext(run, rebuilt, run.context, now);
  const isStillAtStep = after.ended === null && after.at === run.at;
  const renewal = isStillAtStep ? [recordEffect(after, rebuilt), inspectAgain(after, rebuilt)] : [];
  return withEffects(after, entry, ...effects, ...renewal);
};

/** Records the decision to go on without some applications. The next turn is then confirmed by itself. */
const onWaive = (before: Run, step: Step, { applications }: EventOf<'waive'>, now: Millis): RunUpdate => {
  const isChosen = ({ awaited }: AwaitedResult) =>
    applications.some((chosen) => isSameApplication(chosen, awaited));
  const held = heldHosts(before).filter(({ result }) => isChosen(result));
  const results =
    held.length > 0 ? held.map(({ result }) => result) : waivableResults(before).filter(isChosen);
  if (results.length === 0 || before.lock.kind !== 'held') return withEffects(before);
  const waived = results.map(({ awaited }) => awaited);
  const saved = { ...before.saved, ...waiveAwaited(before.saved, waived) };
  const run = { ...withoutConsent(before), saved, waivedAt: [...(before.waivedAt ?? []), step.id] };
  const them = results.length === 1 ? 'it' : 'them';
  const decision = held.length > 0 ? `put ${them} back anyway` : `go on without ${them}`;
  const reason = msg`${joinMessages(results.map(({ because }) => because))} A person decided to ${decision}.`;
  const entry = decisionEffect(step, held.length > 0 ? PUT_BACK : 'applications-back', reason);
  const hasFailed = run.phases[run.at]?.phase === 'failed';
  const begun = bringForward(run, held, now) ?? (hasFailed && enterStep(run, now));
  if (begun) return withEffects(begun[0], entry, ...begun[1]);
  const rebuilt = currentStep(run) ?? step;
  const [after, effects] = logAndRecheck(run, rebuilt, entry, now);
  const isStillAtStep = after.ended === null && after.at === run.at;
  return withEffects(after, ...effects, ...(isStillAtStep ? [recordEffect(after, rebuilt)] : []));
};

/** Enters a failed or uncertain step anew. Any other step that isn't running only has its hosts read again. */
const onRetry = (run: Run, step: Step, now: Millis): RunUpdate => {
  const phase = run.phases[run.at]?.phase;
  if (phase === 'running') return withEffects(run);
  const wayBack = phase === 'blocked' && run.lock.kind === 'held' ? returnFromFallback(run, step, now) : null;
  if (wayBack) return wayBack;
  if (phase !== 'failed' && phase !== 'uncertain') return withEffects(run, inspectAgain(run, step));
  return run.lock.kind === 'held' ? enterStep(run, now) : withEffects(run);
};

/** Applies a new state of the lock. A lost lock ends the run. */
const onLock = (run: Run, step: Step, lock: RunLock, now: Millis): RunUpdate => {
  if (lock.kind === run.lock.kind || run.lock.kind === 'lost') return withEffects(run);
  const dated = lock.kind === 'suspended' ? { ...lock, since: now } : lock;
  const withNewLock = { ...run, lock: dated };
  const entry = journalEffect({ kind: 'lock', state: lock.kind, why: 'why' in lock ? lock.why : '' });
  // A running command is not killed. The run ends with its outcome.
  if (lock.kind !== 'lost' || run.phases[run.at]?.phase === 'running')
    return logAndRecheck(withNewLock, step, entry, now);
  return endAfter(withEffects(withNewLock, entry), now, 'lost-lock');
};

const applyEvent = (run: Run, event: RunEvent, now: Millis): RunUpdate => {
  const step = currentStep(run);
  if (run.ended !== null || step === undefined) return withEffects(run);
  switch (event.kind) {
    case 'context': {
      const observed = withObservedMisses(withObservations(run, event.context), event.context);
      const dated = withJointOutageEnded(observed, event.context);
      return onContext(dated, currentStep(dated) ?? step, event.context, now);
    }
    case 'confirmed':
      return onConfirmed(run, step, event, now);
    case 'outcome':
      return onOutcome(run, step, event, now);
    case 'host-ended':
      return onHostEnded(run, event);
    case 'stop-waiting':
      return interruptSlowHosts(run, step, now);
    case 'acknowledged':
      return onAcknowledged(run, step, event.check, now);
    case 'overridden':
      return onOverridden(run, step, event, now);
    case 'skip':
      return onSkip(run, step, event.reason, now);
    case 'work-done':
      return onWorkDone(run, step, now);
    case 'retry':
      return onRetry(run, step, now);
    case 'pause':
      return run.phases[run.at]?.phase === 'running'
        ? interruptSlowHosts({ ...run, pausing: true }, step, now)
        : endRun(run, now, 'paused');
    case 'go-on-without':
      return onGoOnWithout(run, step, event.hosts, now);
    case 'waive':
      return onWaive(run, step, event, now);
    case 'give-up':
      return canGiveUp(run) ? giveUp(run, now) : withEffects(run);
    case 'roll-back':
      return canRollBack(run) ? startRollback(run, step, now) : withEffects(run);
    case 'progress': {
      const phase = run.phases[run.at];
      const isCurrent = phase?.phase === 'running' && phase.attempt === event.attempt;
      return withEffects(isCurrent ? withPhase(run, { ...phase, progress: event.progress }) : run);
    }
    case 'lock':
      return onLock(run, step, event.lock, now);
  }
};

/**
 * Applies an event to a run, and returns its next state and the effects to perform. A step starts only from
 * `ready`, after a confirmation, with fresh readings and the lock held. An event that doesn't fit changes nothing.
 */
export function transition(before: Run, event: RunEvent, now: Millis): RunUpdate {
  const run = withStalePreparations(before, now);
  const [after, effects] = withTakeBackFirst(run, event, applyEvent(run, event, now), now);
  return [withQuestionAhead(withLapsedConsent(after), now), effects];
}
