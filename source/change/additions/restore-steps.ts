import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import {
  alsoSaving,
  commandOf,
  FINAL_CHECK_ID,
  hostAddresses,
  type Step,
  startsWeave,
  stepHosts,
  stopsWeave,
} from '../steps/step.ts';
import { findAtRisk, restartedHosts } from './at-risk.ts';
import { saveEach, withCapture, withNameReads } from './capture.ts';
import { warnOfLeftovers } from './leftovers.ts';
import { restoreStep, stateAfterRestore } from './restore.ts';
import { additionsState, NOT_CAPTURED_YET, restoresAdditions } from './saved-additions.ts';
import { warnOfUnrestorable } from './unrestorable.ts';

// "Additions" are the DNS names of `weave dns-add` and the addresses of `weave expose`. A restart of weave loses
// the names, and a reboot or reset the addresses, too. `withRestoreSteps` makes a change save and restore them.

/**
 * Returns the steps of a change, extended to keep the additions. The pre-check notes which hosts need a restore,
 * each stop saves their additions, and a step after each start restores them. Names whose containers were not back
 * by then get another step before the final check.
 *
 * The steps are built anew whenever `saved` changes, so what one step saves decides which later steps exist.
 */
export const withRestoreSteps = (
  steps: readonly Step[],
  saved: SavedState,
  hosts: readonly HostConfig[],
): readonly Step[] => {
  const restarted = restartedHosts(steps);
  if (restarted.length === 0) return steps;
  const { absentPeers = [] } = changeState.read(saved);
  const peers = hostAddresses(hosts).filter((id) => !absentPeers.includes(id));
  const hostsToRestore = hosts.filter(
    ({ address }) => restarted.includes(address) && restoresAdditions(saved, address),
  );
  const lateRestoreSteps = hostsToRestore
    .filter(({ address }) => additionsState.read(saved, address).isWaiting)
    .map((host) => restoreStep(`names-late:${host.address}`, [host], peers, saved));

  const withRestoreAfterStart = (current: Step): readonly Step[] => {
    const started = startsWeave(current) ? stepHosts(current) : [];
    const toRestore = hostsToRestore.filter(({ address }) => started.includes(address));
    if (toRestore.length === 0) return [current];
    return followedByRestore(
      current,
      restoreStep(`names-after-${current.id}`, toRestore, peers, saved),
      peers,
    );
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
      return [alsoSaving({ ...original, preconditions }, (context) => noteHostsToRestore(steps, context))];
    }
    if (original.id === FINAL_CHECK_ID)
      return [...lateRestoreSteps, withNameReads(original, hostAddresses(hostsToRestore))];
    if (!stopsWeave(original)) return withRestoreAfterStart(original);
    const toCapture = hostsToCapture(original, stoppedBefore, saved);
    const stop = withCapture(
      original,
      hosts.filter(({ address }) => toCapture.includes(address)),
      saved,
    );
    for (const id of stepHosts(original)) stoppedBefore.add(id);
    return withRestoreAfterStart(stop);
  });
};

/** Returns the state that plans a restore for each host that would lose additions and has none planned yet. */
const noteHostsToRestore = (steps: readonly Step[], context: CheckContext): SavedState => {
  const unplanned = [...findAtRisk(steps, context).keys()].filter(
    (id) => !restoresAdditions(context.saved, id),
  );
  return saveEach(unplanned, (id) => additionsState.write({ count: NOT_CAPTURED_YET }, id));
};

/**
 * Returns the hosts whose additions the step `stop` saves. It skips a host that this change has stopped before and that
 * has no restore planned. Saving additions plans a restore after every start of the host, so it would insert a new step
 * after the first start, among the steps that are already done.
 */
const hostsToCapture = (stop: Step, stoppedBefore: ReadonlySet<HostAddress>, saved: SavedState) =>
  stepHosts(stop).filter((id) => !stoppedBefore.has(id) || restoresAdditions(saved, id));

/**
 * Returns `start` and `restore`, if possible in one group, so that the user confirms both at once. If `start` has no
 * group, one is created only for a restart. A plain start stays separate, because a reboot may make it unnecessary.
 */
const followedByRestore = (start: Step, restore: Step, peers: readonly HostAddress[]): readonly Step[] => {
  let group = start.group;
  if (!group && commandOf(start)?.weave === 'restarts')
    group = { id: start.id, title: () => start.title, label: () => start.label ?? start.title };
  const undo = group ? start.undo : restore.undo;
  const saveState = (context: CheckContext) =>
    saveEach(stepHosts(restore), (id) => stateAfterRestore(context, id));
  return [
    { ...start, group },
    // Without a group, weave may have been stopped for long, and a name may have moved to any peer.
    { ...restore, group, undo, saveState, ...(!group && { reads: readsOn(peers) }) },
  ];
};
