import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { isContainerId } from '../../host/unattached-containers.ts';
import { restoreAdditions } from '../../remote/restore.ts';
import {
  type Check,
  type CheckContext,
  checkOn,
  inconclusive,
  mergeIssues,
  readsOn,
} from '../checks/check.ts';
import { lockHeldOnAll } from '../checks/service/service.ts';
import type { SavedState } from '../saved-state.ts';
import { commandAction, parallelAction } from '../steps/action.ts';
import { hostAddresses, requireHost, type Step, step } from '../steps/step.ts';
import { nothingToUndo } from '../steps/undo.ts';
import {
  type AddedName,
  type Additions,
  countAdditions,
  findAdditions,
  findMissingAdditions,
  mergeAdditions,
  NO_ADDITIONS,
} from './additions.ts';
import { additionsToSave } from './capture.ts';
import { listAdditions, summarizeCommands } from './describe.ts';
import {
  additionsInState,
  additionsState,
  crowdsLockRecord,
  formatKept,
  keptOnHost,
  saveAdditions,
  savedAdditions,
} from './saved-additions.ts';

/** Returns the saved additions that a host lacks now, or null if that could not be read. */
const missingOn = (context: CheckContext, id: HostAddress) =>
  findMissingAdditions(context, id, savedAdditions(context, id));

/** Whether a host's file still has additions that are back, or can never be. A later change would restore them. */
const hasOutdatedFile = (context: CheckContext, id: HostAddress): boolean => {
  const onHost = keptOnHost(context, id) ?? NO_ADDITIONS;
  const missing = findMissingAdditions(context, id, onHost);
  return missing !== null && countAdditions(onHost) > missing.waiting.length;
};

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
          if (missing === null || keptOnHost(context, id) === null)
            return inconclusive(msg`Which names and addresses ${hostRef(id)} has is not known.`);
          if (countAdditions(missing.restorable) > 0)
            return msg`${hostRef(id)} lacks ${listAdditions(missing.restorable)}.`;
          return hasOutdatedFile(context, id)
            ? msg`${hostRef(id)} still has its saved copy of the names.`
            : null;
        }),
      ),
  );

/**
 * Returns what to save after a host's restore step: whether names still wait for their containers. If the lock record
 * is over half of its size limit, this also makes room, by keeping only the additions that the host still lacks.
 */
export const stateAfterRestore = (context: CheckContext, id: HostAddress): SavedState => {
  const missing = missingOn(context, id);
  if (missing === null) return {};
  const { restorable, waiting, taken } = missing;
  const waitingFlag = waiting.length > 0 ? additionsState.write({ isWaiting: true }, id) : {};
  if (!crowdsLockRecord(context.saved)) return waitingFlag;
  // `dropped` counts the additions that never fitted into the record. Saving again would lose that count.
  if (savedAdditions(context, id).dropped > 0) return waitingFlag;
  const stillMissing: Additions = {
    names: [...restorable.names, ...waiting, ...taken.names],
    exposed: [...restorable.exposed, ...taken.exposed],
  };
  return { ...waitingFlag, ...saveAdditions(stillMissing, id) };
};

/** Whether a DNS name points to the container that it is registered for, and so follows it to a new address. */
const followsItsContainer = ({ owner, holder }: AddedName): boolean => owner === holder;

/** Whether any addition needs its old address back, which another peer may have taken by now. */
const hasFixedAddress = ({ names, exposed }: Additions): boolean =>
  exposed.length > 0 || !names.every(followsItsContainer);

/** Returns the restore of a job, which is built before the stop: what weave has now, and what it can get back. */
function restoreInJob(host: HostConfig, context: CheckContext) {
  const saved = additionsToSave(context, host.address);
  const missing = saved && findMissingAdditions(context, host.address, saved);
  if (saved === null) return null;
  // A weave that is down lists no names, as before the restart of a rollback. The host then checks them alone.
  const all = missing ? mergeAdditions(findAdditions(context, host.address), missing.restorable) : saved;
  const { own: ownNames = [], other: names = [] } = Object.groupBy(all.names, (entry) =>
    followsItsContainer(entry) && isContainerId(entry.owner) ? 'own' : 'other',
  );
  const linesToKeep = formatKept({ names: missing?.waiting ?? [], exposed: [] });
  return restoreAdditions(
    host,
    { ...all, names, ownNames, linesToKeep },
    summarizeCommands(context, host, all),
  );
}

/** Returns the step that restores the additions of `hosts`, all at once. `peers` may have taken their addresses. */
export const restoreStep = (
  stepId: string,
  hosts: readonly HostConfig[],
  peers: readonly HostAddress[],
  saved: SavedState,
): Step => {
  const ids = hostAddresses(hosts);
  const singleHost = hosts.length === 1 ? hosts[0] : undefined;
  const command = (host: HostConfig, context: CheckContext) => {
    const missing = missingOn(context, host.address);
    // The command replaces the host's file, so what is still needed must be known.
    const onHost = keptOnHost(context, host.address) ?? NO_ADDITIONS;
    const toKeep = missing ? { names: missing.waiting, exposed: [] } : onHost;
    const toRestore = missing?.restorable ?? NO_ADDITIONS;
    // A person confirms this step before weave stops, when nothing is missing yet. So show what will be lost.
    const shown = countAdditions(toRestore) > 0 ? toRestore : findAdditions(context, host.address);
    const summary = summarizeCommands(context, host, singleHost ? shown : NO_ADDITIONS);
    return restoreAdditions(host, { ...toRestore, linesToKeep: formatKept(toKeep) }, summary);
  };
  const hasFixedAddresses = ids.some((id) => {
    const inState = additionsInState(saved, id);
    // What only the host's file has may be of any kind.
    const isWhole =
      countAdditions(inState) > 0 && countAdditions(inState) === additionsState.read(saved, id).count;
    return !isWhole || hasFixedAddress(inState);
  });
  return step({
    id: stepId,
    title: msg`Restore names and addresses on ${listHosts(ids)}`,
    label: 'restore names',
    why: 'Weave has forgotten them. No name goes to an address that another container has by now.',
    on: singleHost?.address ?? null,
    isRestore: true,
    // The operator may skip the step, and is shown this reason.
    optional: 'the end of the change lists what is missing',
    reads: hasFixedAddresses ? readsOn(peers) : [],
    preconditions: [lockHeldOnAll(ids)],
    action: {
      ...(singleHost
        ? commandAction((context) => command(singleHost, context))
        : parallelAction(hosts, command)),
      inJob: (id, context) => restoreInJob(requireHost(hosts, id), context),
    },
    postconditions: [additionsAreBack(ids)],
    undo: nothingToUndo('they were there before'),
  });
};
