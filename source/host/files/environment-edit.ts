import {
  hasSpecialCharacters,
  joinArguments,
  type LaunchArgument,
  PLAIN_WORD,
  parseLaunchArguments,
  parseLaunchOptions,
  parsePeers,
} from '../../weave/launch-arguments.ts';
import { listValue, parseEnvironmentFile, whyListNotEditable } from './environment-file.ts';
import {
  asSetting,
  type HostSpecificTest,
  isHostSpecific,
  type Setting,
  sharedOptions,
} from './host-specific-settings.ts';

// Edits the text of a systemd environment file. A variable such as PEERS holds arguments of `weave launch`, as in
// PEERS="--mtu 1376 10.0.0.1 10.0.0.2". Parsed, an argument whose `option` is null is a peer.
// The second half adapts one host's file for another host, which keeps its own settings, such as its nickname.

/** A change to a list of peers: the entries to add, and those to remove. */
export type ListChange = { readonly add?: readonly string[]; readonly remove?: readonly string[] };

/** Returns a list of peers after a change. An entry that is there already is not added again. */
export const applyListChange = (
  list: readonly string[],
  { add = [], remove = [] }: ListChange,
): readonly string[] => [
  ...list.filter((entry) => !remove.includes(entry)),
  ...add.filter((entry) => !list.includes(entry)),
];

/** Whether two lists have the same peers. Order and repetitions don't matter to weave. */
export const isSameList = (a: readonly string[], b: readonly string[]): boolean => {
  const setA = new Set(a);
  const setB = new Set(b);
  return setA.size === setB.size && [...setA].every((peer) => setB.has(peer));
};

const asPeer = (entry: string): LaunchArgument => ({ option: null, value: entry, written: entry });

/**
 * Returns the text of an environment file with a variable set to `value`.
 * The last assignment is replaced, or else one is appended.
 * The value is put in double quotes, unless it had single ones and can keep them. All other lines stay.
 */
export const withVariable = (text: string, variable: string, value: string): string => {
  const { lines, entries } = parseEnvironmentFile(text);
  const entry = entries.findLast(({ name }) => name === variable);
  const hadSingleQuotes = entry && /^[^=]*=\s*'/.test(lines[entry.firstLine] ?? '');
  const keepsSingleQuotes = hadSingleQuotes && !value.includes("'");
  const escaped = value.replace(/["\\$`]/g, '\\$&');
  const line = keepsSingleQuotes ? `${variable}='${value}'` : `${variable}="${escaped}"`;
  if (entry === undefined) {
    const newline = text.includes('\r\n') ? '\r\n' : '\n';
    const terminated = text === '' || text.endsWith('\n') ? text : text + newline;
    return terminated + line + newline;
  }
  const lineEnding = /\r?\n$/.exec(lines[entry.lastLine] ?? '')?.[0] ?? '';
  return [...lines.slice(0, entry.firstLine), line, lineEnding, ...lines.slice(entry.lastLine + 1)].join('');
};

/** Returns the text of an environment file without any assignment of a variable. All other lines stay. */
export const withoutVariable = (text: string, variable: string): string => {
  const { lines, entries } = parseEnvironmentFile(text);
  const assignments = entries.filter(({ name }) => name === variable);
  return lines
    .filter((_, at) => !assignments.some(({ firstLine, lastLine }) => firstLine <= at && at <= lastLine))
    .join('');
};

/**
 * Returns the text of an environment file with a launch option in `variable` set to `value`. A null `value` removes the
 * option. Returns null if the variable can't be edited safely.
 */
export const withLaunchOption = (
  text: string,
  variable: string,
  option: string,
  value: string | null,
): string | null => {
  const all = parseLaunchArguments(listValue(text, variable));
  const existing = all.filter((argument) => argument.option === option);
  if (value === null && existing.length === 0) return text;
  if (existing.length === 1 && existing[0]?.value === value) return text;
  const added = value === null ? [] : parseLaunchArguments(`--${option} ${value}`);
  // The option goes to the front, since weave reads options only before the first peer.
  return withArguments(text, [...added, ...all.filter((argument) => !existing.includes(argument))], variable);
};

/** Returns the file with these arguments in the variable; null if they can't be written safely. */
const withArguments = (text: string, all: readonly LaunchArgument[], variable: string): string | null => {
  if (whyListNotEditable(text, variable) !== null) return null;
  const hasUnsafePeer = all.some(({ option, value }) => option === null && !PLAIN_WORD.test(value));
  if (hasUnsafePeer) return null;
  return withVariable(text, variable, joinArguments(all));
};

/**
 * Returns the text of an environment file after a change to its list of peers; null if the list can't be edited safely.
 */
export const withListChange = (text: string, change: ListChange, variable = 'PEERS'): string | null => {
  const list = listValue(text, variable);
  if (isSameList(parsePeers(list), applyListChange(parsePeers(list), change))) return text;
  const all = parseLaunchArguments(list);
  const added = (change.add ?? []).filter((entry) => !parsePeers(list).includes(entry));
  const lastPeer = all.findLastIndex(({ option }) => option === null);
  const insertAt = lastPeer < 0 ? all.length : lastPeer + 1;
  const withAdded = all.toSpliced(insertAt, 0, ...added.map(asPeer));
  const isRemovedPeer = ({ option, value }: LaunchArgument) =>
    option === null && change.remove?.includes(value);
  const remaining = withAdded.filter((argument) => !isRemovedPeer(argument));
  return withArguments(text, remaining, variable);
};

/**
 * Returns the text of an environment file with its peers replaced and its launch options kept; null if that isn't safe.
 */
export const withPeerList = (text: string, list: readonly string[], variable = 'PEERS'): string | null =>
  withArguments(text, [...parseLaunchOptions(listValue(text, variable)), ...list.map(asPeer)], variable);

/** Returns `all` with `replacements` in place of the matching elements. If none matches, they go to `defaultIndex`. */
const replaceMatching = <T>(
  all: readonly T[],
  matches: (element: T, at: number) => boolean,
  replacements: readonly T[],
  defaultIndex: number,
): readonly T[] => {
  const first = all.findIndex(matches);
  const others = all.filter((element, at) => !matches(element, at));
  return others.toSpliced(first < 0 ? defaultIndex : first, 0, ...replacements);
};

/** The rules for copying an environment file or a unit from one host to another. */
export type CopyRules = {
  /** The variables that hold arguments of `weave launch`. */
  readonly holders: readonly string[];
  /** Tells which settings are a host's own (host-specific), such as its nickname. These are not copied. */
  readonly isOwn: HostSpecificTest;
  /**
   * Returns the value for a target that lacks this setting of the source, if it follows from the target's name or
   * address.
   */
  readonly derive?: (setting: Setting) => string | null;
};

const usualRules: CopyRules = { holders: ['PEERS'], isOwn: isHostSpecific };

/** Finds the assignments that are host-specific as a whole. `withTargetOptions` deals with single launch options. */
const findHostSpecificLines = (text: string, { holders, isOwn }: CopyRules) => {
  const { lines, entries } = parseEnvironmentFile(text);
  const settings = entries.filter((entry) => !holders.includes(entry.name) && isOwn(entry));
  const isHostSpecificLine = (_: string, at: number) =>
    settings.some(({ firstLine, lastLine }) => firstLine <= at && at <= lastLine);
  return { lines, settings, isHostSpecificLine };
};

/** Returns values for the host-specific settings that only the source has, where the rules can derive them. */
const deriveMissingSettings = (
  sourceSettings: readonly Setting[],
  targetSettings: readonly Setting[],
  { derive }: CopyRules,
): readonly Setting[] =>
  sourceSettings.flatMap(({ name, value: sourceValue }) => {
    if (targetSettings.some((setting) => setting.name === name)) return [];
    const value = derive?.({ name, value: sourceValue });
    return value && PLAIN_WORD.test(value) ? { name, value } : [];
  });

/** Converts a setting back to an option. A setting's name always has two dashes, but weave's option -H takes one. */
const toLaunchArguments = ({ name, value }: Setting) =>
  parseLaunchArguments(`${name.replace('--H', '-H')} ${value}`);

/** Replaces the host-specific launch options in the `variable` of `text` by those in `targetText`. */
const withTargetOptions = (
  text: string,
  targetText: string,
  variable: string,
  rules: CopyRules,
): string | null => {
  const isHostOption = (argument: LaunchArgument) =>
    argument.option !== null && rules.isOwn(asSetting(argument));
  const all = parseLaunchArguments(listValue(text, variable));
  const targetOptions = parseLaunchOptions(listValue(targetText, variable)).filter(isHostOption);
  const derived = deriveMissingSettings(
    all.filter(isHostOption).map(asSetting),
    targetOptions.map(asSetting),
    rules,
  );
  const forTarget = [...targetOptions, ...derived.flatMap(toLaunchArguments)];
  if (joinArguments(all.filter(isHostOption)) === joinArguments(forTarget)) return text;
  if (hasSpecialCharacters(joinArguments(forTarget))) return null;
  // New options go to the front, since weave reads options only before the first peer.
  return withArguments(text, replaceMatching(all, isHostOption, forTarget, 0), variable);
};

/**
 * Returns the text of the environment file `source`, adapted for the host whose current file is `target`: that host
 * keeps its host-specific settings. Returns null if the result can't be written safely.
 */
export const copyEnvironmentFile = (source: string, target: string, rules = usualRules): string | null => {
  const inSource = findHostSpecificLines(source, rules);
  const inTarget = findHostSpecificLines(target, rules);
  const forTarget = [
    ...inTarget.lines.filter(inTarget.isHostSpecificLine),
    ...deriveMissingSettings(inSource.settings, inTarget.settings, rules).map(
      ({ name, value }) => `${name}=${value}\n`,
    ),
  ];
  const lines = replaceMatching(
    inSource.lines,
    inSource.isHostSpecificLine,
    forTarget,
    inSource.lines.length,
  );
  // The last line of either file may lack its newline, and may now be in the middle.
  const terminated = lines.map((line, at) =>
    line.endsWith('\n') || at === lines.length - 1 ? line : `${line}\n`,
  );
  let text: string | null = terminated.join('');
  for (const variable of rules.holders) if (text) text = withTargetOptions(text, target, variable, rules);
  return text;
};

/**
 * Returns the variables of an environment file by name, without peers and host-specific settings. Launch options have a
 * key such as `options in PEERS`. The values include secrets.
 */
export const sharedSettings = (
  text: string,
  { holders, isOwn } = usualRules,
): ReadonlyMap<string, string> => {
  const settings = new Map<string, string>();
  for (const entry of parseEnvironmentFile(text).entries) {
    if (holders.includes(entry.name)) {
      const options = sharedOptions(entry.value, isOwn);
      if (options !== '') settings.set(`options in ${entry.name}`, options);
    } else if (!isOwn(entry)) settings.set(entry.name, entry.value);
  }
  return settings;
};
