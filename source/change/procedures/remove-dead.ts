import type { PeerName } from '../../weave/peer-report.ts';
import { clusterSettled } from '../checks/addresses.ts';
import { deadHostNotBack, noPeerSeesDeadHost, refusesSsh, warnIfSshRefused } from '../checks/dead-host.ts';
import { fullMesh } from '../checks/links.ts';
import { peerListsComplete, peerListWithout, warnOfOutdatedPeerLists } from '../checks/peer-lists.ts';
import { notLastPeer, peerNamesUnique, sameNetworkSettings } from '../checks/peers.ts';
import { addressesTakenOver, safeToRunRmpeer } from '../checks/rmpeer.ts';
import { lockHeldOn, unitDisabled } from '../checks/service.ts';
import { peersComeFromFile } from '../checks/startup.ts';
import type { Checklist, ProcedureInput, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { changeState, removalState } from '../saved-state.ts';
import { captureConnectTargets, forgetSteps } from '../steps/peer-lists.ts';
import { addTombstoneStep, captureDeadPeer, confirmDeadStep, rmpeerStep } from '../steps/rmpeer.ts';
import { finalCheck, hostAddresses, preCheck } from '../steps/step.ts';
import { disableUnitStep } from '../steps/unit.ts';

/** Builds the steps of `remove-dead`: confirm that the host is dead, write tombstones, run rmpeer, and forget the peer. */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { target, others } = plan;
  const id = target.address;
  const ids = hostAddresses(others);
  const removal = { run: plan.id, id, others };
  return {
    title: `Remove dead peer ${id}`,
    afterwards: `Reset ${id} before weave ever starts there again: it still has its old data.`,
    steps: (saved) => [
      preCheck({
        why: `Nobody may see ${id} any more, and all other peers must agree on its addresses.`,
        preconditions: [
          notLastPeer(id, ids),
          ...safeToRunRmpeer(id, ids, plan.id),
          warnIfSshRefused(id),
          fullMesh(ids),
          peerNamesUnique(ids),
          ...sameNetworkSettings(ids),
          peersComeFromFile(ids),
          peerListsComplete(ids, { leaving: id }),
        ],
        saveState: (context) => ({
          ...captureDeadPeer(context, ids, id),
          ...removalState.write({ refusedSsh: refusesSsh(context, id) ? [id] : [] }),
          ...changeState.write({ peerList: peerListWithout(context, ids, id) }),
          ...captureConnectTargets(context, id, ids),
        }),
      }),
      confirmDeadStep(id, ids, saved),
      disableUnitStep(target, {
        why: 'Otherwise a reboot would bring it back, and it would take its old addresses.',
        optional: 'only if the host will be deleted or reinstalled',
        orAway: true,
      }),
      ...others.map((peer) => addTombstoneStep(removal, peer, saved)),
      rmpeerStep(removal, saved),
      ...forgetSteps(plan, saved),
      disableUnitStep(target, {
        id: 'disable-again',
        title: `Disable weave at boot on ${id}: it is back`,
        why: `${id} came back during this change, and still has its old data.`,
        optional: 'only if the host will be deleted or reinstalled',
        preconditions: [lockHeldOn(id)],
        orAway: true,
      }),
      finalCheck({
        why: `If ${id} ever comes back, reset it first: weave-console reset ${id}.`,
        preconditions: [
          addressesTakenOver(id, ids),
          noPeerSeesDeadHost(id, ids),
          deadHostNotBack(id),
          unitDisabled(id, { orAway: true }),
          ...clusterSettled(ids),
          warnOfOutdatedPeerLists(),
        ],
      }),
    ],
  };
};

/**
 * Builds the steps that reclaim the addresses of a peer name that no host has any more. PEERS, links and units stay as
 * they are.
 */
const buildForOldName = ({ id: run, members }: ProcedureInput, name: PeerName): Checklist => {
  const ids = hostAddresses(members);
  const removal = { run, id: name, others: members };
  return {
    title: `Remove old name ${name}`,
    steps: (saved) => [
      preCheck({
        why: 'No peer may have or see this name, and all must agree on its addresses.',
        preconditions: [
          ...safeToRunRmpeer(name, ids, run),
          fullMesh(ids),
          peerNamesUnique(ids),
          peerListsComplete(ids),
        ],
        saveState: (context) => captureDeadPeer(context, ids, name),
      }),
      confirmDeadStep(name, ids, saved),
      ...members.map((peer) => addTombstoneStep(removal, peer, saved)),
      rmpeerStep(removal, saved),
      finalCheck({
        preconditions: [addressesTakenOver(name, ids), noPeerSeesDeadHost(name, ids), ...clusterSettled(ids)],
      }),
    ],
  };
};

/** Removes a dead peer: one of the other peers runs `weave rmpeer`, once, and gets its addresses. */
export const removeDeadPeer = defineProcedure({
  kind: 'reclaim-peer',
  command: 'remove-dead',
  alias: 'reclaim',
  description: 'remove a dead peer; the others take over its addresses',
  phrase: (host) => (host === null ? 'remove a dead peer' : `remove dead peer ${host}`),
  scope: 'host',
  key: { name: 'D' },
  effect: 'removes',
  runsWithoutMajority: true,
  buildForOldName,
  build: buildChecklist,
});
