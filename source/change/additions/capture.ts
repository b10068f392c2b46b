import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Check, type CheckContext, check, inconclusive, readsOn } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { SavedState } from '../saved-state.ts';
import { commandOf, type Step } from '../steps/step.ts';
import { containersOn, countAdditions, findAdditions } from './additions.ts';
import { additionsState, NOT_CAPTURED_YET, saveAdditions, savedAdditions } from './saved-additions.ts';

// Saves a host's additions (DNS names of `weave dns-add`, addresses of `weave expose`) before weave stops. They go
// into the record of the cluster's maintenance lock, so that another console can resume the change.

/** Merges the state that `save` returns for each host. */
export const saveEach = (ids: readonly HostAddress[], save: (id: HostAddress) => SavedState): SavedState =>
  Object.assign({}, ...ids.map(save));

/** Returns the step with the DNS names of these hosts added to what is read for it. */
export const withNameReads = (step: Step, ids: readonly HostAddress[]): Step => ({
  ...step,
  reads: [...(step.reads ?? []), ...readsOn(ids, 'names')],
});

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
export const withCapture = (stop: Step, ids: readonly HostAddress[], saved: SavedState): Step => {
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
