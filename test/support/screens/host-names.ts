import fc from 'fast-check';
import { allHosts, type ClusterView } from '../../../source/cluster/cluster-view.ts';
import { hostLabels } from '../../../source/cluster/describe/labels.ts';
import { reviseIdentities } from '../../../source/cluster/identity/identities.ts';
import type { Shown } from './scenes.ts';

const NAME_FIELDS = ['nickname', 'hostname'];

/** Copies plain data with other host names in it. Each view in it gets labels, as in the console. */
const renamed = <T>(data: T, names: ReadonlyMap<string, string>): T => {
  const copies = new Map<object, unknown>();
  const copyOf = (value: object): unknown => {
    if (Array.isArray(value)) return value.map((one) => copy(one));
    if (value instanceof Map) return new Map([...value].map(([key, one]) => [key, copy(one)]));
    if (Object.getPrototypeOf(value) !== Object.prototype) return value;
    const fields = Object.fromEntries(Object.entries(value).map(([key, one]) => [key, copy(one, key)]));
    if (!('outside' in fields && 'quorum' in fields)) return fields;
    const view = fields as ClusterView;
    // The functions of the table still look at the hosts that it was built from.
    return { ...view, identities: reviseIdentities(view.identities, {}), labels: hostLabels(view) };
  };
  const copy = (value: unknown, key = ''): unknown => {
    if (typeof value === 'string' && NAME_FIELDS.includes(key)) return names.get(value) ?? value;
    if (typeof value !== 'object' || value === null) return value;
    if (!copies.has(value)) copies.set(value, copyOf(value));
    return copies.get(value);
  };
  return copy(data) as T;
};

/** Returns a scene whose hosts have these names, in their order. A host with an empty name has only its address. */
export const withNames = (shown: Shown, names: readonly string[]): Shown => {
  const { view } = shown.model;
  const byOldName = new Map(
    allHosts(view).flatMap(({ lastReading }, at) =>
      [view.peers[at]?.nickname, lastReading?.facts.hostname].flatMap((old) =>
        old ? [[old, names[at] ?? old] as const] : [],
      ),
    ),
  );
  const model = renamed(shown.model, byOldName);
  if (shown.change === undefined) return { ...shown, model };
  const state = shown.change.snapshot();
  const context = renamed(state.run.context, byOldName);
  // In a console, the change has the labels of the session, which also knows the spares.
  const run = {
    ...state.run,
    context: context && { ...context, view: { ...context.view, labels: model.view.labels } },
  };
  return { ...shown, model, change: { ...shown.change, snapshot: () => ({ ...state, run }) } };
};

const word = fc.stringMatching(/^[a-z][a-z0-9]{1,11}$/);

/** A way to name hosts by their number: they differ at the start, in the middle, at the end, or only in the domain. */
const pattern = fc
  .record({
    words: fc.array(word, { minLength: 1, maxLength: 5 }),
    place: fc.nat(5),
    separator: fc.constantFrom('-', '-', '_', ''),
    domains: fc.subarray(['', '.eu-central-1.compute.internal', '.fra.example.com', '.ams.example.com'], {
      minLength: 1,
    }),
    isHashed: fc.boolean(),
  })
  .map(({ words, place, separator, domains, isHashed }) => (at: number) => {
    const number = Math.floor(at / domains.length) + 1;
    const own = isHashed
      ? (Math.imul(number, 2_654_435_761) >>> 0).toString(16)
      : String(number).padStart(2, '0');
    return `${words.toSpliced(place, 0, own).join(separator)}${domains[at % domains.length]}`.slice(0, 63);
  });

/** The names of 100 hosts, in up to three patterns. Some are equal, and some hosts have none. */
export const hostNames = fc
  .record({
    patterns: fc.array(pattern, { minLength: 1, maxLength: 3 }),
    twins: fc.array(fc.nat(12), { maxLength: 2 }),
    nameless: fc.array(fc.nat(12), { maxLength: 2 }),
  })
  .map(({ patterns, twins, nameless }) =>
    Array.from({ length: 100 }, (_, at) => {
      const like = twins.includes(at) ? 0 : at;
      return nameless.includes(at) ? '' : (patterns[like % patterns.length]?.(like) ?? '');
    }),
  );
