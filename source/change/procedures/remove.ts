import { hostRef, joinMessages, msg } from '../../base/text/message.ts';
import { clusterHealthy, clusterSettled } from '../checks/addresses/addresses.ts';
import { peersComeFromFile } from '../checks/config/startup.ts';
import { weaveFullyRemoved } from '../checks/hosts.ts';
import {
  allPeerListsEditable,
  peerListsComplete,
  warnOfOutdatedPeerLists,
} from '../checks/membership/peer-lists.ts';
import { warnOfAbsentPeers } from '../checks/membership/peers.ts';
import { savePeerListWithout } from '../checks/membership/removal-lists.ts';
import { unitDisabled } from '../checks/service/service.ts';
import { type Checklist, defineProcedure, type TargetedInput } from '../procedure.ts';
import { describeAftermath } from '../steps/aftermath.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { leaveCluster } from '../steps/leave.ts';
import { describePasswordOutside } from '../steps/password-outside.ts';
import { askedWithLists, forgetSteps, unlistSteps } from '../steps/peer-lists.ts';
import { beforeRetiring, retireFilesSteps } from '../steps/retire.ts';
import { hostAddresses } from '../steps/step.ts';

/** Builds the steps that remove the last peer. No other can verify the result, so the host itself must show it. */
function lastPeerChecklist(plan: TargetedInput): Checklist {
  const id = plan.target.address;
  const leave = leaveCluster(plan.target, []);
  return {
    title: msg`Remove ${hostRef(id)}, the last peer`,
    about: ['This ends the cluster.'],
    afterwards: (saved) =>
      joinMessages(
        [
          'The cluster is retired. Take it out of your config and your monitoring.',
          describePasswordOutside(saved, id, "Don't use it again.") ?? [],
        ].flat(),
      ),
    steps: (saved) => [
      beforeRetiring(
        plan,
        preCheck({
          why: msg`No other peer may depend on ${hostRef(id)}.`,
          preconditions: [...leave.handoverChecks, ...leave.hostChecks],
          saveState: leave.saveState,
        }),
      ),
      leave.turn(saved),
      ...leave.cleanUp(saved, retireFilesSteps(plan, saved)),
      finalCheck({ preconditions: [weaveFullyRemoved(id), unitDisabled(id)] }),
    ],
  };
}

/**
 * Builds the steps of `remove`: disable and reset weave on the host, forget it on the other peers, and retire
 * its file.
 */
const buildChecklist = (plan: TargetedInput): Checklist => {
  if (plan.others.length === 0) return lastPeerChecklist(plan);
  const id = plan.target.address;
  const others = hostAddresses(plan.others);
  const leave = leaveCluster(plan.target, others);
  return {
    title: msg`Remove ${hostRef(id)}`,
    afterwards: (saved) => describeAftermath(saved, id),
    steps: (saved) => [
      beforeRetiring(
        plan,
        preCheck({
          why: msg`The other peers must be able to take over the addresses of ${hostRef(id)}.`,
          preconditions: [
            ...leave.handoverChecks,
            ...warnOfAbsentPeers(others),
            ...clusterHealthy([...others, id]),
            peersComeFromFile(others),
            peerListsComplete(others, { leaving: id }),
            allPeerListsEditable(others),
            ...leave.hostChecks,
          ],
          expects: { hosts: others, answer: 'weave' },
          saveState: (context) => ({
            ...savePeerListWithout(context, others, id),
            ...leave.saveState(context),
          }),
        }),
      ),
      leave.turn(saved),
      ...unlistSteps(plan, saved),
      ...askedWithLists(forgetSteps(plan, saved)),
      ...leave.cleanUp(saved, retireFilesSteps(plan, saved)),
      leave.finalStep(saved, [...leave.finalChecks, ...clusterSettled(others), warnOfOutdatedPeerLists()]),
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
