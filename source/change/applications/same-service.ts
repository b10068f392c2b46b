import { memoize } from '../../base/memoize.ts';

// Two applications are the same service if they share a service label, a DNS name, or their name but for numbers.

type Named = { readonly name: string; readonly aliases?: readonly string[] };

/** Returns a name without the numbers and ids that tell replicas, versions or runs apart. */
const nameStem = (name: string): string =>
  name.replace(/[\da-f]{8,}|(?:(?<=[-_])v)?\d+/g, '').replace(/[-_]+(?=[-_.]|$)/g, '');

const serviceKeys = memoize(({ name, aliases = [] }: Named): readonly string[] => [
  nameStem(name),
  ...aliases,
]);

export const isSameService = (a: Named, b: Named): boolean =>
  serviceKeys(a).some((key) => serviceKeys(b).includes(key));

/** Returns a function that finds those of `all` which are the same service as its argument, without comparing each. */
export function indexByService<T extends Named>(all: readonly T[]): (one: Named) => readonly T[] {
  const keyed = all.flatMap((one) => serviceKeys(one).map((key) => ({ key, one })));
  const byKey = Map.groupBy(keyed, ({ key }) => key);
  return (named) => [
    ...new Set(serviceKeys(named).flatMap((key) => byKey.get(key)?.map(({ one }) => one) ?? [])),
  ];
}
