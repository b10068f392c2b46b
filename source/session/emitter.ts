type Subscribable = { subscribe(listener: () => void): () => void };

/** Creates an event emitter. `subscribe` returns a function that unsubscribes; `emit` calls all listeners. */
export const createEmitter = <News = void>() => {
  const listeners = new Set<(news: News) => void>();
  return {
    subscribe: (listener: (news: News) => void): (() => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    emit: (news: News): void => {
      for (const listener of [...listeners]) listener(news);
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
