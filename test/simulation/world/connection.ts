import { Gate } from './gate.ts';
import type { Host } from './host.ts';
import type { Process } from './process.ts';

/** The way from a person's machine to a host. It outlives their consoles. */
export class Route {
  readonly host: Host;
  /** Packets wait here, and nobody is told. */
  readonly mute: Gate;
  connection: Connection | null = null;
  #cutUntil = 0;

  constructor(host: Host) {
    this.host = host;
    this.mute = new Gate(host.machine.world.timeline);
  }

  /** Returns a way on which nothing ever answers, in the world of another. */
  static cutForGood({ host }: Route): Route {
    const route = new Route(host);
    route.cut(Number.POSITIVE_INFINITY);
    return route;
  }

  get works(): boolean {
    const { host, world } = this.host.machine;
    return host.up && !this.mute.isShut && world.now >= this.#cutUntil;
  }

  cut(lasts: number): void {
    this.#cutUntil = Math.max(this.#cutUntil, this.host.machine.world.now + lasts);
    this.connection?.reset();
  }
}

/** One TCP connection. Each direction keeps its order, and each end learns by itself that it is over. */
export class Connection {
  isOpen = true;
  readonly onConsoleEnd = new Set<() => void>();
  readonly onHostEnd = new Set<() => void>();
  readonly #route: Route;
  readonly #process: Process;
  readonly #bootId: string;
  readonly #latency: number;
  readonly #arrival = { there: 0, back: 0 };
  #isReset = false;

  constructor(route: Route, process: Process) {
    this.#route = route;
    this.#process = process;
    this.#bootId = route.host.machine.host.bootId;
    this.#latency = 2 + 15 * process.random();
  }

  /** The host has had power ever since the login. */
  get hasHost(): boolean {
    const { up, bootId } = this.#route.host.machine.host;
    return up && bootId === this.#bootId;
  }

  #carry(way: 'there' | 'back', arrive: () => void): void {
    const { host, mute } = this.#route;
    const { world } = host.machine;
    const delay = world.now < host.slowUntil ? 3_000 * this.#process.random() : this.#latency;
    this.#arrival[way] = Math.max(this.#arrival[way] + 0.01, world.now + delay);
    world.after(this.#arrival[way] - world.now, () => mute.pass(() => this.#isReset || arrive()));
  }

  toHost(work: () => void): void {
    if (!this.isOpen) return;
    this.#carry('there', () => {
      if (this.hasHost) work();
      else if (this.#route.works) this.reset();
    });
  }

  toConsole(work: () => void): void {
    if (this.hasHost) this.#carry('back', () => this.#process.run(() => this.isOpen && work()));
  }

  /** The console hangs up. What it has sent may still arrive. */
  close(): void {
    this.toHost(() => this.reset());
    this.isOpen = false;
    for (const end of this.onConsoleEnd) this.#process.run(end);
  }

  /** What is under way is lost. The host knows at once, the console only when its packets get through. */
  reset(): void {
    this.#isReset = true;
    for (const end of this.onHostEnd) end();
    this.#route.mute.pass(() => this.#process.after(this.#latency, () => this.close()));
  }
}
