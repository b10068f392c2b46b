import type { Clock } from '../../../source/base/time.ts';
import type { Random } from '../../../source/demo/world/random.ts';
import type { World } from '../../../source/demo/world/world.ts';
import { Gate } from './gate.ts';

/** The process of a console, and its clock. Nothing runs in it while it is stopped, or once it has ended. */
export class Process implements Clock {
  isAlive = true;
  readonly random: () => number;
  readonly #world: World;
  readonly #gate: Gate;
  #slept = 0;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#gate = new Gate(world.timeline);
    this.random = random.next;
  }

  now(): number {
    return this.#world.now - this.#slept;
  }

  wall(): number {
    return this.#world.epoch + this.#world.now;
  }

  run(work: () => void): void {
    this.#gate.pass(() => this.isAlive && work());
  }

  after(delay: number, work: () => void): () => void {
    const due = this.now() + delay;
    let isWanted = true;
    const wait = (time: number): (() => void) =>
      this.#world.after(time, () =>
        this.run(() => isWanted && (due - this.now() > 1 ? wait(due - this.now()) : work())),
      );
    const cancel = wait(delay);
    return () => {
      isWanted = false;
      cancel();
    };
  }

  sleep(delay: number): Promise<void> {
    return new Promise((resolve) => this.after(delay, resolve));
  }

  /** SIGSTOP. */
  freeze(lasts: number): void {
    this.#gate.shut(lasts);
  }

  /** A closed laptop: its monotonic clock stands still, too. */
  suspend(lasts: number): void {
    if (this.#gate.isShut) return;
    this.#world.after(lasts, () => {
      this.#slept += lasts;
    });
    this.freeze(lasts);
  }
}
