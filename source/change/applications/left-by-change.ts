import { isUp } from '../../host/applications/units.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { unitOn } from '../checks/running.ts';
import type { SavedState } from '../saved-state.ts';
import { alsoChecking, alsoReading, alsoSaving } from '../steps/builders.ts';
import { requireHost, type Step } from '../steps/step.ts';
import type { ChangeScope } from '../steps/turn.ts';
import { countAdditions } from './additions/additions.ts';
import { findLeftovers, warnOfLeftovers } from './additions/leftovers.ts';
import { additionsState, restoresAdditions, saveAdditions } from './additions/saved-additions.ts';
import { type Application, isContainer, parseApplication, saveBaseline, savedBaseline } from './baseline.ts';
import { revivalOf, reviveStep } from './left-behind.ts';
import { restoreStep, stateAfterRestore } from './restore.ts';
import { presentPeers, repeatedRestores } from './steps.ts';
import { keptUnitsOn, restoresUnits, unitState } from './stopped-units.ts';
import { isRunning, workloadOn } from './workload.ts';

// Lets a change that stops no weave bring back what an earlier one had to leave, by the files that the host has kept.

function captureAdditions(context: CheckContext, id: HostAddress): SavedState {
  const { wanted } = findLeftovers(context, id);
  return countAdditions(wanted) > 0
    ? { ...saveAdditions(wanted, id), ...additionsState.write({ isOnHost: true }, id) }
    : {};
}

function captureUnits(context: CheckContext, id: HostAddress): SavedState {
  const units = keptUnitsOn(context, id)?.stopped.flatMap((name) => unitOn(context, id, name) ?? []) ?? [];
  return units.every(isUp) ? {} : unitState.write({ isPlanned: true, isKept: true }, id);
}

function captureContainers(context: CheckContext, id: HostAddress): SavedState {
  const { at = 0, lines = [] } = keptUnitsOn(context, id)?.ran ?? {};
  const { containers = [], now } = workloadOn(context, id);
  const asBaseline = (applications: readonly Application[]) =>
    saveBaseline(
      { stop: 'open', stoppedAt: at, backAt: Math.round(now), applications, isPartial: false },
      id,
    );
  // One that has run since the stop, and is stopped now, was not left by that stop.
  const mayBeLeft = (before: Application) =>
    isContainer(before) &&
    containers.some((one) => one.id === before.id && (isRunning(one) || one.startedAt < at));
  const ran = lines.flatMap(parseApplication).filter(mayBeLeft);
  const actions = revivalOf({ ...context, saved: { ...context.saved, ...asBaseline(ran) } }, id);
  const left = ran.filter(({ name }) => actions.some((action) => action.name === name));
  return left.length > 0 ? asBaseline(left) : {};
}

/** Makes the pre-check note what a host has yet to get back. */
export function withLeftoversPlanned(preCheck: Step, id: HostAddress, { hosts }: ChangeScope): Step {
  const reading = alsoReading(preCheck, readsOn([id], 'names', 'applications'));
  return alsoSaving(alsoChecking(reading, [warnOfLeftovers([requireHost(hosts, id)])]), (context) => ({
    ...captureAdditions(context, id),
    ...captureUnits(context, id),
    ...captureContainers(context, id),
  }));
}

/** Returns the steps that bring it back, in the order of a maintenance. */
export function leftoverSteps(id: HostAddress, change: ChangeScope): readonly Step[] {
  const { hosts, saved } = change;
  const [host, peers] = [requireHost(hosts, id), presentPeers(change)];
  const restore = () => ({
    ...restoreStep('names-after-boot', [host], peers, saved, change),
    reads: readsOn(peers),
    saveState: (context: CheckContext) => stateAfterRestore(context, id),
  });
  return [
    ...(restoresAdditions(saved, id) || restoresUnits(saved, id) ? [restore()] : []),
    ...(savedBaseline(saved, id) ? [reviveStep(host)] : []),
    ...repeatedRestores('names-again', [host], change),
  ];
}
