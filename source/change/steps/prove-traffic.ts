import { listHosts } from '../../base/text/formatting.ts';
import { commandLines, hostRef, type Message, msg } from '../../base/text/message.ts';
import { formatLine, renderLines } from '../../base/text/render.ts';
import { describeGaps } from '../../cluster/describe/gaps.ts';
import { hasAddressConflict } from '../../cluster/ipam/quorum.ts';
import { describeUntested } from '../../cluster/traffic/describe.ts';
import { type TrafficTest, trafficVerdict } from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { describeLostAdditions } from '../applications/additions/describe.ts';
import { describeMissingApplications, describeUncompared } from '../applications/problems.ts';
import type { CheckContext } from '../checks/check.ts';
import { hostsWhere } from '../checks/host-lookup.ts';
import { gapsOfHosts } from '../checks/hosts.ts';
import {
  captureBaseline,
  describeTrafficFaults,
  describeUnproved,
  trafficAsBefore,
  warnOfTrafficFaults,
  withoutContainerFaults,
} from '../checks/network/traffic.ts';
import { captureFallbacks, warnOfNewFallbacks } from '../checks/network/transport.ts';
import { endState, type SavedState } from '../saved-state.ts';
import { alsoSaving, checkStep, commandOf, FINAL_CHECK_ID, resetHostsOf, type Step } from './step.ts';

// Adds traffic tests to the steps of a change, to prove that the network works at least as well afterwards as before.
// `withTrafficTests`, at the end, puts the parts together.

/** What the traffic tests need to know about a change. */
export type TrafficScope = {
  /** The hosts to test before the change. */
  readonly before: readonly HostAddress[];
  /** The hosts to test during the change and at its end. */
  readonly after: readonly HostAddress[];
  /** The hosts that the change adds to a running cluster. */
  readonly joining: readonly HostAddress[];
  /** Whether it adds or removes hosts, and so leaves weave on the others running. */
  readonly changesMembers: boolean;
};

/** Returns the step that tests the traffic before the change, and saves the result for later tests to compare. */
const baselineStep = ({ before }: TrafficScope): Step =>
  checkStep({
    id: 'traffic',
    title: 'Test traffic',
    why: 'This finds faults that exist before the change.',
    action: { kind: 'check-only', traffic: { hosts: before } },
    preconditions: [warnOfTrafficFaults('Traffic was already failing before this change.')],
    saveState: (context) => ({ ...captureBaseline(context), ...captureFallbacks(context) }),
  });

/** Returns that step for a change whose first step can't wait for it. */
const lateBaselineStep = (scope: TrafficScope): Step => ({
  ...baselineStep(scope),
  why: 'This finds faults that the other peers have among themselves.',
  preconditions: [warnOfTrafficFaults('Traffic between the other peers is failing.')],
});

/** Returns the first traffic test of a change, and the index of the step that it follows; null if it has none. */
function placeBaseline(steps: readonly Step[], scope: TrafficScope) {
  if (scope.before.length === 0) return null;
  return steps[1]?.isUrgent
    ? { after: 1, step: lateBaselineStep(scope) }
    : { after: 0, step: baselineStep(scope) };
}

/** Whether a step leaves the path of traffic alone: it only checks, or is an edit that restarts nothing. */
export const leavesTrafficAlone = (step: Step): boolean =>
  step.action.kind === 'check-only' ||
  commandOf(step)?.batch !== undefined ||
  commandOf(step)?.file !== undefined;

/** Returns the step that tests a peer after weave has started there. */
const afterStartStep = (
  id: HostAddress,
  start: Step,
  laterSteps: readonly Step[],
  { after, joining }: TrafficScope,
): Step => {
  const [next] = laterSteps;
  const forNewPeer = joining.includes(id)
    ? {
        // A new peer has no containers to wait for, so a test that began during its start is good enough.
        mayReuse: true,
        // If traffic won't change any more, test all pairs now, so that the final check can reuse the result.
        withOtherPairs: laterSteps.every(leavesTrafficAlone),
      }
    : {};
  return checkStep({
    id: `traffic:${id}`,
    title: msg`Test traffic of ${hostRef(id)}`,
    why: 'Its traffic must be at least as good as before, and its containers back.',
    action: { kind: 'check-only', traffic: { hosts: after, only: id, ...forNewPeer } },
    preconditions: [trafficAsBefore, warnOfNewFallbacks],
    // A test changes nothing. So if the change can safely be given up before the next step, it can be here, too.
    abandon: { safe: next?.abandon?.safe ? 'always' : undefined, rollsBack: start.abandon?.rollsBack },
  });
};

/**
 * Says which of these peers a test left out because they didn't answer, although other peers are linked to their
 * weave.
 */
const describeLeftOut = (
  { hosts }: TrafficTest,
  ids: readonly HostAddress[],
  { view }: CheckContext,
): readonly Message[] => {
  const leftOut = view.peers.filter(
    ({ id, seenBy }) => ids.includes(id) && seenBy.length > 0 && hosts.every((host) => host.id !== id),
  );
  if (leftOut.length === 0) return [];
  return [
    msg`The traffic of ${listHosts(leftOut)} is not known: weave there is linked to other peers, but was left out of the test.`,
  ];
};

/** Says why a test doesn't prove that the containers of all these members can talk; nothing if it does. */
function describeMissingProof(
  test: TrafficTest,
  members: readonly HostAddress[],
  { view }: CheckContext,
): readonly Message[] {
  const { count, hosts: unconfigured } = view.missingInConfig;
  const leftOut = [...members, ...(count > 0 ? unconfigured : [])].filter((id) =>
    test.hosts.every((host) => host.id !== id),
  );
  const reasons: Message[] = [];
  if (leftOut.length > 0) reasons.push(msg`The traffic test left out ${listHosts(leftOut)}.`);
  if (trafficVerdict(test) !== 'ok') reasons.push(describeUnproved(test));
  if (hasAddressConflict(view))
    reasons.push('Two containers may have the same address, which a traffic test does not show.');
  return reasons;
}

/** Returns, as saved state, the texts about what is still wrong or untested at the end of a change. */
function captureRemainingProblems(
  context: CheckContext,
  { after }: TrafficScope,
  resetHosts: readonly HostAddress[],
): SavedState {
  const lostOn = (id: HostAddress) => describeMissingApplications(context, id, resetHosts);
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
      ...describeUntested(test),
      ...describeLeftOut(test, after, context),
      ...after.flatMap((id) => describeUncompared(context, id)),
    ]);
  }
  const lostContainers = toLines([
    ...after.flatMap(lostOn),
    ...after.flatMap((id) => describeLostAdditions(context, id)),
  ]);
  const unproved = context.traffic && toLines(describeMissingProof(context.traffic.test, after, context));
  // A reading for the edit of a file leaves most facts out on purpose.
  const fullyAsked = hostsWhere(context, after, ({ path }) => path !== undefined);
  const gaps = toLines(describeGaps(gapsOfHosts(context, fullyAsked)));
  return endState.write({ trafficFaults, untested, lostContainers, unproved, gaps });
}

/** Makes the final check test all traffic, and save what is still wrong then. */
const withFinalTest = (final: Step, scope: TrafficScope, resetHosts: readonly HostAddress[]): Step => {
  const { after, changesMembers } = scope;
  const action = { kind: 'check-only', traffic: { hosts: after, mayReuse: changesMembers } } as const;
  const preconditions = [...final.preconditions, trafficAsBefore, warnOfNewFallbacks];
  return alsoSaving({ ...final, action, preconditions }, (context) =>
    captureRemainingProblems(context, scope, resetHosts),
  );
};

/** Whether `next` must directly follow `step`, which postpones the test of an earlier `start` of weave. */
function isTestPostponed(start: Step, step: Step, next: Step | undefined): boolean {
  // If the next step restores the DNS names and exposed addresses of this host, the test comes after it.
  if (step === start && next?.isRestore && next.on === step.on) return true;
  // One confirmation covers a group, so the test comes after its last step.
  return step.group !== undefined && next?.group?.id === step.group.id;
}

/**
 * Adds the proof of traffic to the steps of a change: a test after the pre-check, or after an urgent first step, one
 * after each start of weave, and one in the final check.
 */
export const withTrafficTests = (steps: readonly Step[], scope: TrafficScope): readonly Step[] => {
  const result: Step[] = [];
  // The last step that started weave, until its test is added.
  let untestedStart: Step | undefined;
  const baseline = placeBaseline(steps, scope);
  for (const [index, step] of steps.entries()) {
    result.push(step.id === FINAL_CHECK_ID ? withFinalTest(step, scope, resetHostsOf(steps)) : step);
    if (index === baseline?.after) result.push(baseline.step);
    if (commandOf(step)?.weave === 'starts' && !step.isTestedAtEnd) untestedStart = step;

    const startedHost: Step['on'] = untestedStart?.on ?? null;
    if (untestedStart && startedHost && !isTestPostponed(untestedStart, step, steps[index + 1])) {
      const laterSteps = steps.slice(index + 1);
      result.push(afterStartStep(startedHost, untestedStart, laterSteps, scope));
      untestedStart = undefined;
    }
  }
  return result;
};
