import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { EXIT_NOT_KEPT, keepingAdditions } from '../../remote/restore.ts';
import { type Check, type CheckContext, check, inconclusive, readsOn } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { SavedState } from '../saved-state.ts';
import type { CommandAction } from '../steps/action.ts';
import { commandOf, hostAddresses, type Step } from '../steps/step.ts';
import {
  type AddedName,
  type Additions,
  containersOn,
  countAdditions,
  findAdditions,
  leadsElsewhere,
  mergeAdditions,
  NO_ADDITIONS,
} from './additions.ts';
import { findLeftovers } from './leftovers.ts';
import {
  additionsInState,
  additionsState,
  formatKept,
  keptOnHost,
  NOT_CAPTURED_YET,
  saveAdditions,
} from './saved-additions.ts';

/** Merges the state that `save` returns for each host. */
export const saveEach = (ids: readonly HostAddress[], save: (id: HostAddress) => SavedState): SavedState =>
  Object.assign({}, ...ids.map(save));

/** Returns the step with the DNS names of these hosts added to what is read for it. */
export const withNameReads = (step: Step, ids: readonly HostAddress[]): Step => ({
  ...step,
  reads: [...(step.reads ?? []), ...readsOn(ids, 'names')],
});

/**
 * Returns what to save before weave stops on a host; null if what is saved stays as it is. That includes what was saved
 * before: an earlier stop may have lost some additions already.
 */
export const additionsToSave = (context: CheckContext, id: HostAddress): Additions | null => {
  const { names, exposed } = findAdditions(context, id);
  const now = {
    names: names.map(
      (entry): AddedName => (leadsElsewhere(context, entry) ? entry : { ...entry, wasSole: true }),
    ),
    exposed,
  };
  const onHost = keptOnHost(context, id) ?? NO_ADDITIONS;
  if (countAdditions(now) + countAdditions(onHost) === 0) return null;
  // The host's file has all that this change has yet to restore, unless an earlier release has begun it.
  const inState = additionsState.read(context.saved, id).isOnHost
    ? NO_ADDITIONS
    : additionsInState(context.saved, id);
  return mergeAdditions(inState, findLeftovers(context, id).wanted, now);
};

const captureAdditions = (context: CheckContext, id: HostAddress): SavedState => {
  const additions = additionsToSave(context, id);
  return additions && countAdditions(additions) > 0
    ? { ...saveAdditions(additions, id), ...additionsState.write({ isOnHost: true }, id) }
    : {};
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

/** Makes a step save the additions of these hosts before it stops weave. */
export const withCapture = (stop: Step, hosts: readonly HostConfig[], saved: SavedState): Step => {
  const action = commandOf(stop);
  if (!action || hosts.length === 0) return stop;
  const ids = hostAddresses(hosts);
  const saveBefore = (context: CheckContext): SavedState => ({
    ...action.saveBefore?.(context),
    ...saveEach(ids, (id) => captureAdditions(context, id)),
  });
  const saveOnHost: CommandAction['saveOnHost'] = ({ on, command }, context) => {
    const host = hosts.find(({ address }) => address === on);
    const additions = host && additionsToSave(context, on);
    return host && additions ? keepingAdditions(host, formatKept(additions), command) : command;
  };
  const unchanged = [...(action.unchanged ?? []), EXIT_NOT_KEPT];
  const unsaved = ids.filter((id) => additionsState.read(saved, id).count === NOT_CAPTURED_YET);
  const preconditions = [...stop.preconditions, ...(unsaved.length > 0 ? [namesAreKnown(unsaved)] : [])];
  return {
    ...withNameReads(stop, ids),
    preconditions,
    action: { ...action, saveBefore, saveOnHost, unchanged },
  };
};
