import { allHostRefs, hostRef, type Message, messageKey, msg } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import type { Confirmation } from '../../journal/entry.ts';
import { entryParts } from '../../journal/parts.ts';
import { type Command, isSameCommand } from '../../remote/command.ts';
import { type CheckContext, type CheckRecord, isBlocking, resultKey, runChecks } from '../checks/check.ts';
import { isLeftOut, remainingWork } from '../steps/absent-peers.ts';
import {
  commandOf,
  isAlreadyDone,
  receivingHosts,
  type Step,
  stepCommands,
  stepHosts,
} from '../steps/step.ts';
import { batchCandidates } from './batch.ts';
import { isSameShown, shownForConfirmation } from './confirmed-steps.ts';
import type { BatchCommand, PhaseOf, Run } from './run.ts';
import {
  allSteps,
  areHostsReadSince,
  completeStep,
  currentStep,
  journalEffect,
  markStepVerified,
  maxContextAge,
  type RunUpdate,
  readHostsEffect,
  readIntervals,
  renewReadingsEffects,
  unreadGroupHosts,
  withEffects,
  withPhase,
} from './run-steps.ts';

/** Returns the key `STEP/CHECK` under which a run stores an accepted warning or an overridden check. */
export const stepCheckKey = (step: Step, check: string): string => `${step.id}/${check}`;

/** Returns the command that the step would send now. Null if it has none, or too little is known to build it. */
export const stepCommand = (step: Step, context: CheckContext): Command<'changes'> | null =>
  commandOf(step)?.command(context) ?? null;

/**
 * Runs the preconditions of a step, plus its `retryChecks` if its command may have been `sent` before. If the command
 * can't be built, a mandatory unknown result is added.
 */
export const runPreconditions = (step: Step, context: CheckContext, sent = false): readonly CheckRecord[] => {
  const checks = runChecks(
    sent ? [...step.preconditions, ...(commandOf(step)?.retryChecks ?? [])] : step.preconditions,
    context,
  );
  const laterWarnings = step.action.kind === 'check-only' && step.action.laterWarnings;
  if (laterWarnings && !checks.some(isBlocking)) return [...checks, ...laterWarnings(context)];
  if (step.action.kind !== 'command' || stepCommand(step, context) !== null) return checks;
  const because = msg`What is known of ${allHostRefs(stepHosts(step))} is not enough to build its command.`;
  return [
    ...checks,
    { check: 'command', title: 'The command can be made', mandatory: true, level: 'unknown', because },
  ];
};

/**
 * Whether the operator has accepted this warning: the same bytes on any host, or the same parts in this step or in the
 * pre-check. A mandatory check guards what can't be undone, so it warns again at its own step.
 */
const isAccepted = (run: Run, step: Step, warning: CheckRecord): boolean => {
  const { check, about, mandatory } = warning;
  if (about !== undefined) return run.accepted.some((content) => content.same(about));
  const keyInStep = stepCheckKey(step, check);
  const [preCheck = step] = allSteps(run);
  // The pre-check may have had the same check, or have foreseen this step's warning as `STEP/CHECK`.
  const keys = mandatory
    ? [keyInStep]
    : [keyInStep, stepCheckKey(preCheck, check), stepCheckKey(preCheck, keyInStep)];
  return keys
    .flatMap((key) => run.acknowledged.get(key) ?? [])
    .some((accepted) => (accepted.fact ?? resultKey(accepted)) === (warning.fact ?? resultKey(warning)));
};

/**
 * Whether the operator has overridden this result. An override also covers the same sentence in later steps, except in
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
    if (result.level === 'pass') return false;
    if (!result.mandatory && isOverridden(run, step, result)) return false;
    return result.level !== 'warn' || !isAccepted(run, step, result);
  });

/** Returns the unresolved checks of the current step if it is blocked, otherwise none. */
export const currentUnresolvedChecks = (run: Run): readonly CheckRecord[] => {
  const step = currentStep(run);
  const phase = run.phases[run.at];
  return step !== undefined && phase?.phase === 'blocked' ? unresolvedChecks(run, step, phase.checks) : [];
};

const areSameResults = (a: readonly CheckRecord[], b: readonly CheckRecord[]): boolean =>
  a.length === b.length &&
  a.every(
    (result, index) =>
      result.check === b[index]?.check &&
      result.level === b[index]?.level &&
      resultKey(result) === resultKey(b[index]),
  );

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
  if (action.kind === 'human') {
    const doneByHand = new Map(run.doneByHand).set(step.id, now);
    const phase = { phase: 'verifying', since: now, outcome: null, checks: [], heldSince: null } as const;
    const entry = journalEffect({ kind: 'said', step: step.id, words: render(action.when), confirmed });
    return withEffects(withPhase({ ...run, doneByHand }, phase), entry, readHostsEffect(step));
  }
  const [on] = receivingHosts(step, run.context);
  if (command === null || on === undefined) return withEffects(run);
  const attempt = run.lastNumber + 1;
  const saveBefore = commandOf(step)?.saveBefore;
  const saved = run.context && saveBefore ? { ...run.saved, ...saveBefore(run.context) } : run.saved;
  const starting = new Set([step.id, ...batch.map((later) => later.step)]);
  const running = { phase: 'running', since: now, attempt } as const;
  const steps = allSteps(run);
  const phases = run.phases.map((phase, index) => (starting.has(steps[index]?.id ?? '') ? running : phase));
  const others = { ...(alongside && { alongside }), ...(batch.length > 0 && { batch }) };
  return withEffects(
    { ...run, saved, phases, lastNumber: attempt },
    { kind: 'run', step: step.id, on, attempt, command, ...others, confirmed },
  );
};

/**
 * Whether the confirmation of its group covers this step: it shows exactly what was confirmed, and no check
 * objects.
 */
const isCoveredByGroup = (
  run: Run,
  step: Step,
  checks: readonly CheckRecord[],
  shown: Secret | undefined,
): boolean =>
  shown !== undefined &&
  run.confirmedGroup?.get(step.id)?.same(shown) === true &&
  step.action.kind === 'command' &&
  checks.every(
    (result) => result.level === 'pass' || (result.level === 'warn' && isAccepted(run, step, result)),
  );

/** How long a step waits for the hosts of its batch, in ms. Those that answer later get their turn afterwards. */
const batchPatience: Millis = 8_000;

/** Whether all that is needed to evaluate the step, its group and its batch has been read since `since`. */
const isReadyToEvaluate = (run: Run, step: Step, context: CheckContext, since: Millis): boolean => {
  if (!areHostsReadSince(step, context, since) || unreadGroupHosts(run, step).length > 0) return false;
  if (context.now - since > batchPatience) return true;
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
    if (
      hostCommand === undefined ||
      context.unlocked?.has(hostCommand.on) ||
      !areHostsReadSince(later, context, since)
    )
      break;
    if (run.skipping.has(later.id) || later.autoSkipReason?.(run.saved)) break;
    if (!isCoveredByGroup(run, later, runPreconditions(later, context), shown.get(later.id))) break;
    batch.push({ step: later.id, ...hostCommand });
  }
  return batch;
};

/** Returns the log entry of a step that is not carried out, with what its host still needs. */
const skipEntry = (step: Step, context: CheckContext, reason: Message) => {
  const work = remainingWork(step, context);
  return {
    kind: 'skipped',
    step: step.id,
    check: '',
    reason: render(reason),
    parts: entryParts({ reason, remaining: work }),
    ...(work && { remaining: render(work, { clusterOptions: context.view.naming }) }),
  } as const;
};

/** Marks the current step as skipped, logs the reason, and moves on. */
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
const leaveOutStep = (run: Run, step: Step, context: CheckContext): RunUpdate => {
  const entry = { ...skipEntry(step, context, msg`${hostRef(step.on)} is away`), leftOut: true };
  return completeStep(run, step, context, { phase: 'skipped', isLeftOut: true }, entry);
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
  const readEffects = renewReadingsEffects(step, context, since, readIntervals[phase.phase]);
  if (!isReadyToEvaluate(run, step, context, since)) return [run, readEffects];
  const checks = runPreconditions(step, context, run.sent.has(step.id));
  const blocked: RunUpdate = [
    withPhase({ ...run, confirmedGroup: null }, { phase: 'blocked', since, checks }),
    readEffects,
  ];
  if (run.lock.kind !== 'held' && run.lock.kind !== 'none') return blocked;
  const autoSkipReason = step.autoSkipReason?.(run.saved) ?? null;
  if (autoSkipReason !== null) return skipStep(run, step, context, autoSkipReason);
  // It counts as "no change needed" only if its command was never sent.
  if (isAlreadyDone(step, context)) {
    const proof = runChecks(step.postconditions, context);
    return markStepVerified(run, step, context, !run.sent.has(step.id), proof);
  }
  if (isLeftOut(step, context)) return leaveOutStep(run, step, context);
  const reason = run.skipping.get(step.id);
  if (reason !== undefined) return skipStep(run, step, context, reason);
  if (unresolvedChecks(run, step, checks).length > 0) return blocked;
  // Nobody has to confirm checks alone.
  if (step.action.kind === 'check-only' && run.lock.kind === 'held')
    return markStepVerified(run, step, context, false, checks);
  const command = stepCommand(step, context);
  const shown = shownForConfirmation(run, step, context);
  const sameAsBefore =
    phase.phase === 'ready' &&
    areSameResults(phase.checks, checks) &&
    isSameCommand(phase.command, command) &&
    isSameShown(phase.shown, shown);
  if (sameAsBefore) return [run, readEffects];
  const confirmationId = run.lastNumber + 1;
  const isParallel = step.on === null && command !== null;
  // `command` is that of the first host.
  const others = isParallel ? { alongside: stepCommands(step, context).slice(1) } : {};
  const ready = { phase: 'ready', since, checks, confirmationId, command, ...others, shown } as const;
  const shownRun = withPhase({ ...run, lastNumber: confirmationId }, ready);
  const isFresh = now - context.now <= maxContextAge;
  if (!isFresh || !isCoveredByGroup(run, step, checks, shown.get(step.id)))
    return [{ ...shownRun, confirmedGroup: null }, readEffects];
  return executeStep(shownRun, step, now, ready, { batch: chooseBatch(run, step, context, ready) });
};
