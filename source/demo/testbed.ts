import { join } from 'node:path';
import type { Millis } from '../base/time.ts';
import { type HostNaming, hostNamings } from './host-names.ts';
import { documentedUnit, hostPaths } from './machine/files.ts';
import { Machine } from './machine/machine.ts';
import type { Release } from './releases.ts';
import { makeHost } from './sandbox/sandbox.ts';
import type { HostId } from './world/host.ts';
import type { Random } from './world/random.ts';
import { World } from './world/world.ts';

/**
 * Returns the loopback address of host `hN`: `127.77.0.11` for h1.
 * That is also its address in the simulation, unless it copies a real host.
 */
export const loopbackAddress = (id: HostId): string => {
  const at = Number(id.slice(1)) + 10;
  return `127.77.${Math.floor(at / 250)}.${at % 250}`;
};

/** Returns the loopback address that host `hN` has after a move: `127.78.0.15` for `127.77.0.15`. */
export const movedAddress = (id: HostId): string => loopbackAddress(id).replace('127.77.', '127.78.');

const MIN_STEP: Millis = 50;

/**
 * The simulated hosts of a demo and their network, with the helpers by which scenarios install weave and let time pass.
 */
export class Testbed {
  readonly world: World;
  readonly peers: Machine[] = [];
  /** The hosts that are no peers yet, and can be added. */
  readonly spares: Machine[] = [];
  /** One-way delay between the console and a host. */
  readonly delays = new Map<HostId, Millis>();
  readonly folder: string;
  /**
   * How many containers a scenario starts on each peer that can give them addresses. Null leaves it to the scenario.
   */
  containersPerPeer: number | null = null;

  constructor(random: Random, epoch: number, folder: string) {
    this.world = new World(random, epoch);
    this.folder = folder;
  }

  /** Creates the hosts, peers first. */
  populate(peers: number, spares: number, release: Release, naming: HostNaming = 'short'): void {
    for (let at = 0; at < peers + spares; at++) {
      const address = loopbackAddress(`h${at + 1}`);
      this.add(at < peers ? this.peers : this.spares, release, address, [
        hostNamings[naming](at + 1, address),
      ]);
    }
  }

  /** Creates the next host with its files, and adds it to `peers` or `spares`. */
  add(group: Machine[], release: Release, address?: string, names?: readonly string[]): Machine {
    const id = `h${this.world.hosts.size + 1}`;
    const host = this.world.addHost(id, address ?? loopbackAddress(id), names);
    const inFolder = (name: string) => join(this.folder, name);
    const files = makeHost(inFolder(`hosts/${id}`), inFolder('bin'), inFolder('requests'));
    const machine = new Machine(this.world, host, files, release);
    machine.writeIds();
    group.push(machine);
    return machine;
  }

  machine(id: HostId): Machine {
    const machine = [...this.peers, ...this.spares].find(({ host }) => host.id === id);
    if (machine === undefined) throw new Error(`no host ${id}`);
    return machine;
  }

  get addresses(): string[] {
    return this.peers.map(({ host }) => host.address);
  }

  /** Two sides for a network split. With three peers or more, the first one has the majority. */
  get sides(): readonly [HostId[], HostId[]] {
    const ids = this.peers.map(({ host }) => host.id);
    const first = Math.min(ids.length - 1, Math.floor(ids.length / 2) + 1);
    return [ids.slice(0, first), ids.slice(first)];
  }

  /** Writes PEERS to the environment file. */
  writeList(machine: Machine, addresses: readonly string[] = this.addresses): void {
    machine.files.write(hostPaths.environmentFile, `PEERS="${addresses.join(' ')}"\nCHECKPOINT_DISABLE=1\n`);
  }

  /** Writes the systemd unit of weave's documentation and PEERS, and enables the unit. */
  install(machine: Machine): void {
    machine.files.write(hostPaths.unit, documentedUnit);
    machine.files.link(hostPaths.wants, machine.files.path(hostPaths.unit));
    this.writeList(machine);
  }

  /** Lets simulated time pass, in small steps: promises that wait for it continue in between. */
  async pass(time: Millis): Promise<void> {
    const end = this.world.now + time;
    while (this.world.now < end) {
      const next = this.world.timeline.nextAt() ?? end;
      this.world.advance(Math.min(end, Math.max(next, this.world.now + MIN_STEP)));
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Lets simulated time pass until `work` is done, and returns its result. */
  async complete<T>(work: Promise<T>): Promise<T> {
    let done = false;
    const finished = work.finally(() => {
      done = true;
    });
    while (!done) await this.pass(MIN_STEP);
    return finished;
  }

  /** Starts weave on these hosts and waits until they are connected. */
  async start(machines: readonly Machine[]): Promise<void> {
    await this.complete(Promise.all(machines.map((machine) => machine.start())));
    await this.pass(8000);
  }
}

/** The shortest real wait, in ms. Events that are closer together run at once. */
const shortestSleep = 5;

/**
 * Starts to advance simulated time with real time, `speed` times as fast.
 * Call `tick` to bring it up to date before acting on the world.
 */
export const startRealTimeClock = ({ world }: Testbed, speed: number) => {
  const startedAt = performance.now();
  const simulatedStart = world.now;
  world.realTime = { since: simulatedStart, wall: Date.now(), speed };
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;
  const scheduleTick = (time: number) => {
    clearTimeout(timer);
    if (!isStopped) timer = setTimeout(tick, Math.min(1000, Math.max(shortestSleep, time)));
  };
  const tick = () => {
    world.advance(simulatedStart + (performance.now() - startedAt) * speed);
    // Promises that waited for this time go on first, and may add earlier events.
    setImmediate(() => {
      const nextEventAt = world.timeline.nextAt() ?? Number.POSITIVE_INFINITY;
      scheduleTick((nextEventAt - world.now) / speed);
    });
  };
  tick();
  return {
    tick,
    stop: () => {
      isStopped = true;
      clearTimeout(timer);
    },
  };
};
