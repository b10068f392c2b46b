import { hostRef, msg } from '../../base/text/message.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { addressesTakenOver, safeToRunRmpeer } from '../checks/addresses/rmpeer.ts';
import type { Check, CheckContext } from '../checks/check.ts';
import { peersComeFromFile } from '../checks/config/startup.ts';
import {
  deadHostNotBack,
  noPeerSeesDeadHost,
  refusesSsh,
  warnIfSshRefused,
} from '../checks/membership/dead-host.ts';
import { allPeerListsEditable, peerListsComplete } from '../checks/membership/peer-lists.ts';
import { notLastPeer, peerNamesUnique, sameNetworkSettings } from '../checks/membership/peers.ts';
import { fullMesh } from '../checks/network/links.ts';
import { lockHeldOn, unitDisabled } from '../checks/service/service.ts';
import type { TargetedInput } from '../procedure.ts';
import { removalState, type SavedState } from '../saved-state.ts';
import { captureConnectTargets } from './peer-lists.ts';
import { addTombstoneStep, captureDeadPeer, confirmDeadStep, rmpeerStep } from './rmpeer.ts';
import { hostAddresses, type Step } from './step.ts';
import { disableUnitStep } from './unit.ts';

const onlyIfGone = 'only if the host will be deleted or reinstalled';

/**
 * Returns the parts of a change in which the other peers take over the addresses of the dead target.
 * `isReinstalled`: a new installation has its address now.
 */
export const reclaimDeadPeer = ({ id: run, target, others }: TargetedInput, isReinstalled = false) => {
  const id = target.address;
  const ids = hostAddresses(others);
  const removal = { run, id, others, isReinstalled };
  return {
    /** The checks that it is dead, and that the others agree on its addresses. */
    preconditions: [
      notLastPeer(id, ids),
      ...safeToRunRmpeer(id, ids, run),
      warnIfSshRefused(id),
      fullMesh(ids),
      peerNamesUnique(ids),
      ...sameNetworkSettings(ids),
      peersComeFromFile(ids),
      peerListsComplete(ids, { leaving: id }),
    ],
    /** Returns what the pre-check saves. */
    saveState: (context: CheckContext): SavedState => ({
      ...captureDeadPeer(context, ids, id),
      ...removalState.write({ refusedSsh: refusesSsh(context, id) ? [id] : [] }),
      ...captureConnectTargets(context, id, ids),
    }),
    /** Returns the steps that confirm its death, write tombstones and run rmpeer. See `rmpeerStep` for `laterNeeds`. */
    steps: (saved: SavedState, laterNeeds: readonly Check[] = []): readonly Step[] => [
      confirmDeadStep(removal, saved),
      disableUnitStep(target, {
        why: 'Otherwise a reboot would bring it back, and it would take its old addresses.',
        optional: onlyIfGone,
        orAway: true,
      }),
      ...others.map((peer) => addTombstoneStep(removal, peer, saved)),
      rmpeerStep(removal, saved, [...(isReinstalled ? [] : [allPeerListsEditable(ids)]), ...laterNeeds]),
    ],
    /** The last step before the final check. It has work only if the host came back meanwhile. */
    disableAgain: disableUnitStep(target, {
      id: 'disable-again',
      title: msg`Disable weave at boot on ${hostRef(id)}: it is back`,
      label: 'disable weave',
      why: msg`${hostRef(id)} came back during this change, and still has its old data.`,
      optional: onlyIfGone,
      preconditions: [lockHeldOn(id)],
      orAway: true,
    }),
    /** Returns the checks that its peer name is gone from the addresses and the mesh of these peers. */
    nameIsGone: (peers: readonly HostConfig[]) => [
      addressesTakenOver(id, hostAddresses(peers)),
      noPeerSeesDeadHost(id, hostAddresses(peers)),
    ],
    /** The checks that weave neither runs on its host, nor starts there at boot. */
    hostStaysOut: [deadHostNotBack(id), unitDisabled(id, { orAway: true })],
    /** What a person must remember afterwards. */
    reminder: msg`Reset ${hostRef(id)} before weave ever starts there again: it still has its old data.`,
  };
};
