import type { Clock } from './time.ts';

/** Runs tasks in the order in which they came. A task waits while there is no room for it. */
export type Queue = <T>(task: () => T | Promise<T>) => Promise<T>;

/** Runs at most `room` tasks at once. With `pace` it starts at most `room` tasks every `gap` ms, however long they take. */
export const createQueue = (room: number, pace?: { readonly clock: Clock; readonly gap: number }): Queue => {
  const waiting: (() => void)[] = [];
  let free = room;
  const leave = (): void => {
    const next = waiting.shift();
    if (next) next();
    else free += 1;
  };
  return async (task) => {
    if (free > 0) free -= 1;
    else await new Promise<void>((start) => waiting.push(start));
    pace?.clock.after(pace.gap, leave);
    try {
      return await task();
    } finally {
      if (!pace) leave();
    }
  };
};

/** One queue per key. */
export const createQueues = (room: number): ((key: string) => Queue) => {
  const queues = new Map<string, Queue>();
  return (key) => {
    const queue = queues.get(key) ?? createQueue(room);
    queues.set(key, queue);
    return queue;
  };
};

/** Handles events in their order, also those that come while one is handled. `whenIdle` follows the last. */
export const oneByOne = <Event>(handle: (event: Event) => void, whenIdle = () => {}) => {
  const inbox: Event[] = [];
  return (event: Event): void => {
    if (inbox.push(event) > 1) return;
    for (const next of inbox) handle(next);
    inbox.length = 0;
    whenIdle();
  };
};
