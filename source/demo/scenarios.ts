import type { Millis } from '../base/time.ts';
import { documentedUnit, hostPaths } from './machine/files.ts';
import type { Machine } from './machine/machine.ts';
import { systemByRelease } from './releases.ts';
import { type ScenarioName, USUAL_CONTAINERS } from './scenario-names.ts';
import { movedAddress, type Stage } from './stage.ts';
import { runReplica, runWorkload } from './workload.ts';
import { runningWeaver } from './world/host.ts';
import { allocate, prime, takeOverAddresses } from './world/ipam.ts';

// The states in which the demo's simulated cluster can start. To prime a cluster is to have a quorum of its peers
// divide the address range. The resulting table of owners is the ring. `stage.pass` lets simulated ms pass.

/** Brings fresh hosts into the state that a scenario shows. */
type Scenario = (stage: Stage) => Promise<void>;

/** The simulated time at which the demo starts. It is long enough for all retries and timeouts of a scenario. */
export const startTime: Millis = 10 * 60_000;

const SIGKILL_EXIT_CODE = 137;

const primeOn = ({ world }: Stage, machine: Machine | undefined): void => {
  const weaver = machine && runningWeaver(machine.host);
  if (weaver) prime(world, weaver);
};

/** Primes the cluster and starts the containers. A peer without any takes one address, so that each owns a share. */
const primeAndUse = async (stage: Stage, machines: readonly Machine[]): Promise<void> => {
  primeOn(stage, machines[0]);
  await stage.pass(2000);
  for (const { host } of machines) {
    const weaver = runningWeaver(host);
    if (stage.containersPerPeer) runWorkload(stage.world, host, stage.containersPerPeer);
    else if (weaver !== null) allocate(stage.world, weaver);
    await stage.pass(300);
  }
  await stage.pass(20_000);
};

const last = <T>(items: readonly T[]): T => items.at(-1) as T;

const idle: Scenario = async (stage) => {
  for (const machine of stage.peers) stage.install(machine);
  await stage.start(stage.peers);
};

const healthy: Scenario = async (stage) => {
  await idle(stage);
  await primeAndUse(stage, stage.peers);
};

/** Returns a scenario in which something happens to a healthy cluster, five minutes before the demo starts. */
const healthyThen =
  (happens: (stage: Stage) => Promise<void> | void): Scenario =>
  async (stage) => {
    await healthy(stage);
    await stage.pass(startTime - 5 * 60_000 - stage.world.now);
    await happens(stage);
  };

const withContainers =
  (scenario: Scenario): Scenario =>
  (stage) => {
    stage.containersPerPeer ??= USUAL_CONTAINERS;
    return scenario(stage);
  };

const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  healthy,
  idle,
  big: healthy,
  containers: withContainers(healthy),
  applications: healthyThen(({ peers }) => {
    for (const machine of peers.slice(0, 3)) runReplica(machine);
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
  'slow-links': async (stage) => {
    stage.world.latency = 40;
    for (const { host } of [...stage.peers, ...stage.spares])
      stage.delays.set(host.id, stage.world.random.between(75, 300));
    await healthy(stage);
  },
  // Only half of the peers start, which is no majority.
  'waiting-for-quorum': async (stage) => {
    for (const machine of stage.peers) stage.install(machine);
    await stage.start(stage.peers.slice(0, Math.max(1, Math.floor(stage.peers.length / 2))));
    primeOn(stage, stage.peers[0]);
  },
  partition: healthyThen((stage) => stage.world.cut(...stage.sides)),
  'dead-peer': healthyThen((stage) => stage.world.powerOff(last(stage.peers).host.id)),
  'two-dead-peers': healthyThen(({ world, peers }) => {
    for (const { host } of peers.slice(1).slice(-2)) world.powerOff(host.id);
  }),
  'stopped-peer': healthyThen((stage) => stage.complete(last(stage.peers).stop())),
  // One peer doesn't start weave at boot, one has an incomplete list of peers, and one has an edited unit.
  drift: healthyThen((stage) => {
    const [, second, third, fourth] = stage.peers;
    second?.files.remove(hostPaths.wants);
    if (third !== undefined) stage.writeList(third, stage.addresses.slice(0, -1));
    fourth?.files.write(hostPaths.unit, documentedUnit.replace('[Install]', 'Restart=on-failure\n[Install]'));
  }),
  // The unit has the list, and each host names only the first one.
  'not-uniform': async (stage) => {
    const unit = documentedUnit.replace('--no-restart $PEERS', stage.addresses[0] ?? '');
    for (const machine of stage.peers) {
      stage.install(machine);
      machine.files.write(hostPaths.unit, unit);
      machine.files.write(hostPaths.environmentFile, 'CHECKPOINT_DISABLE=1\n');
    }
    await stage.start(stage.peers);
    await primeAndUse(stage, stage.peers);
  },
  // Each of two groups is primed while the other is stopped, so their rings conflict once all run.
  'seeded-apart': async (stage) => {
    if (stage.peers.length === 1) return healthy(stage);
    for (const machine of stage.peers) stage.install(machine);
    const splitOff = stage.peers.slice(stage.peers.length >= 5 ? -2 : -1);
    const others = stage.peers.slice(0, -splitOff.length);
    const addresses = splitOff.map(({ host }) => host.address);
    for (const machine of splitOff) stage.writeList(machine, addresses);
    await stage.start(splitOff);
    primeOn(stage, splitOff[0]);
    await stage.pass(5000);
    await stage.complete(Promise.all(splitOff.map((machine) => machine.stop())));
    for (const machine of splitOff) stage.writeList(machine);
    // In a cluster of two, the other peer alone has no quorum. So it lists only itself until it is primed.
    const soleOther = others.length === 1 ? others : [];
    for (const machine of soleOther) stage.writeList(machine, [machine.host.address]);
    await stage.start(others);
    await primeAndUse(stage, others);
    for (const machine of soleOther) stage.writeList(machine);
    await stage.start(splitOff);
  },
  'moved-host': healthyThen(({ world, peers }) => {
    const { id } = last(peers).host;
    if (peers.length > 1) world.move(id, movedAddress(id));
  }),
  // Hosts with docker and the weave script, but without unit and environment file.
  'fresh-hosts': async () => {},
  // A peer is killed and removed as dead, and then starts again with its old ring.
  'returned-peer': healthyThen(async (stage) => {
    const [first] = stage.peers;
    const returned = last(stage.peers);
    const { host } = returned;
    stage.world.exit(host.id, SIGKILL_EXIT_CODE);
    await stage.pass(10_000);
    const remaining = first && runningWeaver(first.host);
    // The name of a peer is the MAC address of its bridge.
    const peerName = host.bridge;
    if (remaining) takeOverAddresses(stage.world, remaining, peerName ?? '');
    // The tombstone that the console leaves when it removes a dead peer.
    const seconds = Math.floor((stage.world.epoch + stage.world.now) / 1000);
    const line = `${peerName} ${host.address} ${host.id} ${seconds} demo-reclaim ${first?.host.address} begun\n`;
    for (const { files } of stage.peers.slice(0, -1)) {
      // The console trusts it only in a folder that others can't write to.
      files.folder(hostPaths.stateDir, 0o700);
      files.write(`${hostPaths.stateDir}/reclaimed`, line, 0o600);
    }
    await stage.pass(10_000);
    await stage.start([returned]);
  }),
  // Two hosts share a machine id, from which weave derives the same peer name.
  clones: async (stage) => {
    const [first, second] = stage.peers.slice(-2);
    if (first !== undefined && second !== undefined) {
      second.host.machineId = first.host.machineId;
      second.writeIds();
    }
    await healthy(stage);
  },
};

/** Brings the simulated hosts into the state of a scenario, and lets simulated time pass until `startTime`. */
export const setUpScenario = async (name: ScenarioName, stage: Stage): Promise<void> => {
  await scenarios[name](stage);
  await stage.pass(startTime - stage.world.now);
};
