import type { Clock } from '../../base/time.ts';
import { addPeer } from '../../change/procedures/add.ts';
import { runningChange } from '../../change/procedures/index.ts';
import { addedHosts, type ClusterView, type RunningChange } from '../../cluster/cluster-view.ts';
import type { TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import { loadLastTraffic } from '../../disk/last-traffic.ts';
import { statusDocument } from '../../findings/json/status-document.ts';
import type { StatusDocument } from '../../findings/json/status-schema.ts';
import type { MeasuredCluster } from '../../findings/metrics.ts';
import { type LockView, lockDocument } from '../../session/change/lock-view.ts';
import { type Connections, withPoll } from '../cluster/connect.ts';
import { readLock } from '../lock.ts';

/** All that `status` prints at one moment. */
export type Status = {
  readonly view: ClusterView;
  readonly lock: LockView;
  readonly lastTraffic: TrafficTest | null;
  readonly clock: Clock;
};

/**
 * Returns the running change as far as it adds hosts, so that these aren't reported as unknown peers. What other changes
 * do is real, and stays in the status.
 */
export const runningAdd = (lock: LockView): RunningChange | null => {
  const record = lock.kind === 'held' ? lock.record : null;
  const [target, ...newHosts] = addedHosts(
    record && runningChange(record.procedure, record.target, record.newHosts),
  );
  return target === undefined ? null : runningChange(addPeer.kind, target, newHosts);
};

/** Polls every host once and reads the lock. Then it closes the connections. */
export const readStatus = (connections: Connections): Promise<Status> =>
  withPoll(connections, async (polled, read) => {
    const { inventory, clock } = connections.parts;
    const lock = await readLock(inventory, polled, read);
    const lastTraffic = inventory.copy ? (connections.parts.lastTraffic ?? null) : loadLastTraffic(inventory);
    return { view: { ...polled, change: runningAdd(lock) }, lock, lastTraffic, clock };
  });

/** Returns a status as `status --json` prints it. */
export const toDocument = ({ view, lock, lastTraffic, clock }: Status): StatusDocument => {
  const at = new Date(clock.wall()).toISOString();
  return statusDocument(view, { at, now: clock.now(), lock: lockDocument(lock), lastTraffic });
};

/** Returns a status as the metrics need it. */
export const toMeasured = ({ view, lock, lastTraffic, clock }: Status): MeasuredCluster => ({
  name: view.cluster,
  wall: clock.wall(),
  reading: { view, lock: lockDocument(lock).state, lastTraffic },
});
