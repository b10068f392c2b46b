import { DockerContainer } from '../world/docker.ts';
import type { Host } from '../world/host.ts';
import { SlowUnit } from '../world/units.ts';
import { runOptions, type ServiceSpec, type ServiceTrait } from './traits.ts';

const DAY = 86_400_000;
const WARM_UP = 25_000;
const RELAPSE = { from: 6_000, until: 26_000 };

/** The unit of a replica, which leaves its container to that. */
class ReplicaUnit extends SlowUnit {
  readonly #replica: Replica;

  constructor(replica: Replica) {
    const { world, host } = replica.host.machine;
    super(world, host, replica.spec.name);
    this.#replica = replica;
    this.state = 'active';
    this.activeAt = world.now - DAY;
  }

  override start(): void {
    const { now, startsAt } = this.#replica;
    if (this.state === 'active' || this.transition?.state === 'deactivating') return;
    if (now < startsAt) {
      this.state = 'inactive';
      this.transition ??= { state: 'activating', since: now };
      return;
    }
    this.transition = null;
    this.state = 'active';
    this.activeAt = now;
    this.#replica.recreate();
  }

  /** Also ends a start or a stop that hangs. */
  override stop(): void {
    if (this.transition) this.inactiveAt = this.#replica.now;
    this.transition = null;
    this.end('inactive');
    this.#replica.container.stop(0);
  }

  hangInStop(lasts: number): void {
    if (this.state !== 'active') return;
    const transition = { state: 'deactivating', since: this.#replica.now } as const;
    [this.state, this.transition] = ['inactive', transition];
    this.#replica.host.machine.world.after(
      lasts,
      () => this.transition === transition && this.#replica.redeploy(),
    );
  }

  end(state: 'inactive' | 'failed'): void {
    if (this.state !== 'active') return;
    this.state = state;
    this.inactiveAt = this.#replica.now;
  }
}

/** One host's part of a service, through all containers that it has. It has been well for a day. */
export class Replica {
  readonly host: Host;
  readonly spec: ServiceSpec;
  readonly unit: ReplicaUnit | null;
  /** The names of its unit and of all its containers so far. */
  readonly names = new Set<string>();
  container: DockerContainer;
  /** Until then each start hangs, as in the pull of an image. */
  startsAt = 0;
  /** The next version, which takes over once it is well. */
  #next: DockerContainer | null = null;
  #version = 1;
  #weaveSince = -DAY;
  #hangsUntil = 0;
  #crashesUntil = 0;
  #isDeleted = false;

  constructor(host: Host, spec: ServiceSpec) {
    const { machine } = host;
    this.host = host;
    this.spec = spec;
    this.container = this.#run(
      this.has('compose') ? `site-${spec.name}-1` : `${spec.name}-${host.id.slice(1)}`,
    );
    this.container.backdate(DAY);
    this.unit = this.has('unit') ? new ReplicaUnit(this) : null;
    if (this.unit) {
      machine.services.push(this.unit);
      this.names.add(this.unit.unit);
    }
  }

  get now(): number {
    return this.host.machine.world.now;
  }

  /** Whether it hangs or crashes until somebody mends it. */
  get isBroken(): boolean {
    return this.now < Math.max(this.#hangsUntil, this.#crashesUntil);
  }

  get isCrashing(): boolean {
    return this.now < this.#crashesUntil;
  }

  /** The name of the version that has yet to take over. */
  get nextName(): string | undefined {
    return this.#next?.options.name;
  }

  has(trait: ServiceTrait): boolean {
    return this.spec.traits.includes(trait);
  }

  #run(name: string): DockerContainer {
    this.names.add(name);
    const options = runOptions(this.spec, name, this.#version);
    return new DockerContainer(this.host.machine, options, this.now < this.startsAt ? 'create' : 'run');
  }

  /** Returns for how long a container has been warmed up. It is negative if that doesn't work. */
  #workedFor({ isConnected, startedAt }: DockerContainer): number {
    if (this.isBroken || this.unit?.transition || !isConnected || this.host.weaver === null) return -1;
    return this.now - Math.max(startedAt, this.#weaveSince) - (this.has('slow') ? WARM_UP : 0);
  }

  /** The moments before a relapse are too short to count. */
  serves(container = this.container): boolean {
    return this.#workedFor(container) >= (this.has('relapses') ? RELAPSE.until : 0);
  }

  /** Whether Docker shows anything that speaks against it. */
  showsTrouble(): boolean {
    const { isConnected, options, health, checks, startedAt } = this.container;
    if (this.unit?.transition) return true;
    if (!isConnected || options.checkInterval === 0) return !isConnected;
    const since = Math.max(startedAt, this.#weaveSince);
    const passed = checks.slice(checks.findLastIndex(({ at, hasPassed }) => !hasPassed || at < since) + 1);
    return health !== 'healthy' || passed.length === 0 || this.#isAboutToRelapse(this.container);
  }

  #isAboutToRelapse(container: DockerContainer): boolean {
    const time = this.#workedFor(container);
    return this.has('relapses') && time >= 0 && time < RELAPSE.from;
  }

  boot(): void {
    this.container.boot();
    this.#next?.boot();
  }

  tick(): void {
    if (this.host.weaver === null) this.#weaveSince = this.now;
    if (this.unit?.transition?.state === 'activating') this.unit.start();
    for (const one of [this.container, this.#next ?? []].flat()) {
      if (one.status === 'created' && this.now >= this.startsAt && this.host.weaver) one.start();
      if (this.isCrashing) one.exit(1);
      if (this.host.weaver === null && (this.has('exits') || this.has('crashes')))
        one.exit(this.has('exits') ? 0 : 1);
      one.tick(this.serves(one) || this.#isAboutToRelapse(one));
    }
    if (this.container.status !== 'running') this.unit?.end('failed');
    const next = this.#next;
    if (next && this.serves(next) && (next.health === 'healthy' || next.options.checkInterval === 0)) {
      this.container.delete();
      [this.container, this.#next] = [next, null];
    }
  }

  recreate(): void {
    this.container.delete();
    this.container = this.#run(this.container.options.name);
  }

  /** Somebody starts it after this time, unless Docker does. */
  #repairAfter(time: number): void {
    this.host.machine.world.after(time, () => {
      if (this.#isDeleted || this.host.weaver === null) return;
      if (this.unit) this.unit.start();
      else if (this.container.status === 'deleted') this.recreate();
      else if (this.container.status === 'exited') this.container.start();
    });
  }

  hang(lasts: number): void {
    this.#hangsUntil = this.now + lasts;
  }

  /** Somebody restarts it, unless it is stopped with weave and so has a start to come. */
  hangInStart(lasts: number): void {
    this.startsAt = this.now + lasts;
    if (this.host.weaver !== null && !this.#isDeleted) this.redeploy();
  }

  /** Somebody restarts it, and it stops serving at once. Docker has no state for that. */
  hangInStop(lasts: number): void {
    if (this.unit) this.unit.hangInStop(lasts);
    else this.hang(lasts);
  }

  crash(lasts: number): void {
    this.#crashesUntil = this.now + lasts;
    this.#repairAfter(lasts);
  }

  stop(lasts: number): void {
    this.unit?.stop();
    this.container.stop(0);
    this.#repairAfter(lasts);
  }

  redeploy(): void {
    this.unit?.stop();
    this.container.stop(0);
    if (this.unit) this.unit.start();
    else this.recreate();
  }

  rollOut(): void {
    if (this.unit) this.redeploy();
    else this.#next ??= this.#run(`${this.spec.name}-v${++this.#version}-${this.host.id.slice(1)}`);
  }

  delete(): void {
    this.#isDeleted = true;
    this.container.delete();
  }
}
