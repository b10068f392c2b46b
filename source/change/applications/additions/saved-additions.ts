import { memoize } from '../../../base/memoize.ts';
import { isIpv4Range } from '../../../host/address.ts';
import { parseDnsEntry } from '../../../host/containers.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { splitFirstWord } from '../../../host/probe-fields.ts';
import { NOTES_LIMIT } from '../../../lock/record.ts';
import type { CheckContext } from '../../checks/check.ts';
import { lookUpHost } from '../../checks/host-lookup.ts';
import { defineState, flagField, listField, numberField, type SavedState } from '../../saved-state.ts';
import { type AddedName, type Additions, countAdditions, mergeAdditions, NO_ADDITIONS } from './additions.ts';

// A change saves a host's additions before weave stops: all in a file on the host, and as many as fit in the record of
// the cluster's lock. The record serves while the host is away.

/** What a change saves about the additions of each host. */
export const additionsState = defineState({
  /**
   * How many additions the host had when weave stopped. It is `NOT_CAPTURED_YET` before the stop, and missing for
   * a host that needs no restore step.
   */
  count: numberField('added'),
  /**
   * Lines of `HOLDER OWNER ADDRESS NAME...`. HOLDER had the address, and OWNER is whom the names were registered for.
   * Both are usually container ids.
   */
  names: listField('added-names'),
  /** The same for the host names that were removed. */
  removed: listField('removed-names'),
  exposed: listField('exposed'),
  unmasqueraded: listField('unmasqueraded'),
  /** Set if the stop also wrote them to the host's own file. */
  isOnHost: flagField('added-on-host'),
  /** Set if some names had to wait for their containers. */
  isWaiting: flagField('added-waiting'),
});

/** The `count` of a host that has a restore step, but whose additions are not saved yet. */
export const NOT_CAPTURED_YET = 0;

/** The longest value that a lock record keeps whole. */
const MAX_LINE = 255;
/** The stored form of a `holder` that is null. */
const NOBODY = '-';

/** Puts the names of one address on as few lines as possible, because a lock record has little room. */
const formatNames = (names: readonly AddedName[]): readonly string[] => {
  const groups = Map.groupBy(
    names,
    ({ holder, owner, address }) => `${holder ?? NOBODY} ${owner} ${address}`,
  );
  return [...groups].flatMap(([prefix, group]) => {
    const lines: string[] = [];
    for (const { name } of group) {
      const last = lines.at(-1);
      if (last !== undefined && last.length + name.length < MAX_LINE)
        lines[lines.length - 1] = `${last} ${name}`;
      else if (prefix.length + name.length < MAX_LINE) lines.push(`${prefix} ${name}`);
    }
    return lines;
  });
};

/** Parses a line of `formatNames`. It is remote text, so what is malformed is dropped. */
const parseNames = (line: string): readonly AddedName[] => {
  const [holder = NOBODY, owner, address, ...names] = line.split(' ');
  return names
    .flatMap((name) => parseDnsEntry(`${owner} ${address} ${name}`))
    .map((entry) => ({ ...entry, holder: holder === NOBODY ? null : holder }));
};

/** Puts together what the lock record or a host's file has. */
const parseAdditions = (
  linesOf: (kind: 'names' | 'removed' | 'exposed' | 'unmasqueraded') => readonly string[],
) =>
  mergeAdditions({
    names: [
      ...linesOf('removed')
        .flatMap(parseNames)
        .map((entry): AddedName => ({ ...entry, isRemoved: true })),
      ...linesOf('names').flatMap(parseNames),
    ],
    exposed: linesOf('exposed').filter(isIpv4Range),
    unmasqueraded: linesOf('unmasqueraded').filter(isIpv4Range),
  });

/** Returns the additions of a host as saved state. */
export const saveAdditions = (additions: Additions, id: HostAddress): SavedState => {
  const { names, exposed, unmasqueraded = [] } = additions;
  return additionsState.write(
    {
      count: countAdditions(additions),
      names: formatNames(names.filter(({ isRemoved }) => !isRemoved)),
      removed: formatNames(names.filter(({ isRemoved }) => isRemoved)),
      exposed,
      unmasqueraded,
    },
    id,
  );
};

/** The first word of each kind of line in a host's own file. */
const KEPT = { names: 'name', removed: 'removed', exposed: 'expose', unmasqueraded: 'unmasquerade' } as const;

/** Returns the lines of a host's own file. */
export const formatKept = ({ names, exposed, unmasqueraded = [] }: Additions): readonly string[] => [
  ...exposed.map((cidr) => `${KEPT.exposed} ${cidr}`),
  ...unmasqueraded.map((cidr) => `${KEPT.unmasqueraded} ${cidr}`),
  ...names.map(
    ({ holder, owner, address, name, isRemoved }) =>
      `${isRemoved ? KEPT.removed : KEPT.names} ${holder ?? NOBODY} ${owner} ${address} ${name}`,
  ),
  ...new Set(names.flatMap(({ name, wasSole }) => (wasSole ? `sole ${name}` : []))),
];

const parseKept = memoize((lines: readonly string[]): Additions => {
  const valuesOf = (kind: string) =>
    lines.map(splitFirstWord).flatMap(([word, rest]) => (word === kind ? rest : []));
  const sole = new Set(valuesOf('sole'));
  const additions = parseAdditions((kind) => valuesOf(KEPT[kind]));
  const names = additions.names.map(
    (entry): AddedName => (sole.has(entry.name) ? { ...entry, wasSole: true } : entry),
  );
  return { ...additions, names };
});

/** Counts the lines of a host's own file that say nothing which could be restored. */
export const countDamagedLines = memoize(
  (lines: readonly string[]): number =>
    lines.filter((line) => splitFirstWord(line)[0] !== 'sole' && countAdditions(parseKept([line])) === 0)
      .length,
);

/** Returns the additions in a host's own file, whichever change has written it. Null if that was not read. */
export const keptOnHost = (context: CheckContext, id: HostAddress): Additions | null => {
  const { facts } = lookUpHost(context, id);
  return facts?.keptAdditions.known ? parseKept(facts.keptAdditions.value) : null;
};

export const additionsInState = (saved: SavedState, id: HostAddress): Additions => {
  const fields = additionsState.read(saved, id);
  return parseAdditions((kind) => fields[kind] ?? []);
};

/**
 * Returns all additions that were saved for a host. `dropped` counts those that are out of reach: the lock record had no
 * room for them, and the host's file is not known or was not written.
 */
export const savedAdditions = (
  context: CheckContext,
  id: HostAddress,
): Additions & { readonly dropped: number } => {
  const { count, isOnHost } = additionsState.read(context.saved, id);
  const onHost = count === undefined ? null : keptOnHost(context, id);
  const additions = mergeAdditions(additionsInState(context.saved, id), onHost ?? NO_ADDITIONS);
  const isWhole = isOnHost && onHost !== null;
  return { ...additions, dropped: isWhole ? 0 : Math.max(0, (count ?? 0) - countAdditions(additions)) };
};

/** Whether the change has a step that restores the additions of this host. */
export const restoresAdditions = (saved: SavedState, id: HostAddress): boolean =>
  additionsState.read(saved, id).count !== undefined;

/** Whether this state takes more than half of the room in a lock record. */
export const crowdsLockRecord = (saved: SavedState): boolean =>
  JSON.stringify(saved).length > NOTES_LIMIT / 2;
