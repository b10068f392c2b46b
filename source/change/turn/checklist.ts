import { finalRestoreSteps, withRestorePlan, withRestoreReads } from '../applications/steps.ts';
import { watchedSite, withApplicationSurvey, withWaitForApplications } from '../applications/watch.ts';
import { readsOn } from '../checks/check.ts';
import { jointDrainChecks } from '../hooks/joint-drain.ts';
import { withHookPlan } from '../hooks/plan.ts';
import { withReadyHookAfter } from '../hooks/ready.ts';
import { plannedHosts } from '../hooks/state.ts';
import { alsoChecking, alsoReading } from '../steps/builders.ts';
import { FINAL_CHECK_ID, type Step } from '../steps/step.ts';
import { type ChangeScope, type ChecklistItem, isRestart, isStep } from '../steps/turn.ts';
import { withFinalTest } from './final-test.ts';
import { stepsInLockstep, stepsOfTurn } from './order.ts';
import { withBaselineTest } from './proof.ts';
import { withPullPlan } from './pull.ts';
import type { Scope, TrafficScope } from './scope.ts';
import { sshPathChecks } from './ssh-path.ts';

// Makes the steps of a change from its checklist: the pre-check plans what the turns need, and the final check sums up.

function preCheckOf(declared: Step, scope: Scope): Step {
  let step = withRestorePlan(withPullPlan(declared, scope), scope);
  step = withHookPlan(step, scope, scope.traffic.joining);
  step = alsoChecking(step, [...sshPathChecks(scope), ...jointDrainChecks(scope)]);
  return withApplicationSurvey(step, scope);
}

function finalCheckOf(declared: Step, scope: Scope): Step {
  const { turns, saved, traffic, site } = scope;
  let step = withRestoreReads(declared, scope);
  step = alsoReading(step, readsOn(plannedHosts(saved, 'after-start')));
  // After the removal of the last peer, there is no traffic to test.
  if (traffic.after.length > 0) step = withFinalTest(step, traffic, turns);
  const lastRestart = turns.findLast(isRestart);
  return lastRestart ? withReadyHookAfter(withWaitForApplications(step, site), lastRestart, scope) : step;
}

function stepsOfItem(item: ChecklistItem, scope: Scope, later: readonly Step[]): readonly Step[] {
  if (!isStep(item))
    return 'lockstep' in item ? stepsInLockstep(item, scope) : stepsOfTurn(item, scope, later);
  return item.id === FINAL_CHECK_ID ? [...finalRestoreSteps(scope), finalCheckOf(item, scope)] : [item];
}

/** Returns all steps for a checklist, whose first item is its pre-check. */
export function stepsOfChecklist(
  [preCheck, ...items]: readonly ChecklistItem[],
  change: ChangeScope,
  traffic: TrafficScope,
): readonly Step[] {
  if (preCheck === undefined || !isStep(preCheck))
    throw new RangeError('A checklist begins with its pre-check.');
  const scope = { ...change, traffic, site: watchedSite(change) };
  // From the end, since the proof of a turn depends on what follows it.
  const steps: Step[] = [];
  for (const item of items.toReversed()) steps.unshift(...stepsOfItem(item, scope, steps));
  return [preCheckOf(preCheck, scope), ...withBaselineTest(steps, traffic)];
}
