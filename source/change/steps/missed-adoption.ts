import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { ADOPT_COMMAND } from '../../host/startup/peer-list-obstacles.ts';
import { type CheckContext, combineChecks, predictable, readsOn } from '../checks/check.ts';
import { prepareConfigCopy } from '../checks/config/config-copy.ts';
import { predictFactsAfterCopy } from '../checks/config/host-specific-values.ts';
import { needsAdoption, returnedPeerIsAdopted } from '../checks/config/missed-adoption.ts';
import { peersComeFromFile } from '../checks/config/startup.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { changeState, defineState, listField, type SavedState } from '../saved-state.ts';
import type { Step } from './step.ts';
import { takeOverStep } from './take-over.ts';

// The files of an adopted peer are not enough for one that missed `adopt`: Docker would go on starting its old
// container at boot, with the old list of peers. So `sync` also hands weave over to the unit there, as `adopt` does.

const state = defineState({ unadoptedPeers: listField('unadopted') });

/** Returns, as saved state, which hosts are not adopted. Once their files are copied, these no longer show it. */
export const captureUnadoptedPeers = (
  context: CheckContext,
  from: HostAddress,
  ids: readonly HostAddress[],
): SavedState => {
  // Only the files of an adopted source can adopt another host.
  if (needsAdoption(lookUpHost(context, from).facts)) return {};
  const unadoptedPeers = ids.filter((id) => needsAdoption(lookUpHost(context, id).facts));
  return unadoptedPeers.length === 0 ? {} : state.write({ unadoptedPeers });
};

/** Makes a step that copies a file refuse an unadopted peer that comes back in the middle of the change. */
export const guardReturnedPeer = (copyStep: Step, saved: SavedState): Step => {
  const { on, preconditions } = copyStep;
  const wasAway = on !== null && changeState.read(saved).absentPeers?.includes(on);
  return wasAway ? { ...copyStep, preconditions: [...preconditions, returnedPeerIsAdopted(on)] } : copyStep;
};

/** Returns the step that hands weave over to the unit that `copySteps` bring from `from`. An adopted host needs none. */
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
  return [
    takeOverStep(host, factsAfterCopy, {
      reads: readsOn([from]),
      preconditions: [hasAllCopies, predictable(peersComeFromFile([id], { isComplete: false }))],
      optional: msg`Docker may start weave on ${hostRef(id)} with its old list until you run ${ADOPT_COMMAND}`,
    }),
  ];
};
