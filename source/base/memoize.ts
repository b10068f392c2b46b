/**
 * Wraps `compute` so that its last result is cached for each first argument, while the other arguments stay the same.
 * Arguments are compared by identity, so they must never be mutated. `compute` must have no default or rest
 * parameters, which `Function.length` doesn't count.
 */
export const memoize = <Value extends object, OtherArgs extends readonly unknown[], Result>(
  compute: (value: Value, ...otherArgs: OtherArgs) => Result,
): ((value: Value, ...otherArgs: OtherArgs) => Result) => {
  const cache = new WeakMap<Value, { readonly otherArgs: readonly unknown[]; readonly result: Result }>();
  return (value, ...otherArgs) => {
    const cached = cache.get(value);
    if (cached?.otherArgs.every((argument, index) => argument === otherArgs[index])) return cached.result;
    const result = compute(value, ...otherArgs);
    // Only declared parameters are compared: as a callback of `Array.map`, it also gets an index and the array.
    cache.set(value, { otherArgs: otherArgs.slice(0, compute.length - 1), result });
    return result;
  };
};

/** Returns a function that computes a value at its first call, and returns the same one from then on. */
export const lazy = <Result>(compute: () => Result): (() => Result) => {
  let computed: { readonly result: Result } | undefined;
  return () => {
    computed ??= { result: compute() };
    return computed.result;
  };
};

const listKey = memoize((list: readonly string[]): string => list.toSorted().join('\n'));

/**
 * Caches a function of a list of peers, whatever their order. Most hosts have the same list, so it is read only once.
 */
export const memoizeByList = <Result>(read: (list: readonly string[]) => Result): typeof read => {
  const cache = new Map<string, Result>();
  return (list) => {
    if (!cache.has(listKey(list))) cache.set(listKey(list), read(list));
    return cache.get(listKey(list)) as Result;
  };
};
