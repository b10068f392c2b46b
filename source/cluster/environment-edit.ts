import { isList, listValue, obstacleIn, parseEnvironmentFile } from './environment-file.ts';
import {
  asWritten,
  hasSpecialWord,
  type LaunchArgument,
  launchArguments,
  optionsIn,
  PLAIN_WORD,
  peersIn,
} from './launch-arguments.ts';
import { isOwnOption, isOwnSetting, sharedOptions } from './own-settings.ts';

export type ListChange = { readonly add: string } | { readonly remove: readonly string[] };

export const changedList = (list: readonly string[], change: ListChange): readonly string[] => {
  if ('remove' in change) return list.filter((entry) => !change.remove.includes(entry));
  return list.includes(change.add) ? list : [...list, change.add];
};

/** Weave ignores the order. */
export const sameList = (a: readonly string[], b: readonly string[]): boolean => {
  const [ours, theirs] = [new Set(a), new Set(b)];
  return ours.size === theirs.size && [...ours].every((one) => theirs.has(one));
};

const asPeer = (entry: string): LaunchArgument => ({ option: null, value: entry, written: entry });

/** The file with these as its PEERS. Every other byte stays. Null if that can't be written. */
const withArguments = (text: string, all: readonly LaunchArgument[]): string | null => {
  if (
    obstacleIn(text) !== null ||
    all.some(({ option, value }) => option === null && !PLAIN_WORD.test(value))
  )
    return null;
  const { lines, entries } = parseEnvironmentFile(text);
  const entry = entries.findLast(isList);
  const line = `PEERS="${asWritten(all).replace(/["\\$]/g, '\\$&')}"`;
  const eol = text.includes('\r\n') ? '\r\n' : '\n';
  if (entry === undefined) return `${text}${text === '' || text.endsWith('\n') ? '' : eol}${line}${eol}`;
  const end = /\r?\n$/.exec(lines[entry.lastLine] ?? '')?.[0] ?? '';
  return [...lines.slice(0, entry.firstLine), line, end, ...lines.slice(entry.lastLine + 1)].join('');
};

/** The file after a change of its PEERS; the same file if there is nothing to change. */
export const withChange = (text: string, change: ListChange): string | null => {
  const list = listValue(text);
  if (sameList(peersIn(list), changedList(peersIn(list), change))) return text;
  const all = launchArguments(list);
  return withArguments(
    text,
    'add' in change
      ? all.toSpliced(
          all.findLastIndex(({ option }) => option === null) + 1 || all.length,
          0,
          asPeer(change.add),
        )
      : all.filter(({ option, value }) => option !== null || !change.remove.includes(value)),
  );
};

/** The file with these peers. Options of `weave launch` stay. */
export const withList = (text: string, list: readonly string[]): string | null =>
  withArguments(text, [...optionsIn(listValue(text)), ...list.map(asPeer)]);

/** `all` with `ours` in place of those that `isOwn` picks. If it picks none, they go to the index `otherwise`. */
const swapped = <T>(
  all: readonly T[],
  isOwn: (one: T, at: number) => boolean,
  ours: readonly T[],
  otherwise: number,
): readonly T[] => {
  const first = all.findIndex(isOwn);
  return all.filter((one, at) => !isOwn(one, at)).toSpliced(first < 0 ? otherwise : first, 0, ...ours);
};

const linesOf = (text: string) => {
  const { lines, entries } = parseEnvironmentFile(text);
  const own = entries.filter(isOwnSetting);
  return {
    lines,
    isOwnLine: (_: string, at: number) =>
      own.some(({ firstLine, lastLine }) => firstLine <= at && at <= lastLine),
  };
};

/** The file `source` for the host whose file is `own`. What belongs to one host alone stays where it is. */
export const withOwnSettings = (source: string, own: string): string | null => {
  const [theirs, ours] = [linesOf(source), linesOf(own)];
  const text = swapped(theirs.lines, theirs.isOwnLine, ours.lines.filter(ours.isOwnLine), theirs.lines.length)
    .map((line, at, { length }) => (line.endsWith('\n') || at === length - 1 ? line : `${line}\n`))
    .join('');
  const [all, kept] = [launchArguments(listValue(text)), optionsIn(listValue(own)).filter(isOwnOption)];
  if (asWritten(all.filter(isOwnOption)) === asWritten(kept)) return text;
  // Weaver reads options only before the first peer.
  return hasSpecialWord(asWritten(kept)) ? null : withArguments(text, swapped(all, isOwnOption, kept, 0));
};

/** Name for the options of `weave launch` among the settings. */
export const LAUNCH_OPTIONS = 'options in PEERS';

/** All that a file sets, but for the peers and what belongs to its host alone. Has secrets. */
export const settingsIn = (text: string): ReadonlyMap<string, string> =>
  new Map(
    parseEnvironmentFile(text).entries.flatMap((entry) => {
      if (isOwnSetting(entry)) return [];
      if (!isList(entry)) return [[entry.name, entry.value] as const];
      const options = sharedOptions(entry.value);
      return options === '' ? [] : [[LAUNCH_OPTIONS, options] as const];
    }),
  );

/** Whether a text fits one host alone: it sets a peer name, or names this host and not the `other` one. */
export const isOwn = (text: string, host: readonly string[], other: readonly string[]): boolean => {
  const words = text.split(/[^\w.-]+/);
  const names = (hosts: readonly string[]) =>
    hosts.some((name) => words.some((word) => word === name || word.startsWith(`${name}.`)));
  return /(?:^|[\s"'])--?(?:nick)?name(?:[\s="']|$)/.test(text) || (names(host) && !names(other));
};
