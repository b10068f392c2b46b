import * as z from 'zod';

/** The keys that lead to a field. The empty path is the value itself. */
type Path = readonly PropertyKey[];

/** Checks the children of a value by their keys, and returns the path of the first mismatch; null if there is none. */
const firstAmong = <Key extends PropertyKey>(
  keys: Iterable<Key>,
  check: (key: Key) => Path | null,
): Path | null => {
  for (const key of keys) {
    const path = check(key);
    if (path) return [key, ...path];
  }
  return null;
};

/** Lets Zod check a value as a whole. Returns the empty path if it doesn't match, and null if it does. */
const checkWhole = (schema: z.core.$ZodType, value: unknown): Path | null =>
  z.safeParse(schema, value).success ? null : [];

/**
 * Returns the path of the first field of a value that doesn't have the form of its schema, or null.
 * Zod itself collects an error for every field of every row, which takes gigabytes for a long list.
 * Refinements of objects and lists are left to it.
 */
export const firstMismatch = (schema: z.core.$ZodType, value: unknown): Path | null => {
  if (typeof value !== 'object' || value === null) return checkWhole(schema, value);
  if (schema instanceof z.ZodLazy) return firstMismatch(schema._zod.innerType, value);
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodNullable)
    return firstMismatch(schema.unwrap(), value);
  if (schema instanceof z.ZodUnion)
    return schema.options.some((option) => !firstMismatch(option, value)) ? null : [];
  if (schema instanceof z.ZodArray && Array.isArray(value))
    return firstAmong(value.keys(), (at) => firstMismatch(schema.element, value[at]));
  if (schema instanceof z.ZodObject && !Array.isArray(value))
    return firstAmong(Object.keys(schema.shape), (key) =>
      firstMismatch(schema.shape[key], Reflect.get(value, key)),
    );
  return checkWhole(schema, value);
};
