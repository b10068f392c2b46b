import { render } from '../../base/text/render.ts';
import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Outcome } from '../../remote/command.ts';
import type { CheckContext } from '../checks/check.ts';
import { acceptedAbsentPeers } from '../checks/host-lookup.ts';
import { hasPassedTest } from '../checks/network/traffic.ts';
import {
  isAlreadyDone,
  receivingHosts,
  runPostconditions,
  type Step,
  stepCommands,
  trafficOf,
} from '../steps/step.ts';
import { isLeftOut } from './absence.ts';
import { batchCandidates } from './batch.ts';
import {
  acceptAnswer,
  continuingQuestion,
  isAnnounced,
  isCovered,
  waitingAnswer,
  withConsentUsed,
} from './consent.ts';
import {
  gatherEvidence,
  hasEvidence,
  hostsToRenew,
  maxContextAge,
  maxReadingAge,
  readHostsEffect,
  readIntervals,
  renewEvidence,
  unreadGroupHosts,
} from './evidence.ts';
import { followReboot } from './maintenance.ts';
import { overriddenChecks, runPreconditions, unresolvedChecks, waitingResults } from './preconditions.ts';
import { hasPreparationLapsed, startPreparation } from './preparation.ts';
import { readyPhase } from './question.ts';
import type { BatchCommand, PhaseOf, Retest, Run } from './run.ts';
import { leaveOutStep, markStepVerified, skipStep } from './run-steps.ts';
import { type RunUpdate, verifyingSince, withEffects, withPhase } from './run-update.ts';
import { outcomeFromJob, type Sending, sendStep } from './send.ts';

// Decides whether the current step of a change may start: see `evaluateStep`, at the end.

type NotBegun = PhaseOf<'checking' | 'blocked' | 'ready'>;

/** How long a step waits for the hosts of its batch, in ms. Those that answer later get their turn afterwards. */
const batchReadTimeout: Millis = 8_000;

/** Whether all that is needed to evaluate the step, its group and its batch has been read since `since`. */
const isReadyToEvaluate = (run: Run, step: Step, context: CheckContext, since: Millis): boolean => {
  if (!hasEvidence(step, context, since) || unreadGroupHosts(run, step).length > 0) return false;
  if (context.now - since > batchReadTimeout) return true;
  return batchCandidates(run, step).every((later) => hasEvidence(later, context, since));
};

/**
 * Returns the commands that go along with that of the current step. Each of their steps must pass all that it
 * would have to pass in its own turn, and the batch ends before the first that doesn't.
 */
const chooseBatch = (
  run: Run,
  step: Step,
  context: CheckContext,
  { since, question }: PhaseOf<'ready'>,
): readonly BatchCommand[] => {
  const batch: BatchCommand[] = [];
  for (const later of batchCandidates(run, step)) {
    const [hostCommand] = stepCommands(later, context);
    if (hostCommand === undefined) break;
    const lacksOurLock = context.unlocked?.has(hostCommand.on);
    if (lacksOurLock || !hasEvidence(later, context, since)) break;
    if (run.skipping.has(later.id) || later.autoSkipReason?.(run.saved)) break;
    const checks = runPreconditions(later, context);
    const objections = [...unresolvedChecks(run, later, checks), ...overriddenChecks(run, later, checks)];
    if (objections.length > 0 || !isCovered(run, later, question)) break;
    batch.push({ step: later.id, ...hostCommand });
  }
  return batch;
};

/** A step that waits for applications reads its hosts more often, and tests the traffic less often. */
function renewalsBeforeStart(step: Step, context: CheckContext, { since, ...phase }: NotBegun) {
  if (phase.phase === 'blocked' && waitingResults(phase.checks).length > 0)
    return renewEvidence(step, context, since, readIntervals.verifying, { maxTestAge: readIntervals.ready });
  const needed = phase.phase === 'blocked' ? undefined : hostsToRenew(step, context, since);
  return renewEvidence(step, context, since, readIntervals[phase.phase], { needed });
}

/** Starts a step whose checks pass, if a person has confirmed it. Null if it has to ask. */
export function startIfConfirmed(
  run: Run,
  step: Step,
  context: CheckContext,
  ready: PhaseOf<'ready'>,
  now: Millis,
): RunUpdate | null {
  if (now - context.now > maxContextAge) return null;
  const answered = acceptAnswer(run, step, ready.question, maxReadingAge * waitFactor(context.view), now);
  const wasConfirmed = isCovered(run, step, ready.question) || isAnnounced(run, step, context);
  if (!answered && (!wasConfirmed || hasPreparationLapsed(run))) return null;
  const hasWaited = run.phases[run.at]?.phase !== 'checking' || ready.since < (waitingAnswer(run)?.at ?? 0);
  if (step.rechecksAfterWait && hasWaited)
    return withEffects(withPhase(run, { phase: 'checking', since: now }), {
      ...gatherEvidence(step),
      isAnew: true,
    });
  return answered
    ? executeStep(answered.run, step, now, ready, answered)
    : executeStep(run, step, now, ready, { batch: chooseBatch(run, step, context, ready) });
}

/**
 * Evaluates a step that has not started, once its hosts are read. The step is then skipped, done, blocked or
 * ready, or it starts at once if a confirmation covers it.
 */
export const evaluateStep = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: NotBegun,
  now: Millis,
): RunUpdate => {
  const { since } = phase;
  const readEffects = renewalsBeforeStart(step, context, phase);
  if (!isReadyToEvaluate(run, step, context, since)) return [run, readEffects];
  const checks = runPreconditions(step, context, run.sent.has(step.id));
  const unresolved = unresolvedChecks(run, step, checks);
  const blocked: RunUpdate = [withPhase(run, { phase: 'blocked', since, checks }), readEffects];
  if (run.lock.kind === 'suspended' || run.lock.kind === 'lost') return blocked;

  // Pass over a step that need not run, whatever its preconditions say.
  const autoSkipReason = step.autoSkipReason?.(run.saved) ?? null;
  if (autoSkipReason !== null) return skipStep(run, step, context, autoSkipReason);
  const jobOutcome = outcomeFromJob(run, step, context);
  if (jobOutcome !== null) return startVerifyingJobStep(run, step, jobOutcome, since, now);
  if (isAlreadyDone(step, context)) {
    const proof = runPostconditions(step, context);
    const neededNoCommand = !run.sent.has(step.id);
    return markStepVerified(run, step, context, neededNoCommand, proof);
  }
  if (isLeftOut(step, context)) return leaveOutStep(run, step, context);
  const operatorSkipReason = run.skipping.get(step.id);
  if (operatorSkipReason !== undefined) return skipStep(run, step, context, operatorSkipReason);

  const followed = followReboot(run, step, context);
  if (followed !== null) return followed;
  if (unresolved.length > 0) return blocked;
  // A step that only runs checks needs no confirmation. A plan holds no lock, and so stays at its pre-check.
  if (step.action.kind === 'check-only' && run.lock.kind === 'held')
    return (
      retestReturnedHosts(run, step, context, now) ?? markStepVerified(run, step, context, false, checks)
    );
  const ready = continuingQuestion(run, readyPhase(run, step, context, since, checks));
  const lastNumber = Math.max(run.lastNumber, ready.confirmationId);
  return (
    startIfConfirmed(run, step, context, ready, now) ?? [
      withPhase({ ...run, lastNumber }, ready),
      readEffects,
    ]
  );
};

/**
 * Starts the current step: sends its preparation or else the command that was shown, or begins to verify manual work.
 * `answer` is missing if an earlier one covers the step. The steps of `batch` start with it.
 */
const executeStep = (
  run: Run,
  step: Step,
  now: Millis,
  { command, alongside = [] }: PhaseOf<'ready'>,
  { answer, batch }: Pick<Sending, 'answer' | 'batch'>,
): RunUpdate => {
  const { action } = step;
  if (action.kind === 'human')
    return withEffects(
      withPhase({ ...run, doneByHand: new Map(run.doneByHand).set(step.id, now) }, verifyingSince(now)),
      { kind: 'said', step: step.id, words: render(action.when), answer },
      readHostsEffect(step),
    );
  const [on] = receivingHosts(step, run.context);
  const commands = command === null || on === undefined ? [] : [{ on, command }, ...alongside];
  return (
    startPreparation(run, step, now, answer) ??
    sendStep(
      withConsentUsed(run, [step.id, ...(batch ?? []).map((later) => later.step)]),
      step,
      commands,
      now,
      { answer, batch },
    ) ??
    withEffects(run)
  );
};

/** Begins to verify a step whose command a job has run. Readings that are still fresh serve for that. */
function startVerifyingJobStep(
  run: Run,
  step: Step,
  outcome: Outcome,
  readSince: Millis,
  now: Millis,
): RunUpdate {
  const isFresh = now - readSince <= maxContextAge;
  const since = isFresh ? readSince : now;
  const verifying = withPhase(
    { ...run, sent: new Set(run.sent).add(step.id) },
    verifyingSince(since, outcome, since),
  );
  return withEffects(verifying, isFresh ? { kind: 'evaluate' } : readHostsEffect(step));
}

// A host that was away may return at any moment of the final check. The check is then repeated before the change ends,
// so that its last traffic test covers that host.

/** How often the test is repeated for one host and cause. Two pauses outlast the backoff of a failed SSH connection. */
const MAX_RETESTS = 2;

/** Returns why the last test is not yet the last word on a host; null if it is. */
function causeOfRetest(context: CheckContext, id: HostAddress): Retest['cause'] | null {
  const { traffic, view, saved } = context;
  if (!traffic) return null;
  if (traffic.test.hosts.some((host) => host.id === id))
    return acceptedAbsentPeers(context).includes(id) && !hasPassedTest(traffic.test, id, saved)
      ? 'failed'
      : null;
  return view.peers.some((peer) => peer.id === id && peer.seenBy.length > 0) ? 'only-linked' : null;
}

/** Begins a final check anew that would otherwise pass, if a host needs another test. Returns null if none does. */
function retestReturnedHosts(run: Run, step: Step, context: CheckContext, now: Millis): RunUpdate | null {
  const traffic = trafficOf(step);
  if (!traffic?.isFinal) return null;
  const { retests = [] } = run;
  const due = traffic.hosts.flatMap((host): readonly Retest[] => {
    const cause = causeOfRetest(context, host);
    const earlier = retests.filter((one) => one.host === host && one.cause === cause);
    return cause !== null && earlier.length < MAX_RETESTS ? [{ host, cause, since: now }] : [];
  });
  if (due.length === 0) return null;
  // Both causes need time, so the test is left to the periodic renewal of the step's evidence.
  return withEffects(withPhase({ ...run, retests: [...retests, ...due] }, { phase: 'checking', since: now }));
}
