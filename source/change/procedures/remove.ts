import type { HostAddress } from '../../host/inventory.ts';
import { EXIT_WOULD_RESTART, weaveReset } from '../../remote/weave.ts';
import { addressesHandedOver, clusterHealthy, clusterSettled, sameRing } from '../checks/addresses.ts';
import type { CheckContext } from '../checks/check.ts';
import { attachedContainers, warnOfContainersAtReset } from '../checks/containers.ts';
import { confirmationName, findSilentPeers, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot, weaveFullyRemoved } from '../checks/hosts.ts';
import { canHandOverAddresses, goneFromMesh, noPartition, runsForHandover } from '../checks/links.ts';
import {
  allPeerListsEditable,
  peerListsComplete,
  peerListWithout,
  warnOfOutdatedPeerLists,
} from '../checks/peer-lists.ts';
import { noPendingAllocations, notLastPeer, warnOfAbsentPeers } from '../checks/peers.ts';
import { formatOwnedRanges } from '../checks/rmpeer.ts';
import { unitDisabled, warnIfNoUnit } from '../checks/service.ts';
import { dockerCompatible } from '../checks/start.ts';
import { peersComeFromFile } from '../checks/startup.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState, removalState } from '../saved-state.ts';
import { retireEnvironmentFileStep } from '../steps/files.ts';
import { captureConnectTargets, forgetSteps } from '../steps/peer-lists.ts';
import { cannotUndo, commandAction, finalCheck, hostAddresses, preCheck, step } from '../steps/step.ts';
import { disableUnitStep } from '../steps/unit.ts';

/** Returns the saved state about the leaving peer `id`, which can't be read after its reset, and the new peer list. */
const saveLeavingPeer = (context: CheckContext, ids: readonly HostAddress[], id: HostAddress): SavedState => {
  const { report } = lookUpHost(context, id);
  return {
    ...changeState.write({
      absentPeers: findSilentPeers(context, ids),
      peerList: peerListWithout(context, ids, id),
      confirmWord: confirmationName(context, id),
    }),
    ...removalState.write({
      peerName: report?.name ?? null,
      ownedRanges: report === null ? [] : formatOwnedRanges(report, report.name),
      containers: attachedContainers(context, id)
        .slice(0, 50)
        .map(({ name }) => name),
    }),
    ...captureConnectTargets(context, id, ids),
  };
};

/** Builds the steps of `remove`: disable and reset weave on the host, forget it on the other peers, and retire its file. */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { target } = plan;
  const id = target.address;
  const ids = hostAddresses(plan.others);
  const all = [...ids, id];
  return {
    title: `Remove ${id}`,
    steps: (saved) => [
      preCheck({
        why: `The other peers must be able to take over the addresses of ${id}.`,
        preconditions: [
          notLastPeer(id, ids),
          runsForHandover(id),
          canHandOverAddresses(id, ids),
          ...warnOfAbsentPeers(ids),
          ...clusterHealthy(all),
          peersComeFromFile(ids),
          peerListsComplete(ids, { leaving: id }),
          allPeerListsEditable(ids),
          ...canRunAsRoot(id),
          dockerCompatible(id),
          warnIfNoUnit(id),
          warnOfContainersAtReset(id),
        ],
        saveState: (context) => saveLeavingPeer(context, ids, id),
      }),
      disableUnitStep(target, {
        why: 'Otherwise a reboot would bring it back as a cluster of its own. Weave keeps running for now.',
        preconditions: [warnIfNoUnit(id)],
      }),
      step({
        id: 'reset',
        title: `Reset weave on ${id}`,
        why: 'Its addresses go to another peer, its containers lose the weave network.',
        on: id,
        preconditions: [
          notLastPeer(id, ids),
          runsForHandover(id),
          canHandOverAddresses(id, ids),
          noPartition(all),
          sameRing(all),
          noPendingAllocations(all),
          unitDisabled(id),
          warnIfNoUnit(id),
        ],
        action: commandAction(() => weaveReset(target), [EXIT_WOULD_RESTART]),
        postconditions: [
          addressesHandedOver(id, ids),
          goneFromMesh(id, ids),
          weaveFullyRemoved(id),
          unitDisabled(id),
        ],
        timeout: 60_000,
        stableFor: 30_000,
        confirm: { kind: 'type', word: changeState.read(saved).confirmWord ?? id },
        undo: cannotUndo('To have the peer back, add it again.'),
      }),
      ...forgetSteps(plan, saved),
      retireEnvironmentFileStep(plan),
      finalCheck({
        preconditions: [
          addressesHandedOver(id, ids),
          goneFromMesh(id, ids),
          ...clusterSettled(ids),
          warnOfOutdatedPeerLists(),
        ],
      }),
    ],
  };
};

/** Removes a running peer, as *Removing a Peer* in Weave's guide describes. The other peers verify each result. */
export const removePeer = defineProcedure({
  kind: 'remove-peer',
  command: 'remove',
  description: 'remove a running peer',
  scope: 'host',
  key: { name: 'd' },
  effect: 'removes',
  build: buildChecklist,
});
