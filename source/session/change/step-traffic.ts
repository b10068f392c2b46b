import type { Clock, Millis } from '../../base/time.ts';
import type { CheckContext } from '../../change/checks/check.ts';
import { areRead, type Evidence, serves, type TestScope } from '../../change/checks/evidence.ts';
import { isPathAsTested } from '../../change/checks/network/tested-path.ts';
import type { StepTraffic } from '../../change/steps/action.ts';
import { hostsToCompare, hostsToRead, testScope } from '../../change/steps/reads.ts';
import { type Step, trafficOf } from '../../change/steps/step.ts';
import { type TrafficTest, trafficVerdict } from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { TrafficTester } from '../traffic/test-traffic.ts';

// Some steps of a change send test packets between hosts, to prove that containers reach each other. A step may reuse
// the last test that passed, if it is recent, covers the same hosts, and their network state has not changed since.

type StepTrafficParts = {
  /** A plan has none, and so sends no packet. */
  readonly tester: TrafficTester | undefined;
  readonly clock: Clock;
  readonly context: () => CheckContext;
  readonly read: (hosts: readonly HostAddress[]) => void;
  /** Returns the last reading of each host that had its firewall and its bridge. */
  readonly readingsWithPath: () => CheckContext['readings'];
  /**
   * Waits until these hosts have been read and polled at `since` or later. Resolves with false if that takes too long.
   */
  readonly untilKnown: (hosts: readonly HostAddress[], since: Millis) => Promise<boolean>;
  readonly onResult: () => void;
};

/** A test that found no fault, with what was known when it began. */
type PassedTest = {
  readonly at: Millis;
  readonly scope: TestScope;
  readonly test: TrafficTest;
  readonly context: CheckContext;
};

/** Runs the traffic tests of a change's steps, one at a time, and calls `onResult` after each. */
export const createStepTraffic = ({
  tester,
  clock,
  context,
  read,
  readingsWithPath,
  untilKnown,
  onResult,
}: StepTrafficParts) => {
  let latestResult: CheckContext['traffic'];
  let lastPassed: PassedTest | null = null;
  /** A test must have begun at this time or later to be used again. */
  let validSince = Number.NEGATIVE_INFINITY;
  let isRunning = false;
  let lastBegun: Evidence | undefined;
  let queued: { readonly step: Step; readonly askedAt: Millis } | null = null;

  /** Returns the last test if its result still holds for this step, and otherwise null. */
  const findReusableTest = async (
    step: Step,
    traffic: StepTraffic,
    askedAt: Millis,
  ): Promise<PassedTest | null> => {
    const passed = lastPassed;
    const since = Math.max(validSince, clock.now() - (traffic.reuseFor ?? 0));
    const isServing = () => serves(passed ?? undefined, { since, scope: testScope(traffic, context()) });
    if (passed === null || !isServing()) return null;

    // Compare new readings with those from the time of the test. The step reads its own hosts anyway.
    const hosts = hostsToCompare(step).filter((id) => passed.scope.hosts.includes(id));
    read(hosts.filter((id) => !hostsToRead(step).includes(id) && !areRead(context(), [id], askedAt)));
    const isRead = await untilKnown(hosts, askedAt);
    // During the wait, a host may have begun to answer, so the hosts are compared again.
    if (!isRead || !isServing()) return null;
    const now = context();
    const readings = new Map([
      ...readingsWithPath(),
      ...[...now.readings].filter(([id]) => hosts.includes(id)),
    ]);
    return isPathAsTested(passed.context, { ...now, readings }, passed.scope.hosts) ? passed : null;
  };

  const sendPackets = async (traffic: StepTraffic, send: TrafficTester) => {
    const before = { ...context(), readings: readingsWithPath() };
    const scope = testScope(traffic, before);
    const test = await send(scope);
    lastPassed = trafficVerdict(test) === 'ok' ? { at: before.now, scope, test, context: before } : null;
    return { scope, test };
  };

  /**
   * Gets a result for the test of a step. If another test is running, this one replaces any that is queued.
   * With `isRefresh`, the call is a periodic refresh: it is never queued, and never reuses an earlier result.
   */
  const testStep = async (step: Step, isRefresh = false, askedAt = clock.now()): Promise<void> => {
    const traffic = trafficOf(step);
    if (tester === undefined || traffic === undefined) return;
    if (isRunning) {
      if (!isRefresh) queued = { step, askedAt };
      return;
    }
    isRunning = true;
    const at = clock.now();
    lastBegun = { step: step.id, at };
    const reused = traffic.reuseFor && !isRefresh ? await findReusableTest(step, traffic, askedAt) : null;
    const { scope, test } = reused ?? (await sendPackets(traffic, tester));
    latestResult = { step: step.id, at, scope, test };
    isRunning = false;
    const waiting = queued;
    queued = null;
    if (waiting !== null) void testStep(waiting.step, /* isRefresh */ false, waiting.askedAt);
    onResult();
  };

  return {
    /** Like `testStep`. A test of this step that has begun at `since` or later will do. */
    test: async (step: Step, isRefresh?: boolean, since?: Millis): Promise<void> => {
      const hasBegun = since !== undefined && serves(lastBegun, { since, step: step.id });
      if (!hasBegun) await testStep(step, isRefresh, since);
    },
    last: () => latestResult,
    /** Notes that traffic may have changed, so that no test that has begun until now is used again. */
    invalidate: () => {
      validSince = clock.now() + 1;
    },
  };
};
