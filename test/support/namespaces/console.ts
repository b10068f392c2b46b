import type { Clock } from '../../../source/base/time.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { findSource, planConnection } from '../../../source/cluster/connection/request.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import { diagnoseConnection } from '../../../source/findings/connection/diagnose.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { testConnection } from '../../../source/session/traffic/test-connection.ts';
import { testTraffic } from '../../../source/session/traffic/test-traffic.ts';
import { container, containersOf } from '../cluster/containers.ts';
import { hostState, told } from '../cluster/host-state.ts';
import { inventoryPeer } from '../cluster/inventory-peer.ts';
import { entry, live, meshReport } from '../cluster/mesh.ts';
import type { Host } from './hosts.ts';

const SHARE = 2 ** 19;
const ipam = {
  range: '10.32.0.0/12',
  defaultSubnet: '10.32.0.0/12',
  rangeSize: 2 * SHARE,
  entries: [entry('10.32.0.0', 0, 0, true, SHARE), entry('10.40.0.0', 1, 0, true, SHARE)],
};

const stretched = (delay: number): number => {
  if (delay >= 10_000) return delay * 10;
  return delay >= 5_000 ? delay * 2 : delay;
};

/** Stretches the console's time limits for a busy machine. Its keep-alives must still come within 20 s, and its pauses stay. */
const patientClock: Clock = {
  ...systemClock,
  after: (delay, run) => systemClock.after(stretched(delay), run),
};

/** Returns the console's view of these hosts. Their facts are from the real probe, and their reports those of a healthy cluster. */
export const readView = async (hosts: readonly Host[], encryption = false): Promise<ClusterView> => {
  const states = hosts.map(async ({ address, shell, exposed, container: own }, index) => {
    const outcome = await shell.read(readHostCommand(inventoryPeer({ address })));
    const read = readHostFacts('stdout' in outcome ? outcome.stdout : '');
    if (read.kind !== 'facts') throw new Error(`The probe failed on ${address}: ${read.why}`);
    const plain = container('plain', { id: 'plain', addresses: [`${own}/12`] });
    const containers = containersOf([plain], { exposed: [`${exposed}/12`] });
    const transport = { name: 'fastdp', isEncrypted: encryption, mtu: 1376 } as const;
    const connections = [{ ...live(1 - index), transport }];
    const reading = { ...read, facts: { ...read.facts, containers }, at: 1000, skew: 0 };
    return hostState(address, told(meshReport(index, hosts.length, { ipam, encryption, connections })), {
      reading,
      lastReading: reading,
    });
  });
  return buildView('test', await Promise.all(states), { now: 1000 });
};

const portsOf = (hosts: readonly Host[]) => {
  const shellOf = (id: string) => (hosts.find(({ address }) => address === id) as Host).shell;
  return { read: shellOf, change: shellOf, clock: patientClock };
};

/** Runs the console's traffic test on these hosts. Nothing changes their rules meanwhile, so `view` stays true. */
export const runTrafficTest = (hosts: readonly Host[], view: ClusterView) =>
  testTraffic({ view, readAgain: async () => view }, portsOf(hosts));

/** Runs the console's test of a connection from the container of the host `from`, and returns its diagnosis. */
export const runConnectionTest = async (
  hosts: readonly Host[],
  view: ClusterView,
  from: string,
  name: string,
  port: number,
) => {
  const request = planConnection(view, findSource(view, 'plain', from), { name, port });
  return diagnoseConnection(view, await testConnection(view, request, portsOf(hosts)));
};
