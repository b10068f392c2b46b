import type { Stage } from './stage.ts';

/** In ms. Events that are closer together run at once. */
const shortestSleep = 5;

/** Lets simulated time pass with real time. `tick` brings it up to date, before something acts on the world. */
export const drive = ({ world }: Stage, speed: number) => {
  const [startedAt, offset] = [performance.now(), world.now];
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;
  const sleep = (time: number) => {
    clearTimeout(timer);
    if (!isStopped) timer = setTimeout(tick, Math.min(1000, Math.max(shortestSleep, time)));
  };
  const tick = () => {
    world.advance(offset + (performance.now() - startedAt) * speed);
    // Promises that waited for this time go on first, and may add earlier events.
    setImmediate(() => sleep(((world.timeline.nextAt() ?? Number.POSITIVE_INFINITY) - world.now) / speed));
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
