import { hostRef, msg } from '../../base/text/message.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { removeTombstones, tombstonesUnchangedCodes } from '../../remote/tombstones.ts';
import { isPeerName } from '../../remote/weave.ts';
import { clusterSettled, ownersReachable, sameRing } from '../checks/addresses/addresses.ts';
import { captureBeforeRestart } from '../checks/addresses/addresses-at-restart.ts';
import { startsWithSameRange } from '../checks/addresses/range.ts';
import { onlyInPlan } from '../checks/check.ts';
import { confirmationName } from '../checks/host-lookup.ts';
import { canRunAsRoot, dockerRuns, weaveFullyRemoved } from '../checks/hosts.ts';
import {
  noPendingAllocations,
  peerNamesUnique,
  sameNetworkSettings,
  warnOfAbsentPeers,
} from '../checks/membership/peers.ts';
import {
  dataIsStale,
  inNoOtherCluster,
  noAddressesOrphaned,
  notLargerSide,
  othersAgreeOnRing,
  othersAreMajority,
  othersConnected,
  type ResetTarget,
  withStopAllowed,
} from '../checks/membership/reset.ts';
import { hasNoTombstone, tombstonedNames } from '../checks/membership/tombstones.ts';
import { linksComeBack } from '../checks/network/closed-ports.ts';
import { warnOfContainersAtReset } from '../checks/network/containers.ts';
import {
  fullMesh,
  linkedWithAllPeers,
  noPartition,
  stoppedPeerGoneFromMesh,
} from '../checks/network/links.ts';
import { checkRule } from '../checks/reports.ts';
import {
  lockHeldOn,
  managedBySystemd,
  unitDisabled,
  unitRuns,
  warnIfNoUnit,
  weaveStillStopped,
} from '../checks/service/service.ts';
import { willReset, willStart, willStillStart } from '../checks/service/start.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { changeState, hostState, type SavedState } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import { describeAftermath } from '../steps/aftermath.ts';
import { finalCheck, perPeerFields, preCheck, step } from '../steps/builders.ts';
import {
  comesBackAfterWipe,
  joinAfterWipeChecks,
  joinAfterWipeStep,
  stillWiped,
  wipeStep,
} from '../steps/reset.ts';
import { stopStep } from '../steps/restart.ts';
import { beforeRetiring, retireFilesSteps } from '../steps/retire.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import { nothingToUndo } from '../steps/undo.ts';
import { disableUnitStep } from '../steps/unit.ts';

// `reset` is for a host whose weave has stale address data, as when a peer that was removed as dead comes back. The
// host is a "member" if PEERS lists it, and nobody has begun to remove it. A member joins again after its reset, and any other host stays
// out.

/** Returns the checks that the other peers form one healthy cluster, so that the target is the one to reset. */
const otherPeersChecks = (resetTarget: ResetTarget) => [
  inNoOtherCluster(resetTarget),
  notLargerSide(resetTarget),
  othersAgreeOnRing(resetTarget),
  othersConnected(resetTarget),
];

/** Returns the checks that a member will start and join the others after its reset. */
function canRejoinChecks(target: HostConfig, { id, others }: ResetTarget) {
  const all = [...others, id];
  return [
    ...joinAfterWipeChecks({ peer: target, others }),
    // The reset may be the repair of a start that has failed.
    ...willStart([id]).filter((check) => check.id !== 'last-start'),
    linksComeBack([id], all),
    peerNamesUnique(all),
    ...sameNetworkSettings(all),
    checkRule(passwordRule, all),
  ];
}

const mayDeleteData = (resetTarget: ResetTarget) => [
  ...otherPeersChecks(resetTarget),
  othersAreMajority(resetTarget),
  dataIsStale(resetTarget),
  noAddressesOrphaned(resetTarget),
];

function resetPreCheck(target: HostConfig, resetTarget: ResetTarget): Step {
  const { id, others, member } = resetTarget;
  return preCheck({
    why: msg`The other peers must agree, and ${hostRef(id)} must differ from them.`,
    preconditions: [
      ...mayDeleteData(resetTarget).map((check) => withStopAllowed(resetTarget, check, 'warn')),
      ...warnOfAbsentPeers(others, () => 'This change leaves it alone.'),
      ...canRunAsRoot(id),
      onlyInPlan(dockerRuns(id)),
      managedBySystemd(id),
      lockHeldOn(id),
      ...(member ? canRejoinChecks(target, resetTarget) : [warnIfNoUnit(id), ...willReset(id)]),
      warnOfContainersAtReset(id),
    ],
    expects: { hosts: others, answer: 'weave' },
    saveState: (context) => ({
      ...changeState.write({ confirmWord: confirmationName(context, id) }),
      ...captureBeforeRestart(context, id, others),
    }),
  });
}

/** Returns the final checks for a member, which must be a peer again. */
function rejoinedChecks({ id, others }: ResetTarget) {
  const all = [...others, id];
  return [
    unitRuns(id),
    linkedWithAllPeers(id, others),
    // `byTokens` compares only who owns which addresses, and ignores the errors of connections.
    ...clusterSettled(all, sameRing(all, { byTokens: true })),
    ownersReachable(all),
  ];
}

/** Returns the final checks for a removed host, which must stay out. */
function stayedOutChecks(resetTarget: ResetTarget) {
  const { id, others } = resetTarget;
  return [
    weaveFullyRemoved(id),
    unitDisabled(id),
    stoppedPeerGoneFromMesh(id, others),
    othersAgreeOnRing(resetTarget),
    noPartition(others),
    fullMesh(others),
    noPendingAllocations(others),
  ];
}

/**
 * Builds the steps of `reset`: stop weave, delete its data, start it again if the host is a member, and delete its
 * tombstones.
 */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { members, target, others: otherHosts } = plan;
  const id = target.address;
  const others = hostAddresses(otherHosts);
  // `otherHosts` is `members` without the target, so it is shorter only if the target is a member.
  const member = otherHosts.length < members.length;
  const resetTarget: ResetTarget = { id, others, member };
  const restart = { peer: target, others };
  const othersAreSound = otherPeersChecks(resetTarget);
  const disable = disableUnitStep(target, {
    why: 'Otherwise a reboot would bring it back once more.',
    preconditions: [inNoOtherCluster(resetTarget), lockHeldOn(id)],
  });
  const stop = stopStep(restart, {
    isUrgent: true,
    staysStopped: !member,
    why: 'It hands out no more addresses then. The other peers keep running.',
    preconditions: [
      ...[...othersAreSound, noAddressesOrphaned(resetTarget)].map((check) =>
        withStopAllowed(resetTarget, check, 'pass'),
      ),
      managedBySystemd(id),
      ...(member ? [...willStillStart(id), startsWithSameRange(id)] : []),
      lockHeldOn(id),
    ],
  });
  const wipe = (saved: SavedState) =>
    wipeStep(target, {
      preconditions: [
        ...othersAreSound,
        noAddressesOrphaned(resetTarget),
        weaveStillStopped(target),
        ...(member ? comesBackAfterWipe(restart) : [unitDisabled(id)]),
      ],
      confirmWord: changeState.read(saved).confirmWord ?? id,
    });
  const start = joinAfterWipeStep(restart, {
    preconditions: [...othersAreSound, stillWiped(id), ...joinAfterWipeChecks(restart)],
    title: msg`Start weave on ${hostRef(id)} to rejoin the cluster`,
    label: msg`start ${hostRef(id)}`,
    why: msg`${hostRef(id)} is still in PEERS, so it becomes a peer again, with new data. To keep it out, remove it afterwards.`,
  });
  return {
    title: msg`Reset stale peer ${hostRef(id)}`,
    afterwards: (saved) => describeAftermath(saved, id),
    steps: (saved) => [
      member ? resetPreCheck(target, resetTarget) : beforeRetiring(plan, resetPreCheck(target, resetTarget)),
      member ? { stop, work: [wipe(saved)], start } : { stop, work: [disable, wipe(saved)] },
      ...(member ? [] : retireFilesSteps(plan, saved)),
      ...otherHosts.map((peer) => removeTombstonesStep(peer, id)),
      finalCheck({ preconditions: member ? rejoinedChecks(resetTarget) : stayedOutChecks(resetTarget) }),
    ],
  };
};

/** Returns the step that deletes the tombstones of the host `id` on `peer`. */
const removeTombstonesStep = (peer: HostConfig, id: HostAddress): Step => {
  const on = peer.address;
  return step({
    ...perPeerFields(
      'unmark',
      on,
      (who) => msg`Unmark ${hostRef(id)} as removed on ${who}`,
      msg`unmark ${hostRef(id)}`,
    ),
    why: 'Its stale data is gone, so nobody needs a warning any more.',
    optional: msg`a peer with the mark keeps warning of ${hostRef(id)}`,
    preconditions: [...canRunAsRoot(on), lockHeldOn(on)],
    action: commandAction(
      (context) => {
        // Tombstones go by peer name. Include the name that the host had before its reset, if the pre-check saved one.
        const savedNames = [hostState.read(context.saved, id).peerName ?? ''].filter(isPeerName);
        const names = [...new Set([...tombstonedNames(context, on, id), ...savedNames])];
        return names.length === 0 ? null : removeTombstones(peer, names);
      },
      { unchanged: tombstonesUnchangedCodes },
    ),
    postconditions: [hasNoTombstone(on, id)],
    undo: nothingToUndo('the mark is only a warning'),
  });
};

/** Deletes the stale data of a peer. A member then joins again, and a removed host that came back stays out. */
export const resetPeer = defineProcedure({
  kind: 'wipe-peer',
  command: 'reset',
  description: 'reset a peer that came back with old data',
  scope: 'host',
  key: { name: 'W' },
  effect: 'resets',
  members: 'staying',
  runsWithoutMajority: true,
  build: buildChecklist,
});
