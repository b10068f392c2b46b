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
import { acceptedAbsentPeers, lookUpHost } from '../checks/host-lookup.ts';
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
 * Splits steps into batches: consecutive steps of one group, on different hosts. A batch is tried on one context, because
 * otherwise the time would grow with the square of the cluster's size.
 */
const splitIntoBatches = (steps: readonly Step[]): readonly (readonly Step[])[] => {
  const batches: Step[][] = [];
  for (const step of steps) {
    const last = batches.at(-1);
    const fits = ({ on, group }: Step) => on !== step.on && group?.id === step.group?.id;
    if (step.group !== undefined && last?.every(fits)) last.push(step);
    else batches.push([step]);
  }
  return batches;
};

/** Runs the checks that work on predicted facts. */
const runPredictableChecks = (checks: readonly Check[], context: CheckContext): readonly CheckRecord[] =>
  runChecks(
    checks.filter((one) => one.predictable),
    context,
  );

/** What the steps would meet: failed checks, and the warnings of their preconditions, each with the id of its step. */
type Forecast = {
  readonly refusals: readonly CheckRecord[];
  readonly warnings: readonly (CheckRecord & { readonly step: string })[];
};

/**
 * Tries the steps on predicted facts, as far as the first failing step on each host, since later
 * failures may follow from it. A host that can't be read is left to other checks.
 */
const tryAhead = memoize(({ steps, context: start }: ReturnType<StepPlanner>): Forecast => {
  const found: CheckRecord[] = [];
  const warnings: Forecast['warnings'][number][] = [];
  const failedHosts = new Set<HostAddress | null>();
  const absent = acceptedAbsentPeers(start);
  const canBeTried = ({ on }: Step) =>
    !failedHosts.has(on) && (on === null ? found.length === 0 : lookUpHost(start, on).facts !== null);
  const passes = ({ on }: Step, results: readonly CheckRecord[]): boolean => {
    const refused = results.filter(isBlocking);
    // The steps of a peer that is away may be skipped, so they stop nothing.
    if (!absent.includes(on ?? '')) found.push(...refused);
    if (refused.length > 0) failedHosts.add(on);
    return refused.length === 0;
  };
  let context = start;
  for (const batch of splitIntoBatches(steps)) {
    const ready = batch.filter((step) => {
      if (!canBeTried(step) || (commandOf(step)?.predict && isAlreadyDone(step, context))) return false;
      const results = runPredictableChecks(step.preconditions, context);
      if (step.autoSkipReason?.(context.saved) == null)
        warnings.push(...results.flatMap((one) => (one.level === 'warn' ? { ...one, step: step.id } : [])));
      return passes(step, results);
    });
    const changed = new Map<HostAddress, HostFacts>();
    for (const step of ready) {
      const [{ on, title }, predict] = [step, commandOf(step)?.predict];
      const { facts } = lookUpHost(context, on ?? '');
      if (on === null || !predict || !facts) continue;
      const next = predict(facts, context);
      const because = msg`The step "${title}" can't be prepared from what ${hostRef(on)} says.`;
      if (next) changed.set(on, next);
      else passes(step, [{ check: 'command', title, mandatory: true, level: 'unknown', because }]);
    }
    context = withPredictedFacts(context, changed);
    for (const step of ready)
      if (step.on !== null && changed.has(step.on))
        passes(step, runPredictableChecks(step.postconditions, context));
  }
  return { refusals: found, warnings };
});

/**
 * A function that returns the steps after the pre-check, and the context with the state that the pre-check would save now.
 */
export type StepPlanner = (context: CheckContext) => {
  readonly steps: readonly Step[];
  readonly context: CheckContext;
};

/**
 * Returns the memoized `StepPlanner` of a procedure, given its pre-check `first` and the function that builds all its
 * steps.
 */
export const createStepPlanner = (
  first: Step,
  buildSteps: (saved: SavedState) => readonly Step[],
): StepPlanner =>
  memoize((context: CheckContext) => {
    const saved = { ...context.saved, ...first.saveState?.(context) };
    return { steps: buildSteps(saved).slice(1), context: { ...context, saved } };
  });

/**
 * Returns the check that all steps after the pre-check would pass on predicted facts. `checks` are the other checks of the
 * pre-check: a failure that they report is not reported twice.
 */
export const laterStepsPass = (planned: StepPlanner, checks: readonly Check[]): Check =>
  onlyInPlan(
    check('later-steps', 'The later steps pass their checks on the files as planned', (now) => {
      const found = tryAhead(planned(now)).refusals;
      if (found.length === 0) return null;
      const reported = runChecks(checks, now).filter(isBlocking);
      if (reported.some((one) => checks.find(({ id }) => id === one.check)?.precedesLookAhead)) return null;
      const messageKeys = ({ because, merged = [because] }: CheckRecord) =>
        merged.map((text) => messageKey(text));
      const isDuplicateOf = (one: CheckRecord) => (other: CheckRecord) =>
        other.check === one.check || messageKeys(one).every((key) => messageKeys(other).includes(key));
      return mergeIssues(found.filter((one) => !reported.some(isDuplicateOf(one))));
    }),
  );

/**
 * Returns the warnings that the steps after the pre-check would have on predicted facts, with `STEP/CHECK` as their
 * check. Warnings about the same bytes are one. Those of mandatory checks are left to their steps.
 */
export const foreseeWarnings = (planned: StepPlanner, now: CheckContext): readonly CheckRecord[] => {
  const { warnings } = tryAhead(planned(now));
  return warnings
    .filter(
      (one) =>
        !one.mandatory &&
        (!one.about || warnings.find(({ about }) => one.about && about?.same(one.about)) === one),
    )
    .map(({ step, ...one }) => ({ ...one, check: `${step}/${one.check}` }));
};
