import type { Queue } from '../../base/queue.ts';
import type { Clock, Millis } from '../../base/time.ts';

/** The controls of a repeated request. A call during a request makes the next one follow without a delay. */
type Loop = {
  /** Asks at once, past the queue. */
  readonly start: () => void;
  /** Asks as soon as the queue allows. */
  readonly askSoon: () => void;
  readonly stop: () => void;
};

/**
 * Returns a loop that calls `ask` again and again, one call at a time, from the first `start` or `askSoon` on.
 * `onAnswer` returns the delay until the next call.
 */
export const repeat = <T>(
  ask: () => Promise<T>,
  onAnswer: (answer: T) => Millis,
  queue: Queue,
  clock: Clock,
): Loop => {
  let isAsking = false;
  let isRequestedAgain = false;
  let stopped = false;
  let cancelTimer = () => {};
  const run = async (): Promise<void> => {
    if (stopped) return;
    if (isAsking) {
      isRequestedAgain = true;
      return;
    }
    isAsking = true;
    cancelTimer();
    const answer = await ask();
    isAsking = false;
    if (stopped) return;
    const delay = onAnswer(answer);
    cancelTimer = clock.after(isRequestedAgain ? 0 : delay, askSoon);
    isRequestedAgain = false;
  };
  const askSoon = (): void => void queue(run);
  return {
    start: () => void run(),
    askSoon,
    stop: () => {
      stopped = true;
      cancelTimer();
    },
  };
};
