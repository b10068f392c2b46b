import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { ADOPT_COMMAND } from '../../host/startup/peer-list-obstacles.ts';
import { type CheckContext, combineChecks, predictable, readsOn } from '../checks/check.ts';
import { prepareConfigCopy } from '../checks/config/config-copy.ts';
import { predictFactsAfterCopy } from '../checks/config/facts-after-copy.ts';
import { needsAdoption, returnedPeerIsAdopted } from '../checks/config/missed-adoption.ts';
import { peersComeFromFile } from '../checks/config/startup.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { changeState, defineState, listField, type SavedState } from '../saved-state.ts';
import type { Step } from './step.ts';
import { takeOverStep } from './take-over.ts';

// The `adopt` command makes each host start weave from a systemd unit, with the list of peers in an environment file.
// A peer that was away at the time gets these files later, when `sync` copies them from an adopted peer.
// Copying is not enough: Docker would still start the old container at boot, with the old list of peers. So this file
// gives `sync` a step that hands weave over from Docker to systemd.

const state = defineState({ unadoptedPeers: listField('unadopted') });

/**
 * Records which of `ids` are not adopted, as state to save with the change. This must be done before the files of
 * `from` are copied, because a host with those files looks adopted.
 */
export const captureUnadoptedPeers = (
  context: CheckContext,
  from: HostAddress,
  ids: readonly HostAddress[],
): SavedState => {
  // If the source is not adopted either, copying its files adopts nobody.
  if (needsAdoption(lookUpHost(context, from).facts)) return {};
  const unadoptedPeers = ids.filter((id) => needsAdoption(lookUpHost(context, id).facts));
  return unadoptedPeers.length === 0 ? {} : state.write({ unadoptedPeers });
};

/** Adds a precondition to a copy step whose host was away when the sync began: the host must already be adopted. */
export const guardReturnedPeer = (copyStep: Step, saved: SavedState): Step => {
  const { on: id, preconditions } = copyStep;
  const wasAway = id !== null && changeState.read(saved).absentPeers?.includes(id);
  return wasAway ? { ...copyStep, preconditions: [...preconditions, returnedPeerIsAdopted(id)] } : copyStep;
};

/**
 * Returns the step that hands weave over to systemd on `host`, after `copySteps` have copied the files of `from`.
 * Returns no step unless the host was recorded as unadopted.
 */
export const finishAdoptionSteps = (
  host: HostConfig,
  from: HostAddress,
  copySteps: readonly Step[],
  saved: SavedState,
): readonly Step[] => {
  const id = host.address;
  if (!state.read(saved).unadoptedPeers?.includes(id)) return [];
  const factsAfterCopy = (context: CheckContext) => {
    const copy = prepareConfigCopy(context, from, host);
    return copy && predictFactsAfterCopy(copy, 'all');
  };
  // If the operator has skipped a copy, the unit may not work, and Docker must stay in charge.
  const hasAllCopies = combineChecks(
    'all-copied',
    msg`${hostRef(id)} has all files of ${hostRef(from)}`,
    copySteps.filter(({ on }) => on === id).flatMap(({ postconditions }) => postconditions),
  );
  // The list of peers need not be complete. `predictable` lets the plan run this check in advance, on predicted files.
  const readsPeersFromFile = predictable(peersComeFromFile([id], { isComplete: false }));
  const riskIfSkipped = msg`Docker may start weave on ${hostRef(id)} with its old list until you run ${ADOPT_COMMAND}`;
  return [
    takeOverStep(host, factsAfterCopy, {
      reads: readsOn([from]),
      preconditions: [hasAllCopies, readsPeersFromFile],
      optional: riskIfSkipped,
    }),
  ];
};
