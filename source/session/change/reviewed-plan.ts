import { planChange } from '../../change/planning.ts';
import { planContent } from '../../change/review/plan-content.ts';
import { planDifferences } from '../../change/review/plan-differences.ts';
import type { PlanDocument } from '../../change/review/plan-schema.ts';
import { waitUntil } from '../emitter.ts';
import { createHostReader } from '../read-host.ts';
import type { ChangeRequest, ChangeServiceParts } from './model.ts';
import { startPlan } from './start.ts';

/** What is said above the differences from a reviewed plan. */
export const STALE_PLAN = 'The plan no longer holds. This differs from what was reviewed:';

/** Plans a change once more, on new readings of its hosts, and returns how that differs from the reviewed plan. */
export const differencesFromReview = async (
  parts: ChangeServiceParts,
  { kind, target, params, newHosts }: ChangeRequest,
  reviewed: PlanDocument,
): Promise<readonly string[]> => {
  const procedure = planChange(kind, target, parts.session.snapshot(), params, newHosts);
  // A string says why the change has become impossible.
  if (typeof procedure === 'string') return [procedure];
  const plan = startPlan(parts, procedure, createHostReader);
  const context = await waitUntil(plan, () => {
    const { run } = plan.snapshot();
    const isFirstStepChecking = run.phases[0]?.phase === 'checking';
    if (isFirstStepChecking) return null; // Keep waiting.
    return run.context;
  });
  // Pausing ends the plan, and with it its polling.
  plan.send({ kind: 'pause' });
  // A saved plan has the full names of hosts.
  const view = { ...context.view, labels: undefined };
  return planDifferences(reviewed, planContent(procedure, { ...context, view }), context.view.naming);
};
