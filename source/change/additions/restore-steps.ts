import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { restoreAdditions } from '../../remote/restore.ts';
import {
  type Check,
  type CheckContext,
  check,
  checkOn,
  inconclusive,
  mergeIssues,
  readsOn,
} from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { unitResetsWeave } from '../checks/network/containers.ts';
import { lockHeldOnAll } from '../checks/service/service.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { commandAction, parallelAction } from '../steps/action.ts';
import {
  alsoSaving,
  commandOf,
  FINAL_CHECK_ID,
  hostAddresses,
  type Step,
  step,
  stepHosts,
} from '../steps/step.ts';
import { nothingToUndo } from '../steps/undo.ts';
import {
  type Additions,
  containersOn,
  countAdditions,
  findAdditions,
  findMissingAdditions,
  NO_ADDITIONS,
} from './additions.ts';
import { describeAtRisk, listAdditions, summarizeCommands } from './describe.ts';
import {
  additionsState,
  crowdsLockRecord,
  NOT_CAPTURED_YET,
  restoresAdditions,
  saveAdditions,
  savedAdditions,
} from './saved-additions.ts';

// "Additions" are the DNS names of `weave dns-add` and the addresses of `weave expose`. A restart of weave loses
// the names, and a reboot or reset the addresses, too. `withRestoreSteps` makes a change save and restore them.
// They are saved in the record of the cluster's maintenance lock, so that another console can resume the change. That
// record has a size limit, and counts as "crowded" when it is more than half full.

function stopsWeave(step: Step): boolean {
  const effect = commandOf(step)?.weave;
  return effect === 'stops' || effect === 'restarts';
}

function startsWeave(step: Step): boolean {
  const effect = commandOf(step)?.weave;
  return effect === 'starts' || effect === 'restarts';
}

/** Merges the state that `save` returns for each host. */
const saveEach = (ids: readonly HostAddress[], save: (id: HostAddress) => SavedState): SavedState =>
  Object.assign({}, ...ids.map(save));

/** Returns the step with the DNS names of these hosts added to what is read for it. */
const withNameReads = (step: Step, ids: readonly HostAddress[]): Step => ({
  ...step,
  reads: [...(step.reads ?? []), ...readsOn(ids, 'names')],
});

/** Returns the hosts on which these steps stop weave and start it again. */
const restartedHosts = (steps: readonly Step[]): readonly HostAddress[] => {
  const started = new Set(steps.filter(startsWeave).flatMap(stepHosts));
  return [...new Set(steps.filter(stopsWeave).flatMap(stepHosts))].filter((id) => started.has(id));
};

/** Whether these steps may delete weave's bridge: by a reset, or by manual work (a reboot) after a stop. */
const mayLoseBridge = (steps: readonly Step[]): boolean =>
  steps.some((step, index) => {
    const followsStop = commandOf(steps[index - 1])?.weave === 'stops';
    return commandOf(step)?.weave === 'resets' || (step.action.kind === 'human' && followsStop);
  });

/** Returns what each host would lose by these steps. */
const findAtRisk = (steps: readonly Step[], context: CheckContext): ReadonlyMap<HostAddress, Additions> => {
  const stepsLoseBridge = mayLoseBridge(steps);
  const atRisk = new Map<HostAddress, Additions>();
  for (const id of restartedHosts(steps)) {
    const { names, exposed } = findAdditions(context, id);
    const losesBridge = stepsLoseBridge || unitResetsWeave(context, id);
    const additions = { names, exposed: losesBridge ? exposed : [] };
    if (countAdditions(additions) > 0) atRisk.set(id, additions);
  }
  return atRisk;
};

/** Returns the lines of a plan about the names and addresses that its steps lose and restore. */
export const describeRestores = (steps: readonly Step[], context: CheckContext): readonly Message[] => {
  const atRisk = findAtRisk(steps, context);
  const toSave = (step: Step) =>
    saveEach(stepHosts(step), (id) => saveAdditions(atRisk.get(id) ?? NO_ADDITIONS, id));
  const isCrowded = atRisk.size > 0 && steps.filter(stopsWeave).map(toSave).some(crowdsLockRecord);
  const withoutNameList = restartedHosts(steps).filter((id) => {
    const { dns, dnsEntries } = containersOn(context, id) ?? {};
    return dns?.listenAddress && dnsEntries === undefined;
  });
  const lines: Message[] = [...describeAtRisk(atRisk)];
  if (withoutNameList.length > 0)
    lines.push(
      msg`Weave on ${listHosts(withoutNameList)} doesn't list its names. Names that were added with weave dns-add will be lost.`,
    );
  if (isCrowded)
    lines.push(
      'They may be too many for the lock to hold, so a resume could lose some. Save weave status dns first.',
    );
  return lines;
};

/**
 * Returns a host's additions as state to save, merged with those saved before: an earlier attempt to stop weave may
 * have lost some already. An empty result leaves the saved state as it is.
 */
const captureAdditions = (context: CheckContext, id: HostAddress): SavedState => {
  const before = savedAdditions(context.saved, id);
  const now = findAdditions(context, id);
  if (countAdditions(now) === 0) return {};
  // `dropped` counts the additions that the lock record had no room for. Saving again would lose that count.
  if (before.dropped > 0) return {};
  const uniqueNames = new Map(
    [...before.names, ...now.names].map((entry) => [`${entry.owner} ${entry.address} ${entry.name}`, entry]),
  );
  return saveAdditions(
    { names: [...uniqueNames.values()], exposed: [...new Set([...before.exposed, ...now.exposed])] },
    id,
  );
};

/** Checks that the names of these hosts can be saved. A weave that doesn't answer has none to save. */
const namesAreKnown = (ids: readonly HostAddress[]): Check =>
  check('names-known', 'The names to restore are known', (context) => {
    const unreadable = ids.filter(
      (id) => lookUpHost(context, id).report && !containersOn(context, id)?.dnsEntries,
    );
    if (unreadable.length === 0) return null;
    return inconclusive(msg`The names on ${listHosts(unreadable)} can't be read now, and would be lost.`);
  });

/** Makes a step save the additions of these hosts before it stops weave, so that the lock record has them by then. */
const withCapture = (stop: Step, ids: readonly HostAddress[], saved: SavedState): Step => {
  const action = commandOf(stop);
  if (!action || ids.length === 0) return stop;
  const saveBefore = (context: CheckContext): SavedState => ({
    ...action.saveBefore?.(context),
    ...saveEach(ids, (id) => captureAdditions(context, id)),
  });
  const unsaved = ids.filter((id) => additionsState.read(saved, id).count === NOT_CAPTURED_YET);
  const preconditions = [...stop.preconditions, ...(unsaved.length > 0 ? [namesAreKnown(unsaved)] : [])];
  return { ...withNameReads(stop, ids), preconditions, action: { ...action, saveBefore } };
};

/** Returns the saved additions that a host lacks now, or null if that could not be read. */
const missingOn = (context: CheckContext, id: HostAddress) =>
  findMissingAdditions(context, id, savedAdditions(context.saved, id));

/** Checks that these hosts lack nothing that could be restored. */
const additionsAreBack = (ids: readonly HostAddress[]): Check =>
  checkOn(
    readsOn(ids, 'names'),
    'additions-back',
    msg`No name or exposed address is left to restore on ${listHosts(ids)}`,
    (context) =>
      mergeIssues(
        ids.map((id) => {
          const missing = missingOn(context, id);
          if (missing === null)
            return inconclusive(msg`Which names and addresses ${hostRef(id)} has is not known.`);
          if (countAdditions(missing.restorable) === 0) return null;
          return msg`${hostRef(id)} lacks ${listAdditions(missing.restorable)}.`;
        }),
      ),
  );

/**
 * Returns what to save after a host's restore step: whether names still wait for their containers. In a crowded
 * lock record, the host's additions also shrink to those that it still lacks.
 */
const stateAfterRestore = (context: CheckContext, id: HostAddress): SavedState => {
  const missing = missingOn(context, id);
  if (missing === null) return {};
  const { restorable, waiting, taken } = missing;
  const waitingFlag = waiting.length > 0 ? additionsState.write({ isWaiting: true }, id) : {};
  if (!crowdsLockRecord(context.saved)) return waitingFlag;
  // Saving again would forget how many additions the lock record had no room for.
  if (savedAdditions(context.saved, id).dropped > 0) return waitingFlag;
  const names = [...restorable.names, ...waiting, ...taken.names];
  return {
    ...waitingFlag,
    ...saveAdditions({ names, exposed: [...restorable.exposed, ...taken.exposed] }, id),
  };
};

/** What a restore step shows in place of its commands if it has several hosts, or nothing to list. */
const GENERIC_SUMMARY = 'weave dns-add, weave expose';

/** Returns the step that restores the additions of `hosts`, all at once. `peers` may have taken their addresses. */
const restoreStep = (
  stepId: string,
  hosts: readonly HostConfig[],
  peers: readonly HostAddress[],
  saved: SavedState,
): Step => {
  const ids = hostAddresses(hosts);
  const singleHost = hosts.length === 1 ? hosts[0] : undefined;
  const command = (host: HostConfig, context: CheckContext) => {
    const toRestore = missingOn(context, host.address)?.restorable ?? NO_ADDITIONS;
    // A person confirms this step before weave stops, when nothing is missing yet. So show what will be lost.
    const shown = countAdditions(toRestore) > 0 ? toRestore : findAdditions(context, host.address);
    const summary = singleHost ? summarizeCommands(context, host.address, shown) : null;
    return restoreAdditions(host, toRestore.exposed, toRestore.names, summary || GENERIC_SUMMARY);
  };
  // A name that is registered for the container (`owner`) that also had its address (`holder`) follows that
  // container. Any other address is fixed, so the peers must be read to see whether it is still free.
  const hasFixedAddresses = ids.some((host) => {
    const { names, exposed } = savedAdditions(saved, host);
    return exposed.length > 0 || names.some(({ owner, holder }) => owner !== holder);
  });
  return step({
    id: stepId,
    title: msg`Restore names and addresses on ${listHosts(ids)}`,
    label: 'restore names',
    why: 'Weave has forgotten them. No name goes to an address that another container has by now.',
    on: singleHost?.address ?? null,
    isRestore: true,
    optional: 'the end of the change lists what is missing',
    reads: hasFixedAddresses ? readsOn(peers) : [],
    preconditions: [lockHeldOnAll(ids)],
    action: singleHost
      ? commandAction((context) => command(singleHost, context))
      : parallelAction(hosts, command),
    postconditions: [additionsAreBack(ids)],
    undo: nothingToUndo('they were there before'),
  });
};

/**
 * Returns the step that starts weave, and `restore` after it. A person confirms the steps of a group at once, so
 * `restore` joins the group of `start`, and a restart without a group gets one. A plain start gets none, because a
 * reboot may make it unnecessary.
 */
const followedByRestore = (start: Step, restore: Step): readonly Step[] => {
  let group = start.group;
  if (!group && commandOf(start)?.weave === 'restarts')
    group = { id: start.id, title: () => start.title, label: () => start.label ?? start.title };
  const undo = group ? start.undo : restore.undo;
  const saveState = (context: CheckContext) =>
    saveEach(stepHosts(restore), (id) => stateAfterRestore(context, id));
  return [
    { ...start, group },
    { ...restore, group, undo, saveState },
  ];
};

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
  const noteHostsToRestore = (context: CheckContext) => {
    const unplanned = [...findAtRisk(steps, context).keys()].filter(
      (id) => !restoresAdditions(context.saved, id),
    );
    return saveEach(unplanned, (id) => additionsState.write({ count: NOT_CAPTURED_YET }, id));
  };
  const lateRestoreSteps = hostsToRestore
    .filter(({ address }) => additionsState.read(saved, address).isWaiting)
    .map((host) => restoreStep(`names-late:${host.address}`, [host], peers, saved));

  const stoppedBefore = new Set<HostAddress>();
  const result: Step[] = [];
  for (const [index, original] of steps.entries()) {
    const isPreCheck = index === 0;
    if (isPreCheck) {
      result.push(alsoSaving(original, noteHostsToRestore));
      continue;
    }
    if (original.id === FINAL_CHECK_ID) {
      result.push(...lateRestoreSteps, withNameReads(original, hostAddresses(hostsToRestore)));
      continue;
    }

    let current = original;
    if (stopsWeave(original)) {
      // A host with saved additions gets a restore step after each of its starts. If its second stop were the first to
      // save any, a new step would appear after its first start, among the steps that are done. So a later stop saves
      // only for a host that has restore steps already.
      const toCapture = stepHosts(original).filter(
        (id) => !stoppedBefore.has(id) || restoresAdditions(saved, id),
      );
      current = withCapture(original, toCapture, saved);
      for (const id of stepHosts(original)) stoppedBefore.add(id);
    }

    const started = startsWeave(current) ? stepHosts(current) : [];
    const toRestore = hostsToRestore.filter(({ address }) => started.includes(address));
    if (toRestore.length === 0) {
      result.push(current);
      continue;
    }
    const restore = restoreStep(`names-after-${current.id}`, toRestore, peers, saved);
    result.push(...followedByRestore(current, restore));
  }
  return result;
};
