import { hostRef, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { withWaitForApplications } from '../applications/watch.ts';
import {
  captureBaseline,
  captureOldFaults,
  trafficAsBefore,
  warnOfTrafficFaults,
} from '../checks/network/traffic.ts';
import { captureFallbacks, warnOfNewFallbacks } from '../checks/network/transport.ts';
import { withReadyHookAfter } from '../hooks/ready.ts';
import { changeState } from '../saved-state.ts';
import type { StepTraffic } from '../steps/action.ts';
import { checkStep } from '../steps/builders.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { commandOf, type Step, startsWeave } from '../steps/step.ts';
import {
  hostsAwaitingRepair,
  isMaintenance,
  isRestart,
  startOf,
  type Turn,
  turnHosts,
} from '../steps/turn.ts';
import type { Scope, TrafficScope } from './scope.ts';

// Proves that the network works at least as well after a turn as it did before the change.

/** The age beyond which a test is repeated, even if the hosts show no difference. */
export const MAX_TEST_AGE: Millis = 60_000;

/** The same before a stop, so that a proof serves only the stop that follows it at once. */
const MAX_PROOF_AGE: Millis = 10_000;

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

/** Adds the first traffic test to the steps that follow the pre-check. Only an urgent step goes before it. */
export function withBaselineTest(steps: readonly Step[], scope: TrafficScope): readonly Step[] {
  if (scope.before.length === 0) return steps;
  return steps[0]?.isUrgent
    ? steps.toSpliced(1, 0, lateBaselineStep(scope))
    : [baselineStep(scope), ...steps];
}

/** Whether a step leaves the path of traffic alone: it only checks, or is an edit that restarts nothing. */
export const leavesTrafficAlone = (step: Step): boolean =>
  step.action.kind === 'check-only' ||
  commandOf(step)?.batch !== undefined ||
  commandOf(step)?.file !== undefined;

/** Returns the step that tests a peer after weave has started there. */
const trafficTestStep = (
  id: HostAddress,
  { start, stop }: Turn,
  laterSteps: readonly Step[],
  { after }: TrafficScope,
): Step => {
  const next = laterSteps.find(({ prepares }) => !prepares);
  // If traffic won't change any more, test all pairs now, so that the final check can reuse the result.
  const traffic = {
    hosts: after,
    only: id,
    // A test from the time of the watch would miss what a restart is watched for.
    reuseFor: stop ? undefined : MAX_TEST_AGE,
    withOtherPairs: laterSteps.every(leavesTrafficAlone),
  };
  return checkStep({
    id: `traffic:${id}`,
    title: msg`Test traffic of ${hostRef(id)}`,
    why: 'Its traffic must be at least as good as before, and its containers back.',
    action: { kind: 'check-only', traffic },
    preconditions: [trafficAsBefore, warnOfNewFallbacks],
    saveState: (context) => captureOldFaults(context, id),
    // A test changes nothing. So if the change can safely be given up before the next step, it can be here, too.
    abandon: { safe: next?.abandon?.safe ? 'always' : undefined, rollsBack: start?.abandon?.rollsBack },
  });
};

/** Returns the test that a host must pass after a maintenance, before it is put back into service. */
export const trafficBeforeReturn = (turn: Turn, { traffic }: Scope): StepTraffic | undefined =>
  turn.start?.on && isMaintenance(turn) ? { hosts: traffic.after, only: turn.start.on } : undefined;

/** Returns the test of hosts that have restarted together, if a single peer's turn follows. Otherwise they have the final check. */
function jointTestStep({ stop }: Turn, later: readonly Step[], { after }: TrafficScope): Step | undefined {
  if (!stop || !startsWeave(stop) || !later.some(({ group }) => group?.isTurn)) return undefined;
  return checkStep({
    id: `traffic-after-${stop.id}`,
    title: 'Test traffic',
    why: 'The restarted peers must be back in service before another one stops.',
    action: { kind: 'check-only', traffic: { hosts: after } },
    preconditions: [trafficAsBefore, warnOfNewFallbacks],
  });
}

/** Returns the hosts to test after a turn: all but those that later turns are to repair. */
const provableHosts = (turn: Turn, scope: Scope): readonly HostAddress[] => {
  const spared = hostsAwaitingRepair(turn, scope);
  return scope.traffic.after.filter((id) => !spared.includes(id));
};

/** Holds the stop of a restart back unless the traffic of the turn before still works, after any wait, question or drain. */
export function lastTurnGuard(turn: Turn, scope: Scope): Safeguard | undefined {
  if (!isRestart(turn) || turn.isRepair || scope.beside) return undefined;
  const { absentPeers = [] } = changeState.read(scope.saved);
  const last = scope.turns
    .slice(
      0,
      scope.turns.findIndex(({ stop }) => stop === turn.stop),
    )
    .findLast((one) => startOf(one) && turnHosts(one).some((id) => !absentPeers.includes(id)));
  if (last === undefined) return undefined;
  const traffic = {
    hosts: provableHosts(last, scope),
    only: last.start?.on ?? undefined,
    reuseFor: MAX_PROOF_AGE,
  };
  return { traffic, preconditions: [trafficAsBefore] };
}

/** Returns the step that ends a turn: traffic, applications and `ready`. */
export function proofOf(turn: Turn, scope: Scope, later: readonly Step[]): Step | undefined {
  const { start } = turn;
  const spared = hostsAwaitingRepair(turn, scope);
  const traffic = { ...scope.traffic, after: provableHosts(turn, scope) };
  const test = start?.on
    ? trafficTestStep(start.on, turn, later, traffic)
    : jointTestStep(turn, later, traffic);
  if (test === undefined || !isRestart(turn)) return test;
  return withReadyHookAfter(withWaitForApplications(test, scope.site, spared), turn, scope);
}
