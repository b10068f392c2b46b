import { upperFirst } from '../../base/text/formatting.ts';
import { allHostRefs, hostRef, type Message, messageKey, msg } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { Confirmation } from '../../journal/entry.ts';
import { entryParts } from '../../journal/parts.ts';
import { type Command, isSameCommand, type Outcome, succeeded } from '../../remote/command.ts';
import {
  block,
  type CheckContext,
  type CheckRecord,
  isBlocking,
  needsNoAnswer,
  resultKey,
  runChecks,
} from '../checks/check.ts';
import { withOutagesOfStep } from '../outages/run-outages.ts';
import { restOfJob } from '../steps/job.ts';
import {
  commandOf,
  isAlreadyDone,
  receivingHosts,
  runPostconditions,
  type Step,
  stepCommands,
  stepHosts,
} from '../steps/step.ts';
import { isLeftOut, remainingWork } from './absence.ts';
import { batchCandidates } from './batch.ts';
import { isSameShown, shownForConfirmation } from './confirmed-steps.ts';
import { outcomeFromJob, withRestOfJob } from './job.ts';
import { followReboot } from './maintenance.ts';
import type { BatchCommand, PhaseOf, Run } from './run.ts';
import { completeStep, markStepVerified } from './run-steps.ts';
import {
  allSteps,
  currentStep,
  journalEffect,
  type RunUpdate,
  withEffects,
  withPhase,
} from './run-update.ts';
import {
  areHostsReadSince,
  maxContextAge,
  maxReadingAge,
  readHostsEffect,
  readIntervals,
  renewReadingsEffects,
  unreadGroupHosts,
} from './step-readings.ts';
import { confirmationWhileBlocked, waitingResults } from './waiting.ts';

// Decides whether the current step of a change may start: see `evaluateStep`, at the end. A group is several steps that
// the operator confirms at once. A batch is several confirmed steps whose commands are sent at the same time. The
// pre-check is a change's first step.

/** Returns the key `STEP/CHECK` under which a run stores an accepted warning or an overridden check. */
export const stepCheckKey = (step: Step, check: string): string => `${step.id}/${check}`;

/** Returns the command that the step would send now. Null if it has none, or too little is known to build it. */
export const stepCommand = (step: Step, context: CheckContext): Command<'changes'> | null =>
  commandOf(step)?.command(context) ?? null;

/**
 * Runs the preconditions of a step, plus its `retryChecks` if its command may have been `sent` before. If the command
 * can't be built, it adds a result that blocks the step and is `mandatory`, so that nobody can override it.
 */
export const runPreconditions = (step: Step, context: CheckContext, sent = false): readonly CheckRecord[] => {
  const retryChecks = commandOf(step)?.retryChecks ?? [];
  const checks = runChecks(
    sent ? [...step.preconditions, ...retryChecks] : step.preconditions,
    context,
    step.on,
  );
  // The pre-check also shows the warnings of later steps, so that the operator can accept them in advance.
  const laterWarnings = step.action.kind === 'check-only' && step.action.laterWarnings;
  if (laterWarnings && !checks.some(isBlocking)) return [...checks, ...laterWarnings(context)];
  const lacksCommand = step.action.kind === 'command' && stepCommand(step, context) === null;
  if (!lacksCommand) return checks;
  const because = msg`What is known of ${allHostRefs(stepHosts(step))} is not enough to build its command.`;
  return [
    ...checks,
    { check: 'command', title: 'The command can be made', mandatory: true, level: 'unknown', because },
  ];
};

/** Returns the key by which two warnings count as the same. */
const warningKey = (warning: CheckRecord) => warning.key ?? resultKey(warning);

/**
 * Whether the operator has accepted this warning, in this step or in the pre-check. A mandatory check guards what
 * can't be undone, so it warns again at its own step.
 */
const isAccepted = (run: Run, step: Step, warning: CheckRecord): boolean => {
  const { check, about: fileContent, mandatory } = warning;
  // A warning about a file's content is accepted once for all hosts that get this content.
  if (fileContent !== undefined) return run.accepted.some((content) => content.same(fileContent));
  const ownKey = stepCheckKey(step, check);
  const [preCheck = step] = allSteps(run);
  const sameCheckInPreCheck = stepCheckKey(preCheck, check);
  // A warning of this step that was accepted in advance is stored as `PRE-CHECK/STEP/CHECK`.
  const foreseenByPreCheck = stepCheckKey(preCheck, ownKey);
  const keys = mandatory ? [ownKey] : [ownKey, sameCheckInPreCheck, foreseenByPreCheck];
  return keys.some((key) => {
    const accepted = run.acknowledged.get(key);
    return accepted !== undefined && warningKey(accepted) === warningKey(warning);
  });
};

/**
 * Whether the operator has overridden this result. An override also covers the same message in later steps, except in
 * check-only steps, where nobody would see it.
 */
const isOverridden = (run: Run, step: Step, { check, because }: CheckRecord): boolean =>
  [...run.overridden].some(([key, override]) => {
    if (messageKey(override.because) !== messageKey(because)) return false;
    if (step.action.kind === 'check-only') return key === stepCheckKey(step, check);
    return key.endsWith(`/${check}`);
  });

/**
 * Returns the results that still keep the step from being confirmed: those that neither pass, nor are accepted or
 * overridden.
 */
export const unresolvedChecks = (
  run: Run,
  step: Step,
  checks: readonly CheckRecord[],
): readonly CheckRecord[] =>
  checks.filter((result) => {
    if (needsNoAnswer(result)) return false;
    if (!result.mandatory && isOverridden(run, step, result)) return false;
    if (result.level === 'warn') return !isAccepted(run, step, result);
    return true;
  });

/** Returns the unresolved checks of the current step if it is blocked, otherwise none. */
export const currentUnresolvedChecks = (run: Run): readonly CheckRecord[] => {
  const step = currentStep(run);
  const phase = run.phases[run.at];
  return step !== undefined && phase?.phase === 'blocked' ? unresolvedChecks(run, step, phase.checks) : [];
};

/** Returns what a person may go on without: what the current step waits for, or what has made it fail. */
export function waivableResults(run: Run): ReturnType<typeof waitingResults> {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'failed') return waitingResults(currentUnresolvedChecks(run));
  return (phase.waivable ?? []).map((awaited) => ({
    ...block(msg`${upperFirst(awaited.name)} on ${hostRef(awaited.host)} has failed.`),
    awaited,
  }));
}

const areSameResults = (a: readonly CheckRecord[], b: readonly CheckRecord[]): boolean =>
  a.length === b.length &&
  a.every(
    (result, index) =>
      result.check === b[index]?.check &&
      result.level === b[index]?.level &&
      resultKey(result) === resultKey(b[index]),
  );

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
 * Starts the current step: sends the command that was shown, or begins to verify manual work. `confirmed` is missing if
 * the confirmation of its group covers the step. The steps of `batch` start with it.
 */
export const executeStep = (
  run: Run,
  step: Step,
  now: Millis,
  { command, alongside }: PhaseOf<'ready'>,
  { confirmed, batch = [] }: { readonly confirmed?: Confirmation; readonly batch?: readonly BatchCommand[] },
): RunUpdate => {
  const { action } = step;
  if (action.kind === 'human') return startVerifyingManualStep(run, step, now, action.when, confirmed);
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
  const preparations = (run.context && commandOf(step)?.preparations?.(run.context)) ?? [];
  return withEffects(next, {
    kind: 'run',
    step: step.id,
    attempt,
    ...first,
    ...(alongside && { alongside: others }),
    ...(batch.length > 0 && { batch }),
    ...(jobCommands && { jobCommands }),
    ...(preparations.length > 0 && { preparations }),
    confirmed,
  });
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
  const confirmedGroup = succeeded(outcome) ? run.confirmedGroup : null;
  const verifying = withPhase(
    { ...run, confirmedGroup, sent: new Set(run.sent).add(step.id) },
    { phase: 'verifying', since, began: since, outcome, checks: [], heldSince: null },
  );
  return withEffects(verifying, isFresh ? { kind: 'evaluate' } : readHostsEffect(step));
}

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

/** Returns the log entry of a step that is not carried out, with what its host still needs. */
const skipEntry = (step: Step, context: CheckContext, reason: Message) => {
  const work = isLeftOut(step, context) ? remainingWork(step) : null;
  return {
    kind: 'skipped',
    step: step.id,
    check: '',
    reason: render(reason),
    parts: entryParts({ reason, remaining: work }),
    ...(work && { remaining: render(work, { clusterOptions: context.view.naming }) }),
  } as const;
};

/**
 * Marks the current step as skipped, logs the reason, and moves on.
 * `hasFailed`: its command failed, and a later step does the work in another way.
 */
export const skipStep = (
  run: Run,
  step: Step,
  context: CheckContext,
  reason: Message,
  hasFailed = false,
): RunUpdate => {
  const entry = { ...skipEntry(step, context, reason), ...(hasFailed && { fellBack: true }) };
  return completeStep(run, step, context, { phase: 'skipped', ...(hasFailed && { failure: reason }) }, entry);
};

/** Passes over the step of a peer that was accepted as absent, and logs that. */
export const leaveOutStep = (run: Run, step: Step, context: CheckContext): RunUpdate => {
  const away = step.on === null ? "its host doesn't answer" : msg`${hostRef(step.on)} doesn't answer`;
  const reason = run.sent.has(step.id) ? msg`${away}, and the result of its command is not known` : away;
  const entry = { ...skipEntry(step, context, reason), leftOut: true };
  return completeStep(run, step, context, { phase: 'skipped', isLeftOut: true }, entry);
};

/**
 * Builds the `ready` phase, which holds what the operator is asked to confirm, with a new confirmation id.
 * Returns `unchanged` if the current `phase` already shows exactly that, so that its id stays valid.
 */
const nextReadyPhase = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: PhaseOf<'checking' | 'blocked' | 'ready'>,
  checks: readonly CheckRecord[],
): PhaseOf<'ready'> | 'unchanged' => {
  const command = stepCommand(step, context);
  const shown = shownForConfirmation(run, step, context);
  const sameAsBefore =
    phase.phase === 'ready' &&
    areSameResults(phase.checks, checks) &&
    isSameCommand(phase.command, command) &&
    isSameShown(phase.shown, shown);
  if (sameAsBefore) return 'unchanged';
  const confirmationId = run.lastNumber + 1;
  // A parallel step has no single host. `command` is that of its first host.
  const isParallel = step.on === null && command !== null;
  const otherCommands = isParallel ? { alongside: stepCommands(step, context).slice(1) } : {};
  return { phase: 'ready', since: phase.since, checks, confirmationId, command, ...otherCommands, shown };
};

/** A step that waits for applications reads its hosts more often, and tests the traffic less often. */
function renewalsBeforeStart(
  step: Step,
  context: CheckContext,
  phase: PhaseOf<'checking' | 'blocked' | 'ready'>,
) {
  const isWaiting = phase.phase === 'blocked' && waitingResults(phase.checks).length > 0;
  if (!isWaiting) return renewReadingsEffects(step, context, phase.since, readIntervals[phase.phase]);
  return renewReadingsEffects(step, context, phase.since, readIntervals.verifying, {
    maxTestAge: readIntervals.ready,
  });
}

/** Starts a step whose checks pass, if an answer or its group's confirmation covers it. Otherwise it asks. */
const startOrAsk = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: PhaseOf<'checking' | 'blocked' | 'ready'>,
  checks: readonly CheckRecord[],
  now: Millis,
): RunUpdate => {
  const readEffects = renewalsBeforeStart(step, context, phase);
  const ready = nextReadyPhase(run, step, context, phase, checks);
  if (ready === 'unchanged') return [run, readEffects];
  const readyRun = withPhase({ ...run, lastNumber: ready.confirmationId }, ready);
  const isFresh = now - context.now <= maxContextAge;
  const answer =
    phase.phase === 'checking' && now - phase.since <= maxReadingAge * waitFactor(context.view)
      ? phase.answer
      : undefined;
  if (isFresh && answer && isSameShown(answer.shown, ready.shown))
    return executeStep({ ...readyRun, confirmedGroup: answer.confirmedGroup }, step, now, ready, answer);
  if (!isFresh || !isCoveredByGroup(run, step, checks, ready.shown))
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
  phase: PhaseOf<'checking' | 'blocked' | 'ready'>,
  now: Millis,
): RunUpdate => {
  const { since } = phase;
  const readEffects = renewalsBeforeStart(step, context, phase);
  if (!isReadyToEvaluate(run, step, context, since)) return [run, readEffects];
  const checks = runPreconditions(step, context, run.sent.has(step.id));
  const unresolved = unresolvedChecks(run, step, checks);
  const blocked: RunUpdate = [
    withPhase(
      { ...run, confirmedGroup: confirmationWhileBlocked(run, unresolved) },
      { phase: 'blocked', since, checks },
    ),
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
  if (step.action.kind === 'check-only' && run.lock.kind === 'held') {
    const wasAlreadyDone = false;
    return markStepVerified(run, step, context, wasAlreadyDone, checks);
  }
  return startOrAsk(run, step, context, phase, checks, now);
};
