type Subscribable = { subscribe(listener: () => void): () => void };

/** Creates an event emitter. `subscribe` returns a function that unsubscribes; `emit` calls all listeners. */
export const createEmitter = <Payload = void>() => {
  const listeners = new Set<(payload: Payload) => void>();
  return {
    subscribe: (listener: (payload: Payload) => void): (() => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    emit: (payload: Payload): void => {
      for (const listener of [...listeners]) listener(payload);
    },
  };
};

/**
 * Calls `decide` now and after each event of `source`, and resolves with its first result that isn't null, or with that
 * of `stop`.
 */
export const waitUntil = <T>(source: Subscribable, decide: () => T | null, stop?: Promise<T>): Promise<T> =>
  new Promise((resolve) => {
    const end = (result: T | null): void => {
      if (result === null) return;
      unsubscribe();
      resolve(result);
    };
    const unsubscribe = source.subscribe(() => end(decide()));
    void stop?.then(end);
    end(decide());
  });

/** Resolves as soon as `isMet` returns true. It is called now, and after each event of `source`. */
export const waitForCondition = (source: Subscribable, isMet: () => boolean): Promise<unknown> =>
  waitUntil(source, () => (isMet() ? true : null));
