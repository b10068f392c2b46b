import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { Clock } from '../../base/time.ts';
import { addPeer } from '../../change/procedures/add.ts';
import { runningChange } from '../../change/procedures/index.ts';
import {
  addedHosts,
  type ClusterView,
  changedHosts,
  type RunningChange,
} from '../../cluster/cluster-view.ts';
import { saveLastTraffic } from '../../disk/last-traffic.ts';
import { statusDocument } from '../../findings/json/status-document.ts';
import type { StatusDocument } from '../../findings/json/status-schema.ts';
import type { MeasuredCluster } from '../../findings/metrics.ts';
import type { Inventory } from '../../host/inventory.ts';
import { findingGivenLock } from '../../session/change/lock-advice.ts';
import { type LockView, lockDocument, maintenanceNews } from '../../session/change/lock-view.ts';
import { type TrafficRequest, testTraffic } from '../../session/traffic/test-traffic.ts';
import { type Connections, withLastTraffic, withPoll } from '../cluster/connect.ts';
import { readLock } from '../lock.ts';

/** All that `status` prints at one moment. */
export type Status = {
  readonly view: ClusterView;
  readonly lock: LockView;
  readonly clock: Clock;
};

/** Returns the change that holds the lock; null if none does. */
function changeUnderLock(lock: LockView): RunningChange | null {
  if (lock.kind !== 'held' || lock.record === null) return null;
  const { procedure, target, newHosts } = lock.record;
  return runningChange(procedure, target, newHosts);
}

/**
 * Returns an `add` change for the hosts that are joining the cluster, such as the new host of a running `replace`.
 * Null if no host is joining.
 */
export const runningAdd = (lock: LockView): RunningChange | null => {
  const [target, ...newHosts] = addedHosts(changeUnderLock(lock));
  return target === undefined ? null : runningChange(addPeer.kind, target, newHosts);
};

/**
 * Tells the view about the running change, to avoid two false alarms: a joining host as an unknown peer, and peer lists
 * that disagree about a host that is being added or removed. Other effects, such as a stopped peer, are shown as maintenance, but
 * still count for the exit code.
 */
export const withRunningChange = (view: ClusterView, lock: LockView): ClusterView => {
  const running = changeUnderLock(lock);
  const rewritesPeerLists = running?.effect === 'adds' || running?.effect === 'removes';
  const addedOrRemovedHosts = rewritesPeerLists ? changedHosts(running) : [];
  const news = maintenanceNews(lock);
  return {
    ...view,
    change: runningAdd(lock),
    lockedChange: running,
    relistedHosts: addedOrRemovedHosts,
    // A session knows also of the turn that has just ended.
    maintenance: view.maintenance ?? (typeof news === 'object' ? news : undefined),
  };
};

/** Throws UsageProblem if this cluster may not be tested. */
export const refuseTestIfReadOnly = ({ readOnly, cluster }: Inventory): void => {
  if (readOnly)
    throw new UsageProblem(
      `${cluster} is read-only here, and a traffic test adds a link on each host while it runs. Nothing was tested.`,
    );
};

/**
 * Polls every host once and reads the lock. With a `test`, it tests the traffic and saves the result. Then it
 * closes the connections.
 */
export const readStatus = (connections: Connections, test?: TrafficRequest): Promise<Status> =>
  withPoll(connections, async (polled, read) => {
    const { inventory, clock } = connections.parts;
    let view = withLastTraffic(polled, connections);
    if (test) {
      // The hosts were read a moment ago.
      const traffic = await testTraffic(
        { view, readAgain: async () => view },
        { ...connections, clock },
        test,
      );
      saveLastTraffic(inventory, traffic);
      view = { ...view, traffic };
    }
    const lock = await readLock(polled, read);
    return { view: withRunningChange(view, lock), lock, clock };
  });

/** Returns a status as `status --json` prints it. */
export const toDocument = ({ view, lock, clock }: Status): StatusDocument => {
  const at = new Date(clock.wall()).toISOString();
  return statusDocument(view, {
    at,
    now: clock.now(),
    lock: lockDocument(lock),
    advise: findingGivenLock(lock),
  });
};

/** Returns a status as the metrics need it. */
export const toMeasured = ({ view, lock, clock }: Status): MeasuredCluster => ({
  name: view.cluster,
  wall: clock.wall(),
  reading: { view, lock: lockDocument(lock).state },
});
