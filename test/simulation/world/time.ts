import type { World } from '../../../source/demo/world/world.ts';

/** Called from a promise, `nextTick` waits until no other promise can go on. */
const settled = () => new Promise((resolve) => process.nextTick(resolve));

/** Waits between two events. */
export type Pause = () => Promise<unknown>;

type Span = {
  readonly goesOn: () => boolean;
  /** Returns the time to jump to if no timer is set. */
  readonly idleUntil: () => number;
  readonly afterEvent?: () => void;
  /** By default only promises go on, which is quickest: Node's event loop doesn't turn. */
  readonly pause?: Pause;
};

/** Lets simulated time jump from one event to the next, whenever all else waits. */
export const runTime = async (world: World, { goesOn, idleUntil, afterEvent, pause = settled }: Span) => {
  await pause();
  while (goesOn()) {
    world.advance(world.timeline.nextAt() ?? idleUntil());
    await pause();
    afterEvent?.();
  }
};

/** Ends a hang, in ms. */
const LIMIT = 2 * 3_600_000;

/** Lets simulated time pass until `work` is done, and returns its result. */
export const complete = async <T>(world: World, work: Promise<T>, pause?: Pause): Promise<T> => {
  let isDone = false;
  const done = work.finally(() => {
    isDone = true;
  });
  done.catch(() => {});
  const limit = world.now + LIMIT;
  await runTime(world, {
    goesOn: () => !isDone && world.now <= limit,
    idleUntil: () => world.now + 1_000,
    pause,
  });
  if (!isDone) throw new Error('Two hours have passed, and it is not done.');
  return done;
};
