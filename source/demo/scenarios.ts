import type { Millis } from '../base/time.ts';
import { documentedUnit, hostPaths } from './machine/files.ts';
import type { Machine } from './machine/machine.ts';
import { systemByRelease } from './releases.ts';
import { type ScenarioName, USUAL_CONTAINERS } from './scenario-names.ts';
import { movedAddress, type Testbed } from './testbed.ts';
import { installPatchHook, installReadyHook, runReplica, runWorkload } from './workload.ts';
import { runningWeaver, SIGKILL_EXIT_CODE } from './world/host.ts';
import { allocate, prime, takeOverAddresses } from './world/ipam.ts';

// The states in which the demo's simulated cluster can start. To prime a cluster is to have a quorum of its peers
// divide the address range. The resulting table of owners is the ring. `testbed.pass` lets simulated ms pass.

/** Brings fresh hosts into the state that a scenario shows. */
type Scenario = (testbed: Testbed) => Promise<void>;

/** The simulated time at which the demo starts. It is long enough for all retries and timeouts of a scenario. */
export const startTime: Millis = 10 * 60_000;

const primeOn = ({ world }: Testbed, machine: Machine | undefined): void => {
  const weaver = machine && runningWeaver(machine.host);
  if (weaver) prime(world, weaver);
};

/** Primes the cluster and starts the containers. A peer without any takes one address, so that each owns a share. */
const primeAndUse = async (testbed: Testbed, machines: readonly Machine[]): Promise<void> => {
  primeOn(testbed, machines[0]);
  await testbed.pass(2000);
  for (const { host } of machines) {
    const weaver = runningWeaver(host);
    if (testbed.containersPerPeer) runWorkload(testbed.world, host, testbed.containersPerPeer);
    else if (weaver !== null) allocate(testbed.world, weaver);
    await testbed.pass(300);
  }
  await testbed.pass(20_000);
};

const last = <T>(items: readonly T[]): T => items.at(-1) as T;

const idle: Scenario = async (testbed) => {
  for (const machine of testbed.peers) testbed.install(machine);
  await testbed.start(testbed.peers);
};

const healthy: Scenario = async (testbed) => {
  await idle(testbed);
  await primeAndUse(testbed, testbed.peers);
};

/** Returns a scenario in which something happens to a healthy cluster, five minutes before the demo starts. */
const healthyThen =
  (happens: (testbed: Testbed) => Promise<void> | void): Scenario =>
  async (testbed) => {
    await healthy(testbed);
    await testbed.pass(startTime - 5 * 60_000 - testbed.world.now);
    await happens(testbed);
  };

const withContainers =
  (scenario: Scenario): Scenario =>
  (testbed) => {
    testbed.containersPerPeer ??= USUAL_CONTAINERS;
    return scenario(testbed);
  };

function runShop({ peers }: Testbed): void {
  for (const machine of peers.slice(0, 3)) {
    runReplica(machine);
    installReadyHook(machine);
  }
}

const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  healthy,
  idle,
  big: healthy,
  containers: withContainers(healthy),
  applications: healthyThen(runShop),
  'patch-day': healthyThen((testbed) => {
    runShop(testbed);
    for (const [index, machine] of testbed.peers.entries()) installPatchHook(machine, index % 2 === 0);
  }),
  // One peer has lost weave's firewall rules, and two others lose large packets between them.
  'cut-off': withContainers(
    healthyThen(({ world, peers }) => {
      const flushed = peers[1] ?? last(peers);
      flushed.host.path.hasWeaveRules = false;
      const [one, other] = peers.filter((machine) => machine !== flushed).slice(-2);
      if (one && other) world.loseLargePackets(one.host.id, other.host.id, true);
    }),
  ),
  // A newer Docker is on offer everywhere. The last two peers, but never the first, can't pull images.
  'old-weave': healthyThen(({ peers }) => {
    for (const machine of peers) machine.dockerUpdate = systemByRelease['2.9.0'].docker;
    for (const machine of peers.slice(1).slice(-2)) machine.reachesRegistry = false;
  }),
  'slow-links': async (testbed) => {
    testbed.world.latency = 40;
    for (const { host } of [...testbed.peers, ...testbed.spares])
      testbed.delays.set(host.id, testbed.world.random.between(75, 300));
    await healthy(testbed);
  },
  // Only half of the peers start, which is no majority.
  'waiting-for-quorum': async (testbed) => {
    for (const machine of testbed.peers) testbed.install(machine);
    await testbed.start(testbed.peers.slice(0, Math.max(1, Math.floor(testbed.peers.length / 2))));
    primeOn(testbed, testbed.peers[0]);
  },
  partition: healthyThen((testbed) => testbed.world.cut(...testbed.sides)),
  'dead-peer': healthyThen((testbed) => testbed.world.powerOff(last(testbed.peers).host.id)),
  'two-dead-peers': healthyThen(({ world, peers }) => {
    for (const { host } of peers.slice(1).slice(-2)) world.powerOff(host.id);
  }),
  'stopped-peer': healthyThen((testbed) => testbed.complete(last(testbed.peers).stop())),
  // One peer doesn't start weave at boot, one has an incomplete list of peers, and one has an edited unit.
  drift: healthyThen((testbed) => {
    const [, second, third, fourth] = testbed.peers;
    second?.files.remove(hostPaths.wants);
    if (third !== undefined) testbed.writeList(third, testbed.addresses.slice(0, -1));
    fourth?.files.write(hostPaths.unit, documentedUnit.replace('[Install]', 'TimeoutStartSec=0\n[Install]'));
  }),
  // The unit has the list, and each host names only the first one.
  'not-uniform': async (testbed) => {
    const unit = documentedUnit.replace('--no-restart $PEERS', testbed.addresses[0] ?? '');
    for (const machine of testbed.peers) {
      testbed.install(machine);
      machine.files.write(hostPaths.unit, unit);
      machine.files.write(hostPaths.environmentFile, 'CHECKPOINT_DISABLE=1\n');
    }
    await testbed.start(testbed.peers);
    await primeAndUse(testbed, testbed.peers);
  },
  // Each of two groups is primed while the other is stopped, so their rings conflict once all run.
  'seeded-apart': async (testbed) => {
    if (testbed.peers.length === 1) return healthy(testbed);
    for (const machine of testbed.peers) testbed.install(machine);
    const splitOff = testbed.peers.slice(testbed.peers.length >= 5 ? -2 : -1);
    const others = testbed.peers.slice(0, -splitOff.length);
    const addresses = splitOff.map(({ host }) => host.address);
    for (const machine of splitOff) testbed.writeList(machine, addresses);
    await testbed.start(splitOff);
    primeOn(testbed, splitOff[0]);
    await testbed.pass(5000);
    await testbed.complete(Promise.all(splitOff.map((machine) => machine.stop())));
    for (const machine of splitOff) testbed.writeList(machine);
    // In a cluster of two, the other peer alone has no quorum. So it lists only itself until it is primed.
    const soleOther = others.length === 1 ? others : [];
    for (const machine of soleOther) testbed.writeList(machine, [machine.host.address]);
    await testbed.start(others);
    await primeAndUse(testbed, others);
    for (const machine of soleOther) testbed.writeList(machine);
    await testbed.start(splitOff);
  },
  'moved-host': healthyThen(({ world, peers }) => {
    const { id } = last(peers).host;
    if (peers.length > 1) world.move(id, movedAddress(id));
  }),
  // Hosts with docker and the weave script, but without unit and environment file.
  'fresh-hosts': async () => {},
  // A peer is killed and removed as dead, and then starts again with its old ring.
  'returned-peer': healthyThen(async (testbed) => {
    const [first] = testbed.peers;
    const returned = last(testbed.peers);
    const { host } = returned;
    testbed.world.exit(host.id, SIGKILL_EXIT_CODE);
    await testbed.pass(10_000);
    const remaining = first && runningWeaver(first.host);
    // The name of a peer is the MAC address of its bridge.
    const peerName = host.bridge;
    if (remaining) takeOverAddresses(testbed.world, remaining, peerName ?? '');
    // The tombstone that the console leaves when it removes a dead peer.
    const seconds = Math.floor((testbed.world.epoch + testbed.world.now) / 1000);
    const line = `${peerName} ${host.address} ${host.id} ${seconds} demo-reclaim ${first?.host.address} begun\n`;
    for (const { files } of testbed.peers.slice(0, -1)) {
      // The console trusts it only in a folder that others can't write to.
      files.folder(hostPaths.stateDir, 0o700);
      files.write(`${hostPaths.stateDir}/reclaimed`, line, 0o600);
    }
    await testbed.pass(10_000);
    await testbed.start([returned]);
  }),
  // Two hosts share a machine id, from which weave derives the same peer name.
  clones: async (testbed) => {
    const [first, second] = testbed.peers.slice(-2);
    if (first !== undefined && second !== undefined) {
      second.host.machineId = first.host.machineId;
      second.writeIds();
    }
    await healthy(testbed);
  },
};

/** Brings the simulated hosts into the state of a scenario, and lets simulated time pass until `startTime`. */
export const setUpScenario = async (name: ScenarioName, testbed: Testbed): Promise<void> => {
  await scenarios[name](testbed);
  await testbed.pass(startTime - testbed.world.now);
};
