import type { Clock } from '../../../source/base/time.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { testTraffic } from '../../../source/session/traffic/test-traffic.ts';
import { inventoryPeer } from '../inventory-peer.ts';
import { entry, meshReport } from '../mesh.ts';
import { told, watch } from '../watches.ts';
import type { Host } from './hosts.ts';

const SHARE = 2 ** 19;
const ipam = {
  range: '10.32.0.0/12',
  defaultSubnet: '10.32.0.0/12',
  rangeSize: 2 * SHARE,
  entries: [entry('10.32.0.0', 0, 0, true, SHARE), entry('10.40.0.0', 1, 0, true, SHARE)],
};

/** Stretches the console's time limits for a busy machine. Its keep-alives must still come within 20 s, and its pauses stay. */
const patientClock: Clock = {
  ...systemClock,
  after: (delay, run) => systemClock.after(delay * (delay >= 10_000 ? 10 : delay >= 5_000 ? 2 : 1), run),
};

/** Returns the console's view of these hosts. Their facts are from the real probe, and their reports those of a healthy cluster. */
export const readView = async (hosts: readonly Host[]): Promise<ClusterView> => {
  const states = hosts.map(async ({ address, shell }, index) => {
    const outcome = await shell.read(readHostCommand(inventoryPeer({ address })));
    const read = readHostFacts('stdout' in outcome ? outcome.stdout : '');
    if (read.kind !== 'facts') throw new Error(`The probe failed on ${address}: ${read.why}`);
    const reading = { ...read, at: 1000, skew: 0 };
    return watch(address, told(meshReport(index, hosts.length, { ipam })), { reading, lastReading: reading });
  });
  return buildView('test', await Promise.all(states), { now: 1000 });
};

/** Runs the console's traffic test on these hosts. Nothing changes their rules meanwhile, so `view` stays true. */
export const runTrafficTest = (hosts: readonly Host[], view: ClusterView) => {
  const shellOf = (id: string) => (hosts.find(({ address }) => address === id) as Host).shell;
  return testTraffic(
    { view, readAgain: async () => view },
    { read: shellOf, change: shellOf, clock: patientClock },
  );
};
