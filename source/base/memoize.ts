/**
 * Wraps `read` so that its last result is cached for each first argument, while the other arguments stay the same.
 * Arguments are compared by identity, so they must never be mutated. `read` must have no default or rest parameters.
 */
export const memoize = <Value extends object, More extends readonly unknown[], Result>(
  read: (value: Value, ...more: More) => Result,
): ((value: Value, ...more: More) => Result) => {
  const cache = new WeakMap<Value, { readonly more: readonly unknown[]; readonly result: Result }>();
  return (value, ...more) => {
    const cached = cache.get(value);
    if (cached?.more.every((one, index) => one === more[index])) return cached.result;
    const result = read(value, ...more);
    // `map` passes extra arguments, which must not count. `length` ends at the first default value, so `read` must have
    // none.
    cache.set(value, { more: more.slice(0, read.length - 1), result });
    return result;
  };
};
