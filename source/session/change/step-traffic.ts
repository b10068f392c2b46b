import type { Clock } from '../../base/time.ts';
import type { CheckContext } from '../../change/checks/check.ts';
import { type Step, trafficOf } from '../../change/steps/step.ts';
import { allHosts } from '../../cluster/cluster-view.ts';
import { currentReport } from '../../host/host-state.ts';
import type { Session } from '../model.ts';
import type { TrafficTester } from '../traffic/test-traffic.ts';

/**
 * Runs the traffic tests of a change's steps, one at a time, and calls `onResult` after each. A plan has no `tester`, and so
 * sends no packet.
 */
export const createStepTraffic = (
  tester: TrafficTester | undefined,
  session: Pick<Session, 'snapshot'>,
  clock: Clock,
  onResult: () => void,
) => {
  let last: CheckContext['traffic'];
  let running: { next: Step | null } | null = null;

  /** Starts the test of a step. With `renews`, a test that runs already is enough. */
  const test = (step: Step, renews = false): void => {
    const traffic = trafficOf(step);
    if (tester === undefined || traffic === undefined) return;
    if (running !== null) {
      if (!renews) running.next = step;
      return;
    }
    const own: { next: Step | null } = { next: null };
    running = own;
    const { hosts, only } = traffic;
    const answering = new Set(
      allHosts(session.snapshot().view).flatMap((host) => (currentReport(host) ? host.peer.address : [])),
    );
    const at = clock.now();
    void tester({ hosts: hosts.filter((id) => id === only || answering.has(id)), only }).then((result) => {
      running = null;
      last = { step: step.id, at, test: result };
      if (own.next !== null) test(own.next);
      onResult();
    });
  };
  return { test, last: () => last };
};
