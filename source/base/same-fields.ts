/**
 * Whether two objects have the very same value in each field, apart from those in `except`.
 * It doesn't look into values.
 */
export const haveSameFields = <Value extends object>(
  a: Value,
  b: Value,
  ...except: readonly (keyof Value)[]
): boolean => {
  if (a === b) return true;
  const keys = Object.keys(a) as (keyof Value)[];
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => key in b && (a[key] === b[key] || except.includes(key)))
  );
};
