import { listHosts } from '../../../base/text/formatting.ts';
import { msg } from '../../../base/text/message.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type Check, type CheckContext, check } from '../../checks/check.ts';
import { lookUpHost } from '../../checks/host-lookup.ts';
import { inconclusive } from '../../checks/result.ts';
import { containersOn } from '../../checks/running.ts';
import { plannedHosts } from '../../hooks/state.ts';
import type { SavedState } from '../../saved-state.ts';
import {
  type AddedName,
  type Additions,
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
  keptOnHost,
  NOT_CAPTURED_YET,
  restoresAdditions,
  saveAdditions,
} from './saved-additions.ts';

/**
 * Returns what to save before weave stops on a host; null if what is saved stays as it is. That includes what was saved
 * before: an earlier stop may have lost some additions already.
 */
export const additionsToSave = (context: CheckContext, id: HostAddress): Additions | null => {
  const found = findAdditions(context, id);
  const now = {
    ...found,
    names: found.names.map(
      (entry): AddedName =>
        entry.isRemoved || leadsElsewhere(context, entry) ? entry : { ...entry, wasSole: true },
    ),
  };
  const onHost = keptOnHost(context, id) ?? NO_ADDITIONS;
  if (countAdditions(now) + countAdditions(onHost) === 0) return null;
  // The host's file has all that this change has yet to restore, if a stop has written it.
  const inState = additionsState.read(context.saved, id).isOnHost
    ? NO_ADDITIONS
    : additionsInState(context.saved, id);
  return mergeAdditions(inState, findLeftovers(context, id).wanted, now);
};

/** Returns the additions of a host as saved state. */
export const captureAdditions = (context: CheckContext, id: HostAddress): SavedState => {
  const additions = additionsToSave(context, id);
  if (!additions || countAdditions(additions) === 0) return {};
  // A hook after-start may add a removed name again, so nothing checks such a name once the host has removed it.
  const hasHook = plannedHosts(context.saved, 'after-start').includes(id);
  const names = additions.names.filter(({ isRemoved }) => !(isRemoved && hasHook));
  return { ...saveAdditions({ ...additions, names }, id), ...additionsState.write({ isOnHost: true }, id) };
};

/** Returns the state that plans a restore, if a stop would save anything now and none is planned yet. */
export function planAdditions(context: CheckContext, id: HostAddress): SavedState {
  if (restoresAdditions(context.saved, id)) return {};
  const count = countAdditions(additionsToSave(context, id) ?? NO_ADDITIONS);
  return count > 0 ? additionsState.write({ count: NOT_CAPTURED_YET }, id) : {};
}

/** Checks that the names of these hosts can be saved. A weave that doesn't answer has none to save. */
export const namesAreKnown = (ids: readonly HostAddress[]): Check =>
  check('names-known', 'The names to restore are known', (context) => {
    const unreadable = ids.filter(
      (id) => lookUpHost(context, id).report && !containersOn(context, id)?.dnsEntries,
    );
    if (unreadable.length === 0) return null;
    return inconclusive(msg`The names on ${listHosts(unreadable)} can't be read now, and would be lost.`);
  });
