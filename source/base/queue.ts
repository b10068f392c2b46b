import type { Clock } from './time.ts';

/**
 * A function that runs a task once a slot is free, and resolves to the task's result.
 * Tasks start in order of arrival.
 */
export type Queue = <T>(task: () => T | Promise<T>) => Promise<T>;

/**
 * Creates a queue that runs at most `slots` tasks at once. With `pace` it limits the rate instead: it starts at most
 * `slots` tasks every `gap` ms, however long they take.
 */
export const createQueue = (slots: number, pace?: { readonly clock: Clock; readonly gap: number }): Queue => {
  const waiting: (() => void)[] = [];
  let freeSlots = slots;
  const releaseSlot = (): void => {
    const next = waiting.shift();
    if (next) next();
    else freeSlots += 1;
  };
  return async (task) => {
    if (freeSlots > 0) freeSlots -= 1;
    else await new Promise<void>((start) => waiting.push(start));
    pace?.clock.after(pace.gap, releaseSlot);
    try {
      return await task();
    } finally {
      if (!pace) releaseSlot();
    }
  };
};

/** Returns a function that gives each key its own queue, which runs at most `slots` tasks at once. */
export const createQueues = (slots: number): ((key: string) => Queue) => {
  const queues = new Map<string, Queue>();
  return (key) => {
    const queue = queues.get(key) ?? createQueue(slots);
    queues.set(key, queue);
    return queue;
  };
};

/**
 * Wraps an event handler so that it is never re-entered: an event that arrives while another is handled waits for
 * its turn.
 * `whenIdle` is called after the last one.
 */
export const createSerialHandler = <Event>(handle: (event: Event) => void, whenIdle = () => {}) => {
  const inbox: Event[] = [];
  return (event: Event): void => {
    inbox.push(event);
    const isHandling = inbox.length > 1;
    if (isHandling) return;
    // The loop also reaches the events that arrive while it runs.
    for (const next of inbox) handle(next);
    inbox.length = 0;
    whenIdle();
  };
};
