import type { Machine } from '../../../source/demo/machine/machine.ts';
import { attachContainer, createContainer, removeDnsNames } from '../../../source/demo/world/containers.ts';
import type { Container } from '../../../source/demo/world/host.ts';

// What Docker keeps of a container's life, which the demo leaves out: exits, restarts, health checks and events.

const KEPT_CHECKS = 5;
const RETRIES = 3;
/** Docker keeps so many events of all kinds, so health checks soon push an exit out. */
const KEPT_EVENTS = 256;
const EVENTS_OF_A_CHECK = 3;
/** After a run of this length, the delay between restarts begins anew. */
const GOOD_RUN = 10_000;

export type RunOptions = {
  readonly name: string;
  readonly image: string;
  readonly policy: 'no' | 'always' | 'rm';
  readonly network: 'proxy' | 'attach' | 'host';
  /** 0 without a health check. */
  readonly checkInterval: number;
  readonly dnsName?: string;
  readonly label?: string;
};

type Daemon = {
  readonly containers: Map<string, DockerContainer>;
  exits: { readonly number: number; readonly line: string }[];
  eventCount: number;
};

const daemons = new WeakMap<Machine, Daemon>();

export const findDockerContainer = (machine: Machine, id: string) => daemons.get(machine)?.containers.get(id);

/** Returns the lines of `docker events` in `EXIT_FORMAT`. */
export function exitLines(machine: Machine): readonly string[] {
  const { exits = [], eventCount = 0 } = daemons.get(machine) ?? {};
  return exits.flatMap(({ number, line }) => (number > eventCount - KEPT_EVENTS ? line : []));
}

export class DockerContainer {
  readonly options: RunOptions;
  status: 'created' | 'running' | 'restarting' | 'exited' | 'deleted' = 'created';
  health: 'starting' | 'healthy' | 'unhealthy' = 'starting';
  checks: readonly { readonly at: number; readonly hasPassed: boolean }[] = [];
  startedAt = 0;
  readonly #machine: Machine;
  readonly #daemon: Daemon;
  readonly #entry: Container;
  readonly #createdAt: number;
  #finishedAt: number | null = null;
  #exitCode = 0;
  #restartCount = 0;
  #restartDelay = 0;
  #failingStreak = 0;
  /** The time of the next health check or restart. */
  #dueAt = 0;

  /** Models `docker run`, or `docker create`. */
  constructor(machine: Machine, options: RunOptions, verb: 'run' | 'create' = 'run') {
    this.options = options;
    this.#machine = machine;
    this.#createdAt = machine.world.now;
    this.#daemon = daemons.get(machine) ?? { containers: new Map(), exits: [], eventCount: 0 };
    daemons.set(machine, this.#daemon);
    this.#entry = createContainer(machine.world, machine.host, {
      name: options.name,
      method: options.network === 'proxy' ? 'proxy' : 'attach',
      restartPolicy: options.policy === 'always' ? 'always' : 'no',
    });
    this.#daemon.containers.set(this.#entry.id, this);
    if (verb === 'run') this.start();
    else this.#entry.pid = null;
  }

  /** Whether it runs, and has the network that it is meant to have. */
  get isConnected(): boolean {
    return this.status === 'running' && (this.options.network === 'host' || this.#entry.link === 'ok');
  }

  /** Makes it a container that has been well for this long. */
  backdate(age: number): void {
    const { now, dice } = this.#machine.world;
    const { checkInterval } = this.options;
    this.startedAt = now - age;
    this.health = 'healthy';
    this.#dueAt = now + dice.next() * checkInterval;
    this.checks = Array.from({ length: checkInterval && KEPT_CHECKS }, (_, at) => ({
      at: this.#dueAt - (KEPT_CHECKS - at) * checkInterval,
      hasPassed: true,
    }));
  }

  /** Starts it as a person does, who also runs `weave attach`. */
  start(): void {
    this.#restartCount = 0;
    this.#startProcess();
    if (this.options.network !== 'host') this.#attach();
  }

  /** The results of earlier health checks stay. */
  #startProcess(): void {
    const { host, world } = this.#machine;
    this.#entry.pid = ++host.lastPid;
    this.status = 'running';
    this.health = 'starting';
    this.startedAt = world.now;
    this.#exitCode = 0;
    this.#failingStreak = 0;
    this.#dueAt = world.now + this.options.checkInterval;
    this.#daemon.eventCount += 2;
  }

  #attach(): void {
    const { dnsName } = this.options;
    attachContainer(this.#machine.world, this.#machine.host, this.#entry);
    if (dnsName && this.#entry.link) this.#entry.dnsNames = [dnsName];
  }

  /** Ends its process by `docker stop`, which turns the restart policy off. */
  stop(code: number): void {
    this.exit(code);
    if (this.status === 'restarting') this.status = 'exited';
  }

  exit(code: number): void {
    if (this.status !== 'running') return;
    const { world } = this.#machine;
    const { name, image, policy } = this.options;
    Object.assign(this.#entry, { pid: null, link: null });
    removeDnsNames(this.#entry);
    this.status = policy === 'always' ? 'restarting' : 'exited';
    // Docker says that of every container with a health check that has ended, also of a finished job.
    this.health = 'unhealthy';
    this.#exitCode = code;
    this.#finishedAt = world.now;
    this.#restartDelay =
      world.now - this.startedAt >= GOOD_RUN ? 100 : Math.min(60_000, this.#restartDelay * 2 || 100);
    this.#dueAt = world.now + this.#restartDelay;
    this.#daemon.eventCount += 2;
    this.#daemon.exits.push({
      number: this.#daemon.eventCount,
      line: `${this.#entry.id.slice(0, 12)} ${code} ${Math.floor(world.wallAt(world.now) / 1000)} ${name} ${image}`,
    });
    if (policy === 'rm') this.delete();
  }

  /** Models `docker rm -f`. */
  delete(): void {
    this.exit(137);
    const { containers } = this.#machine.host;
    if (this.#daemon.containers.delete(this.#entry.id)) containers.splice(containers.indexOf(this.#entry), 1);
    this.status = 'deleted';
  }

  /** Does what Docker does at a boot. */
  boot(): void {
    this.exit(255);
    this.#daemon.exits = [];
    this.#restartCount = 0;
    if (this.options.policy === 'always' && !['created', 'deleted'].includes(this.status))
      this.#startProcess();
  }

  /** Runs the restart or the health check that is due. */
  tick(passesCheck: boolean): void {
    const { now } = this.#machine.world;
    const { network, checkInterval } = this.options;
    if (this.status === 'restarting' && now >= this.#dueAt) {
      this.#restartCount += 1;
      this.#startProcess();
    }
    if (this.status !== 'running') return;
    if (network === 'proxy' && !this.isConnected) this.#attach();
    if (checkInterval === 0 || now < this.#dueAt) return;
    this.#dueAt = now + checkInterval;
    this.#daemon.eventCount += EVENTS_OF_A_CHECK;
    this.checks = [...this.checks, { at: now, hasPassed: passesCheck }].slice(-KEPT_CHECKS);
    this.#failingStreak = passesCheck ? 0 : this.#failingStreak + 1;
    if (passesCheck) this.health = 'healthy';
    else if (this.#failingStreak >= RETRIES) this.health = 'unhealthy';
  }

  /** Its line in `STATE_FORMAT`. */
  get stateLine(): string {
    const { name, image, policy, checkInterval, label = '/' } = this.options;
    const hasRun = this.status !== 'created';
    const time = (at: number | null) =>
      at === null ? '0001-01-01T00:00:00Z' : new Date(this.#machine.world.wallAt(at)).toISOString();
    return [
      `${this.#entry.id.slice(0, 12)} /${name} ${this.status} ${this.#exitCode} ${this.#restartCount}`,
      `${time(hasRun ? this.startedAt : null)} ${time(hasRun ? this.#finishedAt : this.#createdAt)} ${checkInterval && hasRun ? this.health : 'none'}`,
      ...this.checks.map(({ at, hasPassed }) => `${hasPassed ? 0 : 1},"${time(at)}"`),
      `| ${image} ${policy} ${checkInterval * 1e6} ${label} ""`,
    ].join(' ');
  }
}
