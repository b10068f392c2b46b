import type { Clock, Millis } from '../../base/time.ts';
import type { CheckContext } from '../../change/checks/check.ts';
import { withoutLeftOutHosts } from '../../change/checks/host-lookup.ts';
import { isPathAsTested } from '../../change/checks/network/tested-path.ts';
import type { StepTraffic } from '../../change/steps/action.ts';
import { hostsToCompare, hostsToRead } from '../../change/steps/reads.ts';
import { type Step, trafficOf } from '../../change/steps/step.ts';
import { allHosts } from '../../cluster/cluster-view.ts';
import { type TrafficTest, trafficVerdict } from '../../cluster/traffic/traffic-test.ts';
import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { TrafficTester } from '../traffic/test-traffic.ts';

// Some steps of a change send test packets between hosts, to prove that containers reach each other. A step may reuse
// the last test that passed, if it is recent, covers the same hosts, and their network state has not changed since.

/** The age beyond which a test is repeated, even if the hosts show no difference. */
const maxTestAge: Millis = 60_000;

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

/** The hosts of a test. With `only`, just the pairs that include that host are tested. */
type TestRequest = { readonly hosts: readonly HostAddress[]; readonly only?: HostAddress };

/** A test that found no fault, with what was known when it began. */
type PassedTest = {
  readonly request: TestRequest;
  readonly test: TrafficTest;
  readonly context: CheckContext;
};

/** Returns what to test for a step: its hosts whose weave answers, and in any case the one that it is about. */
const requestFor = (traffic: StepTraffic, context: CheckContext): TestRequest => {
  const { hosts, only, withOtherPairs, isFinal } = traffic;
  const wanted = isFinal ? hosts : withoutLeftOutHosts(context, hosts);
  const answering = new Set(
    allHosts(context.view)
      .filter(currentReport)
      .map(({ peer }) => peer.address),
  );
  return {
    hosts: wanted.filter((id) => id === only || answering.has(id)),
    only: withOtherPairs ? undefined : only,
  };
};

const isSameRequest = (a: TestRequest, b: TestRequest): boolean =>
  a.only === b.only && a.hosts.join() === b.hosts.join();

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
  let invalidatedAt = Number.NEGATIVE_INFINITY;
  let isRunning = false;
  let lastBegun: { readonly step: string; readonly at: Millis } | undefined;
  let queued: { readonly step: Step; readonly askedAt: Millis } | null = null;

  /** Returns the last test if its result still holds for this step, and otherwise null. */
  const findReusableTest = async (
    step: Step,
    traffic: StepTraffic,
    askedAt: Millis,
  ): Promise<TrafficTest | null> => {
    if (lastPassed === null) return null;
    const { request, test, context: contextAtTest } = lastPassed;
    const coversSameHosts = () => isSameRequest(request, requestFor(traffic, context()));
    if (contextAtTest.now <= invalidatedAt) return null;
    const isTooOld = clock.now() - contextAtTest.now > maxTestAge;
    if (isTooOld || !coversSameHosts()) return null;

    // Compare new readings with those from the time of the test. The step reads its own hosts anyway.
    const hosts = hostsToCompare(step).filter((id) => request.hosts.includes(id));
    const isReadAlready = (id: HostAddress) =>
      (context().readings.get(id)?.at ?? Number.NEGATIVE_INFINITY) >= askedAt;
    read(hosts.filter((id) => !hostsToRead(step).includes(id) && !isReadAlready(id)));
    const isRead = await untilKnown(hosts, askedAt);
    // During the wait, a host may have begun or ceased to answer, so the hosts are compared again.
    if (!isRead || !coversSameHosts()) return null;
    const now = context();
    const readings = new Map([
      ...readingsWithPath(),
      ...[...now.readings].filter(([id]) => hosts.includes(id)),
    ]);
    return isPathAsTested(contextAtTest, { ...now, readings }, request.hosts) ? test : null;
  };

  const sendPackets = async (traffic: StepTraffic, send: TrafficTester): Promise<TrafficTest> => {
    const before = context();
    const request = requestFor(traffic, before);
    const tested = { ...before, readings: readingsWithPath() };
    const test = await send(request);
    lastPassed = trafficVerdict(test) === 'ok' ? { request, test, context: tested } : null;
    return test;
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
    const reusedTest = traffic.mayReuse && !isRefresh ? await findReusableTest(step, traffic, askedAt) : null;
    latestResult = { step: step.id, at, test: reusedTest ?? (await sendPackets(traffic, tester)) };
    isRunning = false;
    const waiting = queued;
    queued = null;
    if (waiting !== null) void testStep(waiting.step, /* isRefresh */ false, waiting.askedAt);
    onResult();
  };

  return {
    /** Like `testStep`. A test of this step that has begun at `since` or later will do. */
    test: async (step: Step, isRefresh?: boolean, since?: Millis): Promise<void> => {
      const hasBegun = since !== undefined && lastBegun?.step === step.id && lastBegun.at >= since;
      if (!hasBegun) await testStep(step, isRefresh, since);
    },
    last: () => latestResult,
    /** Notes that traffic may have changed, so that no test that has begun until now is used again. */
    invalidate: () => {
      invalidatedAt = clock.now();
    },
  };
};
