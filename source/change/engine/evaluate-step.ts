import type { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { isSameCommand } from '../../remote/command.ts';
import type { CheckContext } from '../checks/check.ts';
import { type CheckRecord, needsNoAnswer, resultKey } from '../checks/result.ts';
import { questionText } from '../describe/question.ts';
import { restOfJob } from '../steps/job.ts';
import { isAlreadyDone, runPostconditions, type Step, stepCommands } from '../steps/step.ts';
import { isLeftOut } from './absence.ts';
import { batchCandidates } from './batch.ts';
import { isSameShown, readyPhase } from './confirmed-steps.ts';
import { outcomeFromJob } from './job.ts';
import { followReboot } from './maintenance.ts';
import { isAccepted, runPreconditions, unresolvedChecks } from './preconditions.ts';
import { hasPreparationLapsed } from './preparation.ts';
import { retestReturnedHosts } from './retest.ts';
import type { Answer, BatchCommand, PhaseOf, Run } from './run.ts';
import { markStepVerified } from './run-steps.ts';
import { allSteps, askedRun, type RunUpdate, withEffects, withPhase } from './run-update.ts';
import { leaveOutStep, skipStep } from './skip-step.ts';
import { executeStep, startVerifyingJobStep } from './start-step.ts';
import {
  areHostsReadSince,
  hostsToRenew,
  maxContextAge,
  maxReadingAge,
  readHostsEffect,
  readIntervals,
  renewReadingsEffects,
  unreadGroupHosts,
} from './step-readings.ts';
import { confirmationWhileBlocked, waitingResults } from './waiting.ts';

// Decides whether the current step of a change may start: see `evaluateStep`, at the end.

type NotBegun = PhaseOf<'checking' | 'blocked' | 'ready'>;

const resultsKey = (results: readonly CheckRecord[]): string =>
  JSON.stringify(results.map((result) => [result.check, result.level, resultKey(result)]));

/**
 * Whether the confirmation of its group covers this step: it shows exactly what was confirmed, and no check objects.
 * `shown` is what the operator would see now. That must also hold for the rest of a job, which goes out with the step.
 */
const isCoveredByGroup = (
  run: Run,
  step: Step,
  checks: readonly CheckRecord[],
  shown: ReadonlyMap<string, Secret>,
): boolean => {
  const isAsConfirmed = [step, ...restOfJob(allSteps(run), step)].every(({ id }) => {
    const now = shown.get(id);
    return now !== undefined && run.confirmedGroup?.get(id)?.same(now) === true;
  });
  if (!isAsConfirmed || step.action.kind !== 'command') return false;
  // An override has had its question before the preparation. Another question would repeat that, without end.
  if (run.prepared.some((one) => one.step === step.id))
    return unresolvedChecks(run, step, checks).length === 0;
  return checks.every(
    (result) => needsNoAnswer(result) || (result.level === 'warn' && isAccepted(run, step, result)),
  );
};

/** How long a step waits for the hosts of its batch, in ms. Those that answer later get their turn afterwards. */
const batchReadTimeout: Millis = 8_000;

/** Whether all that is needed to evaluate the step, its group and its batch has been read since `since`. */
const isReadyToEvaluate = (run: Run, step: Step, context: CheckContext, since: Millis): boolean => {
  if (!areHostsReadSince(step, context, since) || unreadGroupHosts(run, step).length > 0) return false;
  if (context.now - since > batchReadTimeout) return true;
  return batchCandidates(run, step).every((later) => areHostsReadSince(later, context, since));
};

/**
 * Returns the commands that go along with that of the current step. Each of their steps must pass all that it
 * would have to pass in its own turn, and the batch ends before the first that doesn't.
 */
const chooseBatch = (
  run: Run,
  step: Step,
  context: CheckContext,
  { since, shown }: PhaseOf<'ready'>,
): readonly BatchCommand[] => {
  const batch: BatchCommand[] = [];
  for (const later of batchCandidates(run, step)) {
    const [hostCommand] = stepCommands(later, context);
    if (hostCommand === undefined) break;
    const lacksOurLock = context.unlocked?.has(hostCommand.on);
    if (lacksOurLock || !areHostsReadSince(later, context, since)) break;
    if (run.skipping.has(later.id) || later.autoSkipReason?.(run.saved)) break;
    if (!isCoveredByGroup(run, later, runPreconditions(later, context), shown)) break;
    batch.push({ step: later.id, ...hostCommand });
  }
  return batch;
};

/** Whether the question that was asked ahead of the current step is this one. */
const wasAskedAhead = (run: Run, earlier: PhaseOf<'ready'>, ready: PhaseOf<'ready'>): boolean =>
  isSameShown(earlier.shown, ready.shown) &&
  questionText(askedRun(run), earlier) === questionText(run, ready);

/** A step that waits for applications reads its hosts more often, and tests the traffic less often. */
function renewalsBeforeStart(step: Step, context: CheckContext, phase: NotBegun) {
  const isWaiting = phase.phase === 'blocked' && waitingResults(phase.checks).length > 0;
  const needed = phase.phase === 'blocked' ? undefined : hostsToRenew(step, context, phase.since);
  if (!isWaiting)
    return renewReadingsEffects(step, context, phase.since, readIntervals[phase.phase], { needed });
  return renewReadingsEffects(step, context, phase.since, readIntervals.verifying, {
    maxTestAge: readIntervals.ready,
  });
}

/** Returns the answer that a person has given to this very question a short while ago. */
function standingAnswer(run: Run, step: Step, ready: PhaseOf<'ready'>, now: Millis): Answer | undefined {
  const { answer, context } = run;
  if (answer?.step !== step.id || !context || now - answer.at > maxReadingAge * waitFactor(context.view))
    return undefined;
  const isSameText = answer.question === undefined || answer.question === questionText(run, ready);
  return isSameText && isSameShown(answer.shown, ready.shown) ? answer : undefined;
}

/** Starts a step whose checks pass, if an answer or an earlier confirmation covers it. Otherwise it asks. */
const startOrAsk = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: NotBegun,
  checks: readonly CheckRecord[],
  now: Millis,
): RunUpdate => {
  const readEffects = renewalsBeforeStart(step, context, phase);
  const next = readyPhase(run, step, context, phase.since, checks);
  // A question keeps its id while it stays the same, so that it can be answered by whoever is reading or typing.
  const isUnchanged =
    phase.phase === 'ready' &&
    resultsKey(phase.checks) === resultsKey(checks) &&
    isSameCommand(phase.command, next.command) &&
    isSameShown(phase.shown, next.shown);
  if (isUnchanged) return [run, readEffects];
  const early = run.ahead?.phases[run.at];
  const { confirmationId } = early?.phase === 'ready' && wasAskedAhead(run, early, next) ? early : next;
  const ready = { ...next, confirmationId };
  const readyRun = withPhase({ ...run, lastNumber: Math.max(run.lastNumber, confirmationId) }, ready);
  const isFresh = now - context.now <= maxContextAge;
  const answer = isFresh ? standingAnswer(run, step, ready, now) : undefined;
  if (answer && step.rechecksAfterAnswer && phase.since < answer.at)
    return withEffects(withPhase(run, { phase: 'checking', since: now }), readHostsEffect(step));
  if (answer)
    return executeStep({ ...readyRun, confirmedGroup: answer.confirmedGroup }, step, now, ready, answer);
  const isConfirmed =
    isCoveredByGroup(run, step, checks, ready.shown) ||
    (!run.sent.has(step.id) && step.confirmedEarlier?.(context));
  if (!isFresh || !isConfirmed || hasPreparationLapsed(run))
    return [{ ...readyRun, confirmedGroup: null }, readEffects];
  return executeStep(readyRun, step, now, ready, { batch: chooseBatch(run, step, context, ready) });
};

/**
 * Evaluates a step that has not started, once its hosts are read. The step is then skipped, done, blocked or
 * ready, or it starts at once if the confirmation of its group covers it.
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
  const confirmedGroup = confirmationWhileBlocked(run, unresolved);
  const blocked: RunUpdate = [
    withPhase({ ...run, confirmedGroup }, { phase: 'blocked', since, checks }),
    readEffects,
  ];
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
  return startOrAsk(run, step, context, phase, checks, now);
};
