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
  restoresAdditions,
  saveAdditions,
  savedAdditions,
} from './saved-additions.ts';

const stopsWeave = (step: Step): boolean => ['stops', 'restarts'].includes(commandOf(step)?.weave ?? '');
const startsWeave = (step: Step): boolean => ['starts', 'restarts'].includes(commandOf(step)?.weave ?? '');

const saveEach = (ids: readonly HostAddress[], save: (id: HostAddress) => SavedState): SavedState =>
  Object.assign({}, ...ids.map(save));

const withNameReads = (step: Step, ids: readonly HostAddress[]): Step => ({
  ...step,
  reads: [...(step.reads ?? []), ...readsOn(ids, 'names')],
});

/** Returns the hosts on which these steps stop weave and start it again. */
const restartedHosts = (steps: readonly Step[]): readonly HostAddress[] => {
  const started = new Set(steps.filter(startsWeave).flatMap(stepHosts));
  return [...new Set(steps.filter(stopsWeave).flatMap(stepHosts))].filter((id) => started.has(id));
};

/** Whether the bridge may go, with its addresses: by a reset, or by manual work while weave is stopped. */
const mayLoseBridge = (steps: readonly Step[]): boolean =>
  steps.some((step, index) => {
    const followsStop = commandOf(steps[index - 1])?.weave === 'stops';
    return commandOf(step)?.weave === 'resets' || (step.action.kind === 'human' && followsStop);
  });

/** Returns what each host would lose by these steps. */
const findAtRisk = (steps: readonly Step[], context: CheckContext): ReadonlyMap<HostAddress, Additions> => {
  const losesBridge = mayLoseBridge(steps);
  const atRisk = new Map<HostAddress, Additions>();
  for (const id of restartedHosts(steps)) {
    const { names, exposed } = findAdditions(context, id);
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
      msg`Weave on ${listHosts(withoutNameList)} doesn't list its names. Any of weave dns-add will be lost.`,
    );
  if (isCrowded)
    lines.push(
      'They may be too many for the lock to hold, so a resume could lose some. Save weave status dns first.',
    );
  return lines;
};

/**
 * Returns a host's additions as saved state. Those that an earlier attempt has saved stay, since it may have
 * lost them.
 */
const captureAdditions = (context: CheckContext, id: HostAddress): SavedState => {
  const before = savedAdditions(context.saved, id);
  const now = findAdditions(context, id);
  if (countAdditions(now) === 0 || before.dropped > 0) return {};
  const names = new Map(
    [...before.names, ...now.names].map((one) => [`${one.owner} ${one.address} ${one.name}`, one]),
  );
  return saveAdditions(
    { names: [...names.values()], exposed: [...new Set([...before.exposed, ...now.exposed])] },
    id,
  );
};

/** Checks that the names of these hosts can be saved. A weave that doesn't answer has none to save. */
const namesAreKnown = (ids: readonly HostAddress[]): Check =>
  check('names-known', 'The names to restore are known', (context) => {
    const open = ids.filter((id) => lookUpHost(context, id).report && !containersOn(context, id)?.dnsEntries);
    if (open.length === 0) return null;
    return inconclusive(msg`The names on ${listHosts(open)} can't be read now, and would be lost.`);
  });

/** Makes a step save the additions of these hosts before it stops weave, so that the lock record has them by then. */
const withCapture = (stop: Step, ids: readonly HostAddress[], saved: SavedState): Step => {
  const action = commandOf(stop);
  if (!action || ids.length === 0) return stop;
  const saveBefore = (context: CheckContext): SavedState => ({
    ...action.saveBefore?.(context),
    ...saveEach(ids, (id) => captureAdditions(context, id)),
  });
  const unsaved = ids.filter((id) => additionsState.read(saved, id).count === 0);
  const preconditions = [...stop.preconditions, ...(unsaved.length > 0 ? [namesAreKnown(unsaved)] : [])];
  return { ...withNameReads(stop, ids), preconditions, action: { ...action, saveBefore } };
};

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

/** Returns what a host keeps in the saved state after its step. If room is short, that is only what it still lacks. */
const stateAfterRestore = (context: CheckContext, id: HostAddress): SavedState => {
  const missing = missingOn(context, id);
  if (missing === null) return {};
  const { restorable, waiting, taken } = missing;
  const flag = additionsState.write({ isWaiting: waiting.length > 0 || undefined }, id);
  if (!crowdsLockRecord(context.saved) || savedAdditions(context.saved, id).dropped > 0) return flag;
  const names = [...restorable.names, ...waiting, ...taken.names];
  return { ...flag, ...saveAdditions({ names, exposed: [...restorable.exposed, ...taken.exposed] }, id) };
};

const ANY_COMMAND = 'weave dns-add, weave expose';

/** Returns the step that restores the additions of `hosts`, all at once. `peers` may have taken their addresses. */
const restoreStep = (
  id: string,
  hosts: readonly HostConfig[],
  peers: readonly HostAddress[],
  saved: SavedState,
): Step => {
  const ids = hostAddresses(hosts);
  const only = hosts.length === 1 ? hosts[0] : undefined;
  const command = (host: HostConfig, context: CheckContext) => {
    const due = missingOn(context, host.address)?.restorable ?? NO_ADDITIONS;
    // Before the stop nothing is missing yet, so the question shows what will be.
    const shown = countAdditions(due) > 0 ? due : findAdditions(context, host.address);
    const says = (only && summarizeCommands(context, host.address, shown)) || ANY_COMMAND;
    return restoreAdditions(host, due.exposed, due.names, says);
  };
  const hasFixedAddresses = ids.some((host) => {
    const { names, exposed } = savedAdditions(saved, host);
    return exposed.length > 0 || names.some(({ owner, holder }) => owner !== holder);
  });
  return step({
    id,
    title: msg`Restore names and addresses on ${listHosts(ids)}`,
    label: 'restore names',
    why: 'Weave has forgotten them. No name goes to an address that another container has by now.',
    on: only?.address ?? null,
    isRestore: true,
    optional: 'the end of the change lists what is missing',
    reads: hasFixedAddresses ? readsOn(peers) : [],
    preconditions: [lockHeldOnAll(ids)],
    action: only ? commandAction((context) => command(only, context)) : parallelAction(hosts, command),
    postconditions: [additionsAreBack(ids)],
    undo: nothingToUndo('they were there before'),
  });
};

/**
 * Returns the step that starts weave, and `restore` after it. They are one question, unless a reboot may do
 * the start.
 */
const followedByRestore = (start: Step, restore: Step): readonly Step[] => {
  const own = { id: start.id, title: () => start.title, label: () => start.label ?? start.title };
  const group = start.group ?? (commandOf(start)?.weave === 'restarts' ? own : undefined);
  const undo = group ? start.undo : restore.undo;
  const saveState = (context: CheckContext) =>
    saveEach(stepHosts(restore), (id) => stateAfterRestore(context, id));
  return [
    { ...start, group },
    { ...restore, group, undo, saveState },
  ];
};

/**
 * Adds to the steps of a change what keeps the names of `weave dns-add` and the addresses of `weave expose`.
 * They are saved before weave stops, and restored after its start. Names whose containers a person had to
 * bring back follow before the final check.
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
  const restoring = hosts.filter(
    ({ address }) => restarted.includes(address) && restoresAdditions(saved, address),
  );
  const planRestores = (context: CheckContext) => {
    const unplanned = [...findAtRisk(steps, context).keys()].filter(
      (id) => !restoresAdditions(context.saved, id),
    );
    return saveEach(unplanned, (id) => additionsState.write({ count: 0 }, id));
  };
  const lateSteps = restoring
    .filter(({ address }) => additionsState.read(saved, address).isWaiting)
    .map((host) => restoreStep(`names-late:${host.address}`, [host], peers, saved));
  const notStoppedYet = new Set(restarted);
  // A second stop must not put a step behind the first, which is done by then.
  const mayCapture = (id: HostAddress) => {
    const isFirstStop = notStoppedYet.delete(id);
    return isFirstStop || restoresAdditions(saved, id);
  };
  return steps.flatMap((given, index) => {
    if (index === 0) return alsoSaving(given, planRestores);
    if (given.id === FINAL_CHECK_ID) return [...lateSteps, withNameReads(given, hostAddresses(restoring))];
    const current = stopsWeave(given)
      ? withCapture(given, stepHosts(given).filter(mayCapture), saved)
      : given;
    if (!startsWeave(current)) return current;
    const started = restoring.filter(({ address }) => stepHosts(current).includes(address));
    if (started.length === 0) return current;
    return followedByRestore(current, restoreStep(`names-after-${current.id}`, started, peers, saved));
  });
};
