import { memoize } from '../../base/memoize.ts';
import { hostRef, messageKey, msg } from '../../base/text/message.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Check, type CheckContext, check, onlyInPlan } from '../checks/check.ts';
import { acceptedAbsentPeers, lookUpHost, UNKNOWN_HOST } from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { type CheckRecord, isBlocking, partsOfResult } from '../checks/result.ts';
import { runChecks } from '../checks/run-checks.ts';
import type { SavedState } from '../saved-state.ts';
import { commandOf, isAlreadyDone, type Step } from './step.ts';

// Tries a change on predicted facts before its first command, so that a foreseeable failure doesn't stop it halfway.
// The pre-check only runs checks and saves the state from which the later steps are built. A command may `predict` its
// effect on a host's facts.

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

/** A warning of a precondition, with the id of its step. */
type StepWarning = CheckRecord & { readonly step: string };

/** The problems that the steps would run into. `refusals` are the failed checks that would stop the change. */
type Forecast = {
  readonly refusals: readonly CheckRecord[];
  readonly warnings: readonly StepWarning[];
  /** The facts of each host that gets all its files, and is to start weave with them. */
  readonly results: ReadonlyMap<HostAddress, HostFacts>;
};

/** A simulation in progress, which collects the refusals and warnings for a `Forecast`. */
type Simulation = {
  /** The context before the first step, without any predictions. */
  readonly initialContext: CheckContext;
  /** The peers whose absence the user accepts. Their steps may be skipped, so a failure there is no refusal. */
  readonly absentPeers: readonly HostAddress[];
  /** The host (`step.on`) of each step that has failed; null for a step without a host. */
  readonly failedHosts: Set<HostAddress | null>;
  /** The steps whose effect was predicted, and those that have nothing to change. */
  readonly settled: Set<Step>;
  readonly refusals: CheckRecord[];
  readonly warnings: StepWarning[];
};

/** Returns the result for a step whose effect on its host can't be predicted. */
function unpredictableResult({ title, on }: Step): CheckRecord {
  const because = msg`The step "${title}" can't be prepared from what ${hostRef(on)} says.`;
  return { check: 'command', title, mandatory: true, level: 'unknown', because };
}

/** Records the blocking results of a step's checks, and marks its host as failed if there are any. */
function recordFailures(simulation: Simulation, step: Step, results: readonly CheckRecord[]): void {
  const failures = results.filter(isBlocking);
  const isAbsent = simulation.absentPeers.includes(step.on ?? UNKNOWN_HOST);
  if (!isAbsent) simulation.refusals.push(...failures);
  if (failures.length > 0) simulation.failedHosts.add(step.on);
}

function recordWarnings(simulation: Simulation, step: Step, results: readonly CheckRecord[]): void {
  for (const result of results) {
    if (result.level === 'warn') simulation.warnings.push({ ...result, step: step.id });
  }
}

function shouldSimulate(simulation: Simulation, step: Step, context: CheckContext): boolean {
  const host = step.on;
  // After one failure on a host, its later steps may fail for the same cause.
  if (simulation.failedHosts.has(host)) return false;
  // A step without a host depends on all hosts.
  if (host === null && simulation.refusals.length > 0) return false;
  // A host that can't be read is left to other checks.
  if (host !== null && lookUpHost(simulation.initialContext, host).facts === null) return false;
  const hasNothingToChange = commandOf(step)?.predict && isAlreadyDone(step, context);
  if (hasNothingToChange) simulation.settled.add(step);
  return !hasNothingToChange;
}

/** Runs the preconditions of a batch, records their problems, and returns the steps that pass. */
function tryPreconditions(
  simulation: Simulation,
  batch: readonly Step[],
  context: CheckContext,
): readonly Step[] {
  const ready: Step[] = [];
  for (const step of batch) {
    if (!shouldSimulate(simulation, step, context)) continue;
    const results = runPredictableChecks(step.preconditions, context);
    const willBeSkipped = step.autoSkipReason?.(context.saved) != null;
    if (!willBeSkipped) recordWarnings(simulation, step, results);
    recordFailures(simulation, step, results);
    if (!results.some(isBlocking)) ready.push(step);
  }
  return ready;
}

/** Returns the facts that the hosts will have after these steps. A prediction that fails is recorded as a failure. */
function predictFacts(
  simulation: Simulation,
  steps: readonly Step[],
  context: CheckContext,
): ReadonlyMap<HostAddress, HostFacts> {
  const changed = new Map<HostAddress, HostFacts>();
  for (const step of steps) {
    const predict = commandOf(step)?.predict;
    const { facts } = lookUpHost(context, step.on ?? UNKNOWN_HOST);
    if (step.on === null || !predict || !facts) continue;
    const next = predict(facts, context);
    if (next) {
      changed.set(step.on, next);
      simulation.settled.add(step);
    } else recordFailures(simulation, step, [unpredictableResult(step)]);
  }
  return changed;
}

/** Simulates the preconditions, commands and postconditions of a batch, and returns the context after it. */
function simulateBatch(simulation: Simulation, batch: readonly Step[], before: CheckContext): CheckContext {
  const ready = tryPreconditions(simulation, batch, before);
  const changed = predictFacts(simulation, ready, before);
  const after = withPredictedFacts(before, changed);
  for (const step of ready) {
    if (step.on !== null && changed.has(step.on))
      recordFailures(simulation, step, runPredictableChecks(step.postconditions, after));
  }
  return after;
}

/** Returns the final facts of the hosts whose files are edited. One that has got only some of them can't be judged. */
function editedFacts({ settled }: Simulation, steps: readonly Step[], last: CheckContext) {
  const edits = steps.filter((step) => commandOf(step)?.file && !commandOf(step)?.file?.isRetired);
  const results = new Map<HostAddress, HostFacts>();
  for (const [id, ofHost] of Map.groupBy(edits, ({ on }) => on ?? UNKNOWN_HOST)) {
    const { facts } = lookUpHost(last, id);
    if (facts && ofHost.every((step) => settled.has(step))) results.set(id, facts);
  }
  return results;
}

/** Simulates all planned steps. Each batch sees the facts that the earlier batches have predicted. */
export const tryAhead = memoize(({ steps, context: initialContext }: PlannedSteps): Forecast => {
  const simulation: Simulation = {
    initialContext,
    absentPeers: acceptedAbsentPeers(initialContext),
    failedHosts: new Set(),
    settled: new Set(),
    refusals: [],
    warnings: [],
  };
  let context = initialContext;
  for (const batch of splitIntoBatches(steps)) context = simulateBatch(simulation, batch, context);
  return {
    refusals: simulation.refusals,
    warnings: simulation.warnings,
    results: editedFacts(simulation, steps, context),
  };
});

/**
 * Returns a step that edits a file again. While `isPending` says that the `earlier` steps have yet to write it, its diff
 * is that from their result, so that a plan shows it.
 */
export function shownAfter(
  step: Step,
  earlier: readonly Step[],
  isPending: (context: CheckContext) => boolean,
): Step {
  const action = commandOf(step);
  const { file } = action ?? {};
  if (!action || !file) return step;
  const edits = earlier.filter(({ on }) => on === step.on);
  const after = memoize((context: CheckContext) =>
    edits.reduce((before, edit) => {
      const { id, facts } = lookUpHost(before, edit.on ?? UNKNOWN_HOST);
      const next = facts && commandOf(edit)?.predict?.(facts, before);
      return next ? withPredictedFacts(before, new Map([[id, next]])) : before;
    }, context),
  );
  const diff = (context: CheckContext) => file.diff?.(isPending(context) ? after(context) : context) ?? null;
  return edits.length === 0 ? step : { ...step, action: { ...action, file: { ...file, diff } } };
}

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
    const stepsAfterPreCheck = buildSteps(saved).slice(1);
    return { steps: stepsAfterPreCheck, context: { ...context, saved } };
  });

/** Returns a comparable key for each explanation in a result. A result that was merged from others has several. */
const explanationKeys = (result: CheckRecord) =>
  partsOfResult(result).map(({ because }) => messageKey(because));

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
