import type { Timeline } from '../../../source/demo/world/timeline.ts';

/** While it is shut, work waits. Then it goes on in order. */
export class Gate {
  readonly #time: Timeline;
  readonly #waiting: (() => void)[] = [];
  #holds = 0;

  constructor(time: Timeline) {
    this.#time = time;
  }

  get isShut(): boolean {
    return this.#holds > 0;
  }

  shut(lasts: number): void {
    this.#holds += 1;
    this.#time.after(lasts, () => {
      this.#holds -= 1;
      while (!this.isShut && this.#waiting.length > 0) this.#waiting.shift()?.();
    });
  }

  pass(work: () => void): void {
    if (this.isShut) this.#waiting.push(work);
    else work();
  }
}
