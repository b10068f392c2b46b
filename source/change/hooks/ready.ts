import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type CheckContext, passesIf } from '../checks/check.ts';
import { withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { savedOutages } from '../outages/outages.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { commandOf, FINAL_CHECK_ID, type Step, stepHosts, stopsWeave, trafficOf } from '../steps/step.ts';
import { awaitsStop } from './before-stop.ts';
import { hostsAreReady } from './checks.ts';
import { drainingSteps, firstOfGroup } from './occasions.ts';
import { activeHosts, type HookedChange, mayRunWeave } from './state.ts';

/** Whether the hosts of a stop are out of service already. Waiting for `ready` would only keep them so. */
function isUnderWay(context: CheckContext, stop: Step, change: string): boolean {
  const isOut = (id: HostAddress) => !mayRunWeave(context, id) || awaitsStop(context, id, change);
  const isHalfRestarted = savedOutages(context.saved).some(
    ({ open }) => open?.step === stop.id && open.isMissed,
  );
  const isRetryOfStart = context.isRetry === true && stepHosts(stop).some((id) => !mayRunWeave(context, id));
  return isHalfRestarted || isRetryOfStart || stepHosts(stop).every(isOut);
}

/** Returns the steps that wait before a stop, each with that stop. An edit that is confirmed with it waits, too. */
function stepsBeforeStops(steps: readonly Step[], saved: SavedState): ReadonlyMap<Step, Step> {
  // A rollback may be what makes the hosts ready again.
  if (changeState.read(saved).rollingBack) return new Map();
  return new Map(
    drainingSteps(steps).flatMap((stop) => {
      const first = firstOfGroup(steps, stop);
      const isOneOfSeveral = first !== stop && stopsWeave(first);
      return isOneOfSeveral ? [] : [[first, stop] as const, [stop, stop] as const];
    }),
  );
}

/** Returns the step with the hook named in its question. */
function announcingWait(step: Step, ids: readonly HostAddress[]): Step {
  const action = commandOf(step);
  if (action === undefined) return step;
  return {
    ...step,
    action: { ...action, proviso: msg`The hook ready must pass first on ${listHosts(ids)}.` },
  };
}

/** Makes the steps wait for the hook `ready`: before each stop, and after each turn. They must have their traffic tests. */
export function withReadyChecks(
  steps: readonly Step[],
  saved: SavedState,
  change: HookedChange,
): readonly Step[] {
  const ids = withoutLeftOutHosts({ saved }, activeHosts(saved, 'ready'));
  if (ids.length === 0) return steps;
  const stops = stepsBeforeStops(steps, saved);
  const lastStop = steps.findLast(stopsWeave);
  return steps.map((step) => {
    const stop = stops.get(step);
    if (stop !== undefined) {
      const check = passesIf(
        (context) => isUnderWay(context, stop, change.id),
        hostsAreReady(ids, { ...change, turn: stepHosts(stop) }),
        'The hook ready holds up no host that is out of service already',
      );
      const preconditions = [...step.preconditions, check];
      return {
        ...(step === stop ? announcingWait(step, ids) : step),
        preconditions,
        rechecksAfterAnswer: true,
      };
    }
    const started = trafficOf(step)?.only;
    if (lastStop === undefined || (started === undefined && step.id !== FINAL_CHECK_ID)) return step;
    const turn = started === undefined ? stepHosts(lastStop) : [started];
    return { ...step, preconditions: [...step.preconditions, hostsAreReady(ids, { ...change, turn })] };
  });
}
