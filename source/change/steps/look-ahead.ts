import { memoize } from '../../base/memoize.ts';
import { hostRef, messageKey, msg } from '../../base/text/message.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  type Check,
  type CheckContext,
  type CheckRecord,
  check,
  isBlocking,
  mergeIssues,
  onlyInPlan,
  runChecks,
} from '../checks/check.ts';
import { acceptedAbsentPeers, lookUpHost, UNKNOWN_HOST } from '../checks/host-lookup.ts';
import type { SavedState } from '../saved-state.ts';
import { commandOf, isAlreadyDone, type Step } from './step.ts';

// Tries a change on predicted facts before its first command, so that a foreseeable failure doesn't stop it halfway.

/** Returns the context with the facts of some hosts replaced by predicted ones. */
export const withPredictedFacts = (
  context: CheckContext,
  changed: ReadonlyMap<HostAddress, HostFacts>,
): CheckContext => {
  if (changed.size === 0) return context;
  const readings = new Map(context.readings);
  for (const [id, facts] of changed) {
    const reading = readings.get(id);
    if (reading?.kind === 'facts') readings.set(id, { ...reading, facts });
  }
  return { ...context, readings };
};

/**
 * Splits steps into batches: consecutive steps of one group, on different hosts. A batch is tried on one
 * context, because otherwise the time would grow with the square of the cluster's size.
 */
const splitIntoBatches = (steps: readonly Step[]): readonly (readonly Step[])[] => {
  const batches: Step[][] = [];
  for (const step of steps) {
    const lastBatch = batches.at(-1);
    const canShareBatch = ({ on, group }: Step) => on !== step.on && group?.id === step.group?.id;
    if (step.group !== undefined && lastBatch?.every(canShareBatch)) lastBatch.push(step);
    else batches.push([step]);
  }
  return batches;
};

/** Runs the checks that work on predicted facts. */
const runPredictableChecks = (checks: readonly Check[], context: CheckContext): readonly CheckRecord[] =>
  runChecks(
    checks.filter(({ predictable }) => predictable),
    context,
  );

/** The steps after the pre-check, and the context with the state that the pre-check would save now. */
type PlannedSteps = { readonly steps: readonly Step[]; readonly context: CheckContext };

/** What the steps would meet: failed checks, and the warnings of their preconditions, each with the id of its step. */
type Forecast = {
  readonly refusals: readonly CheckRecord[];
  readonly warnings: readonly (CheckRecord & { readonly step: string })[];
};

/** Returns the result for a step whose effect on its host can't be predicted. */
function unpredictableResult({ title, on }: Step): CheckRecord {
  const because = msg`The step "${title}" can't be prepared from what ${hostRef(on)} says.`;
  return { check: 'command', title, mandatory: true, level: 'unknown', because };
}

/**
 * Simulates the steps batch by batch: runs their preconditions, predicts the facts after their commands, and runs their
 * postconditions on those facts. After a failure, the later steps on that host are skipped, since they may fail for the
 * same cause. A host that can't be read is left to other checks.
 */
const tryAhead = memoize(({ steps, context: initialContext }: PlannedSteps): Forecast => {
  const refusals: CheckRecord[] = [];
  const warnings: Forecast['warnings'][number][] = [];
  const failedHosts = new Set<HostAddress | null>();
  const absent = acceptedAbsentPeers(initialContext);
  // The helpers below read this context, which the loop at the end advances after each batch.
  let context = initialContext;

  const needsTrying = (step: Step): boolean => {
    const { on } = step;
    if (failedHosts.has(on)) return false;
    // A step without a host depends on all hosts.
    if (on === null && refusals.length > 0) return false;
    if (on !== null && lookUpHost(initialContext, on).facts === null) return false;
    const hasNothingToChange = commandOf(step)?.predict && isAlreadyDone(step, context);
    return !hasNothingToChange;
  };
  const recordFailures = ({ on }: Step, results: readonly CheckRecord[]): void => {
    const refused = results.filter(isBlocking);
    // The steps of a peer that is away may be skipped, so they stop nothing.
    const isAbsent = absent.includes(on ?? UNKNOWN_HOST);
    if (!isAbsent) refusals.push(...refused);
    if (refused.length > 0) failedHosts.add(on);
  };
  const recordWarnings = (step: Step, results: readonly CheckRecord[]): void => {
    if (step.autoSkipReason?.(context.saved) != null) return;
    for (const result of results) {
      if (result.level === 'warn') warnings.push({ ...result, step: step.id });
    }
  };
  /** Runs the preconditions of a batch, and returns the steps that pass them. */
  const tryPreconditions = (batch: readonly Step[]): readonly Step[] => {
    const ready: Step[] = [];
    for (const step of batch) {
      if (!needsTrying(step)) continue;
      const results = runPredictableChecks(step.preconditions, context);
      recordWarnings(step, results);
      recordFailures(step, results);
      if (!results.some(isBlocking)) ready.push(step);
    }
    return ready;
  };
  /** Returns the facts that the hosts will have after these steps. */
  const predictFacts = (ready: readonly Step[]): ReadonlyMap<HostAddress, HostFacts> => {
    const changed = new Map<HostAddress, HostFacts>();
    for (const step of ready) {
      const predict = commandOf(step)?.predict;
      const { facts } = lookUpHost(context, step.on ?? UNKNOWN_HOST);
      if (step.on === null || !predict || !facts) continue;
      const next = predict(facts, context);
      if (next) changed.set(step.on, next);
      else recordFailures(step, [unpredictableResult(step)]);
    }
    return changed;
  };

  for (const batch of splitIntoBatches(steps)) {
    const ready = tryPreconditions(batch);
    const changed = predictFacts(ready);
    context = withPredictedFacts(context, changed);
    for (const step of ready) {
      if (step.on !== null && changed.has(step.on))
        recordFailures(step, runPredictableChecks(step.postconditions, context));
    }
  }
  return { refusals, warnings };
});

/** A function that plans the steps after the pre-check from the current state of the cluster. */
export type StepPlanner = (context: CheckContext) => PlannedSteps;

/**
 * Returns the memoized `StepPlanner` of a procedure, given its pre-check and the function that builds all its
 * steps.
 */
export const createStepPlanner = (
  preCheck: Step,
  buildSteps: (saved: SavedState) => readonly Step[],
): StepPlanner =>
  memoize((context: CheckContext) => {
    const saved = { ...context.saved, ...preCheck.saveState?.(context) };
    return { steps: buildSteps(saved).slice(1), context: { ...context, saved } };
  });

/** Returns a comparable key for each explanation in a result. A result that was merged from others has several. */
const explanationKeys = ({ because, merged }: CheckRecord) =>
  (merged ?? [because]).map((text) => messageKey(text));

/** Whether `refusal` adds nothing to `reported`: it comes from the same check, or has no new explanation. */
const isCoveredBy = (refusal: CheckRecord, reported: CheckRecord): boolean =>
  reported.check === refusal.check ||
  explanationKeys(refusal).every((key) => explanationKeys(reported).includes(key));

/**
 * Returns the check that all steps after the pre-check would pass on predicted facts. `checks` are the other
 * checks of the pre-check: a failure that they report is not reported twice.
 */
export const laterStepsPass = (planSteps: StepPlanner, checks: readonly Check[]): Check =>
  onlyInPlan(
    check('later-steps', 'The later steps pass their checks on the files as planned', (context) => {
      const refusals = tryAhead(planSteps(context)).refusals;
      if (refusals.length === 0) return null;
      const reported = runChecks(checks, context).filter(isBlocking);
      // A check is marked `precedesLookAhead` if its failure makes the later steps fail for the same cause.
      const isRootCauseReported = reported.some(
        (result) => checks.find(({ id }) => id === result.check)?.precedesLookAhead,
      );
      if (isRootCauseReported) return null;
      return mergeIssues(
        refusals.filter((refusal) => !reported.some((other) => isCoveredBy(refusal, other))),
      );
    }),
  );

/**
 * Returns the warnings that the steps after the pre-check would have on predicted facts, with `STEP/CHECK` as their
 * check id. Of several warnings about the same file content, only the first is kept: accepting it accepts them all.
 * Warnings of mandatory checks are left to their own steps.
 */
export const foreseeWarnings = (planSteps: StepPlanner, context: CheckContext): readonly CheckRecord[] => {
  const { warnings } = tryAhead(planSteps(context));
  const isRepeated = (warning: CheckRecord): boolean => {
    const { about: fileContent } = warning;
    if (!fileContent) return false;
    return warnings.find((other) => other.about?.same(fileContent)) !== warning;
  };
  return warnings
    .filter((warning) => !warning.mandatory && !isRepeated(warning))
    .map(({ step, ...result }) => ({ ...result, check: `${step}/${result.check}` }));
};
