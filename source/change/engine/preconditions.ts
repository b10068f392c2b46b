import { upperFirst } from '../../base/text/formatting.ts';
import { allHostRefs, hostRef, msg } from '../../base/text/message.ts';
import type { Command } from '../../remote/command.ts';
import type { CheckContext } from '../checks/check.ts';
import {
  type AwaitedApplication,
  block,
  type CheckRecord,
  hasNoNewCause,
  isBlocking,
  needsNoAnswer,
  partsOfResult,
  resultKey,
} from '../checks/result.ts';
import { runChecks } from '../checks/run-checks.ts';
import type { SavedState } from '../saved-state.ts';
import { commandOf, type Step, stepHosts } from '../steps/step.ts';
import type { Run } from './run.ts';
import { allSteps, currentStep } from './run-update.ts';

// Finds what still holds a step back, after what the operator has accepted or overridden.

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
 * Whether the operator has accepted this warning, in this step or in the pre-check, or else each of its `causes` in any
 * step. A mandatory check guards what can't be undone, so without `causes` it warns again at its own step.
 */
const isAccepted = (run: Run, step: Step, warning: CheckRecord): boolean => {
  const { check, about: fileContent, mandatory } = warning;
  // A warning about a file's content is accepted once for all hosts that get this content.
  if (fileContent !== undefined) return run.accepted.some((content) => content.same(fileContent));
  if (partsOfResult(warning).every(({ causes }) => causes))
    return hasNoNewCause(warning, ...run.acknowledged.values());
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
 * Whether the operator has overridden this result. An override also covers the same causes in later steps, except in
 * check-only steps, where nobody would see it.
 */
const isOverridden = (run: Run, step: Step, result: CheckRecord): boolean =>
  [...run.overridden].some(([key, override]) => {
    if (!hasNoNewCause(result, override)) return false;
    if (step.action.kind === 'check-only') return key === stepCheckKey(step, result.check);
    return key.endsWith(`/${result.check}`);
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

/** Returns the results that let the step go on only because a person has overridden them. */
export function overriddenChecks(
  run: Run,
  step: Step,
  checks: readonly CheckRecord[],
): readonly CheckRecord[] {
  const isSettled = (result: CheckRecord) =>
    needsNoAnswer(result) || (result.level === 'warn' && isAccepted(run, step, result));
  return checks.filter(
    (result) => !isSettled(result) && !result.mandatory && isOverridden(run, step, result),
  );
}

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

// A step that only applications block is waiting: it goes on by itself, and a confirmation of later turns stays valid.

/** Returns the results of these checks that are about an application; none if anything else blocks, too. */
export function waitingResults(checks: readonly CheckRecord[]) {
  const parts = checks.filter(isBlocking).flatMap(partsOfResult);
  const waiting = parts.flatMap(({ awaited, ...result }) => (awaited ? { ...result, awaited } : []));
  return waiting.length === parts.length ? waiting : [];
}

/** Whether these unresolved checks will pass by themselves, unless an application fails. */
export function needsOnlyTime(unresolved: readonly CheckRecord[]): boolean {
  const waiting = waitingResults(unresolved);
  return (
    waiting.length > 0 && unresolved.every(isBlocking) && !waiting.some(({ awaited }) => awaited.hasFailed)
  );
}

export const isSameApplication = (a: AwaitedApplication, b: AwaitedApplication): boolean =>
  a.host === b.host && a.name === b.name;

/** Steps are cached by the saved state, so it is the same run if nothing is new. */
function withSaved(run: Run, more: SavedState): Run {
  const isNew = Object.entries(more).some(([key, lines]) => run.saved[key]?.join('\n') !== lines.join('\n'));
  return isNew ? { ...run, saved: { ...run.saved, ...more } } : run;
}

/** Returns the run with what its procedure and its current step observe. */
export function withObservations(before: Run, context: CheckContext): Run {
  const current = { ...context, saved: before.saved };
  const run = withSaved(before, before.procedure.observe?.(current) ?? {});
  const phase = run.phases[run.at];
  if (phase?.phase !== 'checking' && phase?.phase !== 'blocked' && phase?.phase !== 'ready') return run;
  return withSaved(run, currentStep(run)?.observe?.({ ...context, saved: run.saved }, phase.since) ?? {});
}
