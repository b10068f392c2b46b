import { listHosts } from '../../base/text/formatting.ts';
import { commandLines, type Message, msg } from '../../base/text/message.ts';
import { formatLine, renderLines } from '../../base/text/render.ts';
import { describeGaps } from '../../cluster/describe/gaps.ts';
import { hasAddressConflict } from '../../cluster/ipam/quorum.ts';
import { describeUntested } from '../../cluster/traffic/describe.ts';
import { cutOffContainersTitle } from '../../cluster/traffic/failures.ts';
import { type TrafficTest, trafficVerdict } from '../../cluster/traffic/traffic-test.ts';
import { relinkCommands } from '../../host/containers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { describeLostAdditions } from '../applications/additions/describe.ts';
import { describeMissingApplications, describeUncompared } from '../applications/problems.ts';
import type { CheckContext } from '../checks/check.ts';
import { isSeen } from '../checks/host-lookup.ts';
import { gapsOfHosts } from '../checks/hosts.ts';
import { attachedContainers } from '../checks/network/containers.ts';
import {
  describeTrafficFaults,
  describeUnproved,
  trafficAsBefore,
  withoutContainerFaults,
  withoutHosts,
} from '../checks/network/traffic.ts';
import { warnOfNewFallbacks } from '../checks/network/transport.ts';
import { changeState, endState, type SavedState } from '../saved-state.ts';
import { alsoSaving } from '../steps/builders.ts';
import type { Step } from '../steps/step.ts';
import { type Turn, wipedHosts } from '../steps/turn.ts';
import { MAX_TEST_AGE } from './proof.ts';
import type { TrafficScope } from './scope.ts';

// The traffic test of the final check, and what it leaves on record.

/**
 * Says which members a test has not proved although other peers see them. Without that, no change is "done". A peer
 * that nobody sees has no traffic to prove, unless it is the only one, or has come back without the steps that it missed.
 */
function describeUnprovedMembers(
  test: TrafficTest,
  { before, after: members }: TrafficScope,
  context: CheckContext,
): readonly Message[] {
  const { leftOutHosts = [] } = changeState.read(context.saved);
  const isBack = (id: HostAddress) =>
    leftOutHosts.includes(id) && before.includes(id) && test.hosts.some((host) => host.id === id);
  const unseen = members.length > 1 ? members.filter((id) => !isSeen(context, id) && !isBack(id)) : [];
  const ofSeen = withoutHosts(test, unseen);
  const leftOut = members.filter((id) => isSeen(context, id) && test.hosts.every((host) => host.id !== id));
  const reasons = [...describeUntested(ofSeen)];
  const isExplained = reasons.length > 0 || describeTrafficFaults(ofSeen, context).length > 0;
  if (!isExplained && ofSeen.hosts.length > 0 && trafficVerdict(ofSeen) !== 'ok')
    reasons.push(describeUnproved(ofSeen));
  if (leftOut.length > 0)
    reasons.push(
      msg`The traffic of ${listHosts(leftOut)} is not known: weave there is linked to other peers, but was left out of the test.`,
    );
  return reasons;
}

/** Says why a test doesn't prove that the containers of all these members can talk; nothing if it does. */
function describeMissingProof(
  test: TrafficTest,
  members: readonly HostAddress[],
  { view }: CheckContext,
): readonly Message[] {
  const leftOut = members.filter((id) => test.hosts.every((host) => host.id !== id));
  const reasons: Message[] = [];
  if (leftOut.length > 0) reasons.push(msg`The traffic test left out ${listHosts(leftOut)}.`);
  if (trafficVerdict(test) !== 'ok') reasons.push(describeUnproved(test));
  if (hasAddressConflict(view))
    reasons.push('Two containers may have the same address, which a traffic test does not show.');
  return reasons;
}

/** Names the containers that a new host has brought along, and that are not on its new bridge. No baseline has them. */
function describeLeftOff(context: CheckContext, id: HostAddress): readonly Message[] {
  const broken = attachedContainers(context, id).filter(({ brokenLink }) => brokenLink);
  if (broken.length === 0) return [];
  const names = broken.map(({ name }) => name);
  return [
    msg`${cutOffContainersTitle(names, id)}. To mend that, run there:${commandLines(broken.flatMap(relinkCommands))}`,
  ];
}

/** Returns, as saved state, the texts about what is still wrong or untested at the end of a change. */
function captureRemainingProblems(
  context: CheckContext,
  scope: TrafficScope,
  resetHosts: readonly HostAddress[],
): SavedState {
  const { after } = scope;
  const lostOn = (id: HostAddress) => {
    const missing = describeMissingApplications(context, id, resetHosts);
    return missing.length === 0 && scope.joining.includes(id) ? describeLeftOff(context, id) : missing;
  };
  const toLines = (texts: readonly Message[]) =>
    texts.flatMap((text) => renderLines(text, { clusterOptions: context.view.naming }).map(formatLine));

  let trafficFaults: readonly string[] | undefined;
  let untested: readonly string[] | undefined;
  if (context.traffic) {
    // Lost containers are listed separately below.
    const test = withoutContainerFaults(context.traffic.test, (id) => lostOn(id).length > 0);
    const faults = describeTrafficFaults(test, context).map(({ text, commands = [] }) =>
      commands.length > 0 ? msg`${text} To mend it there:${commandLines(commands)}` : text,
    );
    trafficFaults = toLines(faults);
    untested = toLines([
      ...describeUnprovedMembers(test, scope, context),
      ...after.flatMap((id) => describeUncompared(context, id)),
    ]);
  }
  const lostContainers = toLines([
    ...after.flatMap(lostOn),
    ...after.flatMap((id) => describeLostAdditions(context, id)),
  ]);
  const unproved = context.traffic && toLines(describeMissingProof(context.traffic.test, after, context));
  const gaps = toLines(describeGaps(gapsOfHosts(context, after)));
  return endState.write({ trafficFaults, untested, lostContainers, unproved, gaps });
}

/** Makes the final check test all traffic, and save what is still wrong then. */
export const withFinalTest = (final: Step, scope: TrafficScope, turns: readonly Turn[]): Step => {
  const resetHosts = wipedHosts(turns);
  // A turn ends with a test of its own. Without one, the last test is from before the change, and proves nothing.
  const traffic = {
    hosts: scope.after,
    reuseFor: turns.length > 0 ? MAX_TEST_AGE : undefined,
    isFinal: true,
  } as const;
  const action = { kind: 'check-only', traffic } as const;
  const preconditions = [...final.preconditions, trafficAsBefore, warnOfNewFallbacks];
  return alsoSaving({ ...final, action, preconditions }, (context) =>
    captureRemainingProblems(context, scope, resetHosts),
  );
};
