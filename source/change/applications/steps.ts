import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { changeState, type SavedState, saveEach } from '../saved-state.ts';
import {
  alsoReading,
  alsoSaving,
  commandOf,
  FINAL_CHECK_ID,
  hostAddresses,
  maintenanceOf,
  type Step,
  startsWeave,
  stepHosts,
  stopsWeave,
} from '../steps/step.ts';
import { findAtRisk, restartedHosts } from './additions/at-risk.ts';
import { warnOfLeftovers } from './additions/leftovers.ts';
import { additionsState, NOT_CAPTURED_YET, restoresAdditions } from './additions/saved-additions.ts';
import { warnOfUnrestorable } from './additions/unrestorable.ts';
import { keepingOnHosts } from './capture.ts';
import { restoreStep, stateAfterRestore } from './restore.ts';
import { restoresUnits, type StoppingChange, unitState, unitsToRestore } from './stopped-units.ts';

// Makes every change that stops weave bring back the units that stop with it, and its added names and addresses.

const needsRestore = (saved: SavedState, id: HostAddress): boolean =>
  restoresAdditions(saved, id) || restoresUnits(saved, id);

/**
 * Returns the steps of a change, extended to keep units and additions. The pre-check notes which hosts need a restore,
 * each stop saves what they have, and a step after each start restores it. Names whose containers were not back by then
 * get another step before the next turn, and before the final check.
 *
 * The steps are built anew whenever `saved` changes, so what one step saves decides which later steps exist.
 */
export const withRestoreSteps = (
  steps: readonly Step[],
  saved: SavedState,
  hosts: readonly HostConfig[],
  change: StoppingChange,
): readonly Step[] => {
  const restarted = restartedHosts(steps);
  if (restarted.length === 0) return steps;
  const { absentPeers = [] } = changeState.read(saved);
  const peers = hostAddresses(hosts).filter((id) => !absentPeers.includes(id));
  const hostsToRestore = hosts.filter(
    ({ address }) => restarted.includes(address) && needsRestore(saved, address),
  );
  const lateRestoreSteps = (name: string, some: readonly HostConfig[]) =>
    some
      .filter(({ address }) => additionsState.read(saved, address).isWaiting)
      .map((host) => restoreStep(`${name}:${host.address}`, [host], peers, saved, change));

  const withRestoreAfterStart = (current: Step, index: number): readonly Step[] => {
    const started = startsWeave(current) ? stepHosts(current) : [];
    const toRestore = hostsToRestore.filter(({ address }) => started.includes(address));
    if (toRestore.length === 0) return [current];
    const withUnits = toRestore.filter(({ address }) => restoresUnits(saved, address));
    const restore = restoreStep(`names-after-${current.id}`, toRestore, peers, saved, change);
    const hasNextTurn = current.on !== null && steps.slice(index + 1).some(stopsWeave);
    return [
      ...followedByRestore(current, restore, peers, withUnits.length > 0),
      ...(hasNextTurn
        ? lateRestoreSteps('names-again', steps.some(maintenanceOf) ? toRestore : withUnits)
        : []),
    ];
  };

  const stoppedBefore = new Set<HostAddress>();
  return steps.flatMap((original, index) => {
    const isPreCheck = index === 0;
    if (isPreCheck) {
      const preconditions = [
        ...original.preconditions,
        warnOfUnrestorable(steps),
        warnOfLeftovers(hosts.filter(({ address }) => restarted.includes(address))),
      ];
      return [
        alsoSaving({ ...original, preconditions }, (context) => noteHostsToRestore(steps, context, change)),
      ];
    }
    if (original.id === FINAL_CHECK_ID)
      return [
        ...lateRestoreSteps('names-late', hostsToRestore),
        alsoReading(original, readsOn(hostAddresses(hostsToRestore), 'names', 'applications')),
      ];
    if (!stopsWeave(original)) return withRestoreAfterStart(original, index);
    const toCapture = hostsToCapture(original, stoppedBefore, saved);
    const stop = keepingOnHosts(
      original,
      hosts.filter(({ address }) => toCapture.includes(address)),
      saved,
      change,
    );
    for (const id of stepHosts(original)) stoppedBefore.add(id);
    return withRestoreAfterStart(stop, index);
  });
};

/** Returns the state that plans a restore for each host that would lose units or additions, and has none planned yet. */
const noteHostsToRestore = (
  steps: readonly Step[],
  context: CheckContext,
  change: StoppingChange,
): SavedState => {
  const unplanned = [...findAtRisk(steps, context).keys()].filter(
    (id) => !restoresAdditions(context.saved, id),
  );
  const withUnits = restartedHosts(steps).filter((id) => unitsToRestore(context, id, change).length > 0);
  return {
    ...saveEach(unplanned, (id) => additionsState.write({ count: NOT_CAPTURED_YET }, id)),
    ...saveEach(withUnits, (id) => unitState.write({ isPlanned: true }, id)),
  };
};

/**
 * Returns the hosts whose additions the step `stop` saves. It skips a host that this change has stopped before and that
 * has no restore planned. Saving additions plans a restore after every start of the host, so it would insert a new step
 * after the first start, among the steps that are already done.
 */
const hostsToCapture = (stop: Step, stoppedBefore: ReadonlySet<HostAddress>, saved: SavedState) =>
  stepHosts(stop).filter((id) => !stoppedBefore.has(id) || needsRestore(saved, id));

/**
 * Returns `start` and `restore`, if possible in one group, so that the user confirms both at once. If `start` has no
 * group, one is created for a restart, and for a start after which the host must start units without a console.
 * Any other start stays separate, because a reboot may make it unnecessary.
 */
const followedByRestore = (
  start: Step,
  restore: Step,
  peers: readonly HostAddress[],
  hasUnits: boolean,
): readonly Step[] => {
  const isPlainStart = !start.group && commandOf(start)?.weave !== 'restarts';
  let group = start.group;
  if (!group && (hasUnits || !isPlainStart))
    group = { id: start.id, title: () => start.title, label: () => start.label ?? start.title };
  const undo = group ? start.undo : restore.undo;
  const saveState = (context: CheckContext) =>
    saveEach(stepHosts(restore), (id) => stateAfterRestore(context, id));
  return [
    { ...start, group },
    // Before a plain start, weave may have been stopped for long, and a name may have moved to any peer.
    { ...restore, group, undo, saveState, ...(isPlainStart && { reads: readsOn(peers) }) },
  ];
};
