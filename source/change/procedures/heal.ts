import { hostsWithVerb, listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { findSides } from '../../cluster/ipam/sides.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { clusterSettled, ownersReachable, sameRing } from '../checks/addresses/addresses.ts';
import {
  keptSideHasAddresses,
  noStrangerOnResetSide,
  oldDataGone,
  type Split,
  sideStopped,
  sidesAsPlanned,
  unlessJoined,
  warnIfLargerSideIsReset,
} from '../checks/addresses/sides.ts';
import { combineChecks, mandatory, onlyInPlan } from '../checks/check.ts';
import { peersComeFromFile } from '../checks/config/startup.ts';
import { confirmationName } from '../checks/host-lookup.ts';
import { canRunAsRoot, dockerRuns, hostsReachable, weaveFullyRemoved } from '../checks/hosts.ts';
import { peerNamesUnique, sameNetworkSettings, warnOfAbsentPeers } from '../checks/membership/peers.ts';
import { linksComeBack } from '../checks/network/closed-ports.ts';
import { warnOfContainersAtReset } from '../checks/network/containers.ts';
import { noPartition, stoppedPeerGoneFromMesh } from '../checks/network/links.ts';
import { reachesRunningPeers } from '../checks/network/network.ts';
import { checkRule } from '../checks/reports.ts';
import { lockHeldOn, managedBySystemd, unitRuns, weaveStopped } from '../checks/service/service.ts';
import { willStart, willStillStart } from '../checks/service/start.ts';
import { type Checklist, defineProcedure, type ProcedureInput } from '../procedure.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { checkStep, finalCheck, perPeerFields, preCheck } from '../steps/builders.ts';
import { completePeerListStep } from '../steps/correct-peer-lists.ts';
import { comesBackAfterWipe, joinAfterWipeChecks, joinAfterWipeStep, wipeStep } from '../steps/reset.ts';
import { stopStep } from '../steps/restart.ts';
import { hostAddresses, requireHost, type Step } from '../steps/step.ts';
import { type HealParams, healParams } from './params/heal.ts';

// In a split cluster, several groups of peers ("sides") have each divided the IP range among themselves, and refuse
// each other. `heal` keeps one side, and deletes weave's data on all other peers, so that they can join it.

/** Returns the id, title and group of a step such as "Stop weave on h4", which each peer to reset gets. */
const sideFields = (groupId: string, verb: string, { address }: HostConfig) =>
  perPeerFields(
    groupId,
    address,
    (who) => msg`${verb} weave on ${who}`,
    (who) => msg`${verb.toLowerCase()} ${who}`,
  );

/**
 * Returns the checks that the kept side has addresses, agrees on them, and is connected. `byTokens` compares only who
 * owns which addresses. Without it, `sameRing` would fail because of the split itself.
 */
const keptSideChecks = (split: Split) => [
  keptSideHasAddresses(split),
  mandatory(sameRing(split.kept, { byTokens: true })),
  noPartition(split.kept),
];

/** Describes the start of a reset peer for the checks: it must link with the kept side, while its own side is down. */
const rejoinPlan = (peer: HostConfig, { kept, reset }: Split) => ({
  peer,
  others: kept,
  absent: reset.filter((id) => id !== peer.address),
});

function healPreCheck(split: Split): Step {
  const { kept, reset } = split;
  const all = [...kept, ...reset];
  const names = listHosts(reset);
  return preCheck({
    why: msg`The kept side must agree, and ${names} must be able to join it.`,
    preconditions: [
      sidesAsPlanned(split),
      ...keptSideChecks(split),
      noStrangerOnResetSide(split),
      warnIfLargerSideIsReset(split),
      ...warnOfAbsentPeers(kept, () => 'It is left alone. If it has the old data, heal again later.'),
      mandatory(hostsReachable(reset)),
      // `onlyInPlan` marks checks whose facts only a plan reads. They don't decide whether `heal` is suggested.
      ...canRunAsRoot(...reset).filter((check) => check.onlyInPlan),
      onlyInPlan(dockerRuns(...reset)),
      combineChecks('under-unit', msg`The unit runs weave on ${names}`, reset.map(managedBySystemd)),
      peersComeFromFile(reset, { isComplete: false }),
      ...willStart(reset),
      linksComeBack(reset, all),
      onlyInPlan(reachesRunningPeers(reset, kept)),
      peerNamesUnique(all),
      ...sameNetworkSettings(kept),
      checkRule(passwordRule, all),
      warnOfContainersAtReset(...reset),
    ],
    expects: { hosts: kept, answer: 'weave' },
    saveState: (context) => changeState.write({ confirmWord: confirmationName(context, reset[0] ?? '') }),
  });
}

/** Returns the step in which the operator gives up the containers of the side to reset. */
function confirmResetStep(split: Split, saved: SavedState): Step {
  const { reset } = split;
  const names = listHosts(reset);
  return checkStep({
    id: 'give-up-side',
    title: msg`Confirm the reset of ${names}`,
    why: 'The next steps stop weave there, delete its data, and start it again.',
    preconditions: keptSideChecks(split),
    confirmWord: changeState.read(saved).confirmWord ?? reset[0] ?? '',
    action: {
      kind: 'human',
      instruction: msg`Check that you can do without the containers on ${names}. They lose their weave addresses for good.`,
      when: msg`${hostsWithVerb(reset, 'is', 'are')} the side to reset`,
    },
  });
}

function stopSideStep(peer: HostConfig, split: Split): Step {
  const { kept } = split;
  const id = peer.address;
  return stopStep(
    { peer, others: kept },
    {
      ...sideFields('stop', 'Stop', peer),
      why: 'The whole side stops first, so that none of it can hand the old data back.',
      preconditions: [
        ...keptSideChecks(split),
        noStrangerOnResetSide(split),
        managedBySystemd(id),
        ...joinAfterWipeChecks(rejoinPlan(peer, split)),
        ...willStillStart(id),
        lockHeldOn(id),
      ],
      // A peer that reboots after its reset joins the kept side by itself, and must not be stopped again.
      postconditions: [weaveStopped(id), stoppedPeerGoneFromMesh(id, kept)].map((check) =>
        unlessJoined(id, split, check),
      ),
    },
  );
}

/** Returns the step that deletes weave's data on the peer at `index` of the side. */
function wipeSideStep(peer: HostConfig, index: number, resetSide: readonly HostConfig[], split: Split): Step {
  const { kept, reset } = split;
  // After the first reset there is no way back, so that step also checks the rest of the side.
  const restOfSideComesBack = () =>
    combineChecks('side-comes-back', msg`Weave on ${listHosts(reset)} will start, and join the kept side`, [
      ...resetSide.slice(1).flatMap((later) => comesBackAfterWipe(rejoinPlan(later, split))),
      reachesRunningPeers(reset, kept),
    ]);
  return wipeStep(peer, {
    ...sideFields('wipe', 'Reset', peer),
    preconditions: [
      ...keptSideChecks(split),
      sideStopped(resetSide.slice(index), split),
      ...comesBackAfterWipe(rejoinPlan(peer, split)),
      ...(index === 0 ? [restOfSideComesBack()] : []),
    ],
    postconditions: [unlessJoined(peer.address, split, weaveFullyRemoved(peer.address))],
  });
}

/** Returns the step that starts the peer at `index` of the side. Those before it have joined already. */
function rejoinStep(peer: HostConfig, index: number, split: Split): Step {
  const { kept, reset } = split;
  const restart = { peer, others: [...kept, ...reset.slice(0, index)] };
  return joinAfterWipeStep(restart, {
    ...sideFields('start', 'Start', peer),
    why: 'It joins the kept side, and gets the address data from there.',
    preconditions: [
      ...keptSideChecks(split),
      oldDataGone(reset.slice(index), split),
      ...joinAfterWipeChecks(rejoinPlan(peer, split)),
    ],
  });
}

/**
 * Builds the steps of `heal`: complete PEERS, stop the whole side, reset each of its peers, and start one
 * after the other. A peer that comes back empty takes the first address data that it meets, so none starts
 * while old data is left.
 */
const buildChecklist = ({
  id: runId,
  members,
  knownHosts,
  params,
}: ProcedureInput<HealParams>): Checklist => {
  const { reset } = params;
  const resetSide = reset.map((id) => requireHost([...members, ...knownHosts], id));
  const keptSide = members.filter(({ address }) => !reset.includes(address));
  const kept = hostAddresses(keptSide);
  const all = [...kept, ...reset];
  const split = { kept, reset };
  const names = listHosts(reset);
  return {
    title: 'Heal the split',
    about: [msg`Reset ${names}. Keep ${listHosts(kept)}, where weave keeps running.`],
    hosts: [...keptSide, ...resetSide],
    resetHosts: reset,
    steps: (saved) => [
      healPreCheck(split),
      ...resetSide.map((peer) => completePeerListStep(runId, peer, all)),
      // On the kept side the step is optional. The text says what a skip means.
      ...keptSide.map((peer) => completePeerListStep(runId, peer, all, 'it only dials fewer peers')),
      confirmResetStep(split, saved),
      {
        lockstep: resetSide.map((peer, index) => ({
          stop: stopSideStep(peer, split),
          work: [wipeSideStep(peer, index, resetSide, split)],
          start: rejoinStep(peer, index, split),
        })),
      },
      finalCheck({
        preconditions: [
          combineChecks(
            'unit-runs',
            msg`Weave runs on ${names}`,
            reset.map((id) => unitRuns(id)),
          ),
          ...clusterSettled(all, sameRing(all, { byTokens: true })),
          ownersReachable(all),
        ],
      }),
    ],
  };
};

/** Heals a cluster whose peers were seeded apart: one side is kept, and all others are reset and join it. */
export const healSplit = defineProcedure({
  kind: 'heal-split',
  command: 'heal',
  description: 'heal a split: reset the smaller side, and join it again',
  phrase: () => 'heal the split',
  scope: 'cluster',
  key: { name: 'H', isOffered: (view) => findSides(view).length > 0 },
  effect: 'resets',
  params: healParams,
  build: buildChecklist,
});
