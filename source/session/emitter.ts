type Source = { subscribe(listener: () => void): () => void };

export const createEmitter = <News = void>() => {
  const listeners = new Set<(news: News) => void>();
  return {
    subscribe: (listener: (news: News) => void): (() => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    tell: (news: News): void => {
      for (const listener of [...listeners]) listener(news);
    },
  };
};

/** Calls `decide` now and at all news, until it returns something or `stop` resolves. */
export const until = <T>(source: Source, decide: () => T | null, stop?: Promise<T>): Promise<T> =>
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
