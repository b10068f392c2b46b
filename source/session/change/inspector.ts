import type { Clock, Millis } from '../../base/time.ts';
import type { CheckContext, StepReading } from '../../change/checks/check.ts';
import { areRead } from '../../change/checks/evidence.ts';
import { lookUpHost } from '../../change/checks/host-lookup.ts';
import { watchedHosts } from '../../change/engine/evidence.ts';
import type { EffectOf, Run } from '../../change/engine/run.ts';
import type { ReadPosition } from '../../change/procedure.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { createEmitter, waitUntil } from '../emitter.ts';
import type { HeldLock } from '../lock/held-lock.ts';
import type { TrafficTester } from '../traffic/test-traffic.ts';
import { groupTime, isPolledSince, type PolledSession, startChangePolls } from './change-polls.ts';
import { createHostReadings } from './host-readings.ts';
import { createStepTraffic } from './step-traffic.ts';

// A plan runs only the checks of a change.

/** The ways in which a change learns about its hosts. */
export type InspectorParts = {
  readonly session: PolledSession;
  readonly clock: Clock;
  /** Reads the facts of a host. It never rejects: a failure is a reading, too. */
  readonly readHost: (host: HostAddress, position: ReadPosition) => Promise<StepReading>;
  /** Null for a plan. */
  readonly changing: { readonly lock: HeldLock; readonly testTraffic: TrafficTester } | null;
};

/** How long to wait for the readings that tell whether the last traffic test can be reused. */
const maxReadWait: Millis = 8_000;

/** Whether both weave's report and the facts of a host are from `since` or later. */
const isPolledAndReadSince = (context: CheckContext, id: HostAddress, since: Millis): boolean => {
  const { state } = lookUpHost(context, id);
  return state !== null && isPolledSince(state, since) && areRead(context, [id], since);
};

/**
 * Gathers what the checks of a change look at: polls, host readings and traffic tests. It calls `onContext` whenever
 * there is news.
 */
export const startInspector = (
  { session, clock, readHost, changing }: InspectorParts,
  currentRun: () => Run,
  onContext: (context: CheckContext) => void,
) => {
  const contextUpdates = createEmitter();
  const hasEnded = () => currentRun().ended !== null;
  let cancelPoll = () => {};
  let cancelPublish: (() => void) | null = null;

  const context = (): CheckContext => ({
    now: clock.now(),
    wall: clock.wall(),
    view: session.snapshot().view,
    readings: readings.latest(),
    traffic: traffic.last(),
    saved: currentRun().saved,
    unlocked: changing?.lock.report().unlocked,
  });

  /** Hands all that is known now to the checks. */
  const publish = (): void => {
    if (hasEnded()) return;
    onContext(context());
    contextUpdates.emit();
  };

  /** Like `publish`, but after a short delay, so that answers that arrive together are handed over once. */
  const publishSoon = (): void => {
    cancelPublish ??= clock.after(groupTime, () => {
      cancelPublish = null;
      publish();
    });
  };

  const readForCurrentStep = (host: HostAddress): Promise<StepReading> => {
    const { at, saved, phases } = currentRun();
    return readHost(host, {
      at,
      saved,
      view: session.snapshot().view,
      isVerifying: phases[at]?.phase === 'running' || phases[at]?.phase === 'verifying',
      isWatched: watchedHosts(currentRun()).includes(host),
      isStarted: changing !== null,
    });
  };

  /** Resolves with true once these hosts were polled and read at `since` or later, and with false on timeout. */
  const untilKnown = (hosts: readonly HostAddress[], since: Millis): Promise<boolean> =>
    waitUntil(contextUpdates, () => {
      const current = context();
      if (hosts.every((id) => isPolledAndReadSince(current, id, since))) return true;
      if (current.now - since > maxReadWait * waitFactor(current.view)) return false;
      return null; // Keep waiting.
    });

  const readings = createHostReadings(readForCurrentStep, clock, hasEnded, publishSoon);
  const polls = startChangePolls(session, clock, publish);
  const traffic = createStepTraffic({
    tester: changing?.testTraffic,
    clock,
    context,
    read: readings.read,
    readingsWithPath: readings.latestWithPath,
    untilKnown,
    onResult: publish,
  });

  return {
    report: publish,
    pollAfter: (delay: Millis): void => {
      cancelPoll();
      cancelPoll = clock.after(delay, () => polls.poll());
    },
    invalidateTraffic: traffic.invalidate,
    /**
     * Reads `hosts`, polls the cluster, and runs the traffic test of the step `testsFor`. `renews`: it is only a
     * periodic refresh. `isRetry`: a person has asked for it, and gets a new test and a new login.
     */
    inspect: ({ hosts, testsFor, renews, since, isAnew }: EffectOf<'inspect'>, isRetry: boolean): void => {
      if (isRetry || isAnew) traffic.invalidate();
      // To reuse an earlier result, the test needs readings and a poll from after its call. So it is called first.
      if (testsFor) void traffic.test(testsFor, renews, since);
      readings.read(hosts, renews);
      polls.poll({ renews, isRetry });
    },
    stop: (): void => {
      polls.stop();
      cancelPoll();
      cancelPublish?.();
    },
  };
};
