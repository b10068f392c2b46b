import { hostRef, msg } from '../../base/text/message.ts';
import { checkOfHost } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { warnOfOutdatedPeerLists } from '../checks/membership/peer-lists.ts';
import { canHandOverAddresses, runsForHandover } from '../checks/network/links.ts';
import { type Checklist, defineProcedure, type TargetedInput } from '../procedure.ts';
import { describeAftermath } from '../steps/aftermath.ts';
import { preCheck } from '../steps/builders.ts';
import { joinCluster } from '../steps/join.ts';
import { leaveCluster } from '../steps/leave.ts';
import { shownAfter } from '../steps/look-ahead.ts';
import type { AddressChoice } from '../steps/peer-entries.ts';
import { askedWithLists, captureConnectTargets, forgetSteps, unlistSteps } from '../steps/peer-lists.ts';
import { beforeRetiring, retireFilesSteps } from '../steps/retire.ts';
import { hostAddresses } from '../steps/step.ts';
import { replaceParams } from './params/peer-name.ts';

/**
 * Builds the steps that replace a running peer. The new host joins first, so the cluster never has fewer peers than
 * before, and the old one is untouched if the new one fails.
 */
const buildChecklist = (plan: TargetedInput<AddressChoice>): Checklist => {
  const { id: run, target, newHosts, others } = plan;
  const oldHost = target.address;
  const [newHost] = hostAddresses(newHosts);
  const join = joinCluster({
    run,
    members: [...others, target],
    newHosts,
    leaving: oldHost,
    addressChoice: plan.params,
  });
  const remaining = [...others, ...join.hosts];
  const afterJoin = { ...plan, others: remaining };
  const leave = leaveCluster(target, hostAddresses(remaining));
  return {
    title: msg`Replace ${hostRef(oldHost)} with ${hostRef(newHost)}`,
    about: [
      msg`${hostRef(newHost)} joins first. ${hostRef(oldHost)} is not touched until ${hostRef(newHost)} is linked and its traffic is tested.`,
    ],
    aboutHosts: join.describe,
    hosts: [...others, target, ...join.hosts],
    wayBack: newHost ? { kind: 'remove-peer', target: newHost, before: 'disable' } : undefined,
    afterwards: (saved) => describeAftermath(saved, oldHost),
    steps: (saved) => [
      beforeRetiring(
        plan,
        preCheck({
          why: msg`The cluster must be healthy, ${hostRef(newHost)} clean and reachable, and ${hostRef(oldHost)} able to leave.`,
          preconditions: [
            runsForHandover(oldHost),
            // The only peer of a cluster hands its addresses over to the new one.
            ...(others.length > 0 ? [canHandOverAddresses(oldHost, hostAddresses(others))] : []),
            ...join.clusterChecks,
            ...join.hostChecks,
            ...leave.hostChecks.map((hostCheck) => checkOfHost(oldHost, hostCheck)),
          ],
          expects: join.expects,
          saveState: (context) => ({ ...join.saveState(context), ...leave.saveState(context) }),
        }),
      ),
      ...join.configure(saved),
      // How the new peer connects to the old one is known only once it runs.
      ...join.start(saved, {
        saveState: (context) => captureConnectTargets(context, oldHost, hostAddresses(remaining)),
      }),
      leave.turn(saved, [oldHost, ...hostAddresses(newHosts)]),
      // The new host lists the old one until now.
      ...unlistSteps(afterJoin, saved).map((step) =>
        shownAfter(
          step,
          join.configure(saved),
          (context) => lookUpHost(context, step.on ?? '').container?.status === 'absent',
        ),
      ),
      ...askedWithLists([...forgetSteps(afterJoin, saved), ...join.connect(saved)]),
      ...leave.cleanUp(saved, retireFilesSteps(plan, saved)),
      leave.finalStep(saved, [...leave.finalChecks, ...join.finalChecks, warnOfOutdatedPeerLists()]),
    ],
  };
};

/**
 * Replaces a running peer with another host. For a dead one, the same command runs a procedure of
 * `replace-dead.ts`.
 */
export const replacePeer = defineProcedure({
  kind: 'replace-peer',
  command: 'replace',
  description: 'replace a running, dead or reinstalled peer',
  phrase: (host, [newHost]) => (host === null ? 'replace a peer' : `replace ${host} with ${newHost}`),
  scope: 'member',
  newHosts: 'one',
  key: { name: 'X' },
  effect: 'removes',
  params: replaceParams,
  build: buildChecklist,
});
