import type { CopyRules } from '../files/environment-edit.ts';
import type { HostSpecificTest, Setting } from '../files/host-specific-settings.ts';
import { applyEdits, parseDirectives, type TextEdit } from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { isAboutRestarts } from './crash-restart.ts';
import { analyzeStartup } from './startup.ts';
import { settingsOfHost, type UnitSetting, unitSettings } from './startup-settings.ts';

// Adapts the unit files of one host for another one. A setting is a launch option, a variable or a whole directive.
// Host-specific ones, such as `--nickname h1`, must not be copied as they are.
// All facts here must come from `withSecretsRevealed`, since redacted values could be neither copied nor compared.

/** The facts of a host with its `names`: the host name, the short host name and the address, in this order. */
export type NamedHost = { readonly facts: HostFacts; readonly names: readonly string[] };

/** Replaces each name or address of `from` in a text by the corresponding one of `to`. */
const replaceHostNames = (text: string, from: NamedHost, to: NamedHost): string =>
  text.replace(/\d+(?:\.\d+){3}|[A-Za-z0-9][A-Za-z0-9-]*/g, (word) => {
    // A host may be called "weave", but the word also occurs in paths and commands, which must stay.
    if (word === 'weave') return word;
    const at = from.names.indexOf(word);
    if (at < 0) return word;
    return to.names[at] || word;
  });

/**
 * Returns the rules for copying files from one host to another. A host-specific value that the target lacks is
 * derived from its name or address only if the values of all `others` follow the same pattern: if h1 has
 * `--nickname edge.h1` and h2 has `--nickname edge.h2`, then h3 gets `--nickname edge.h3`.
 */
export const copyRules = (
  from: NamedHost,
  to: NamedHost,
  others: readonly NamedHost[],
  isHostSpecific: HostSpecificTest,
): CopyRules => ({
  // These are the variables that hold arguments of `weave launch`, such as PEERS.
  holders: [...new Set([...analyzeStartup(from.facts).holders, from.facts.file.variable])],
  isOwn: isHostSpecific,
  derive: ({ name, value }) => {
    const isPattern = others.every(
      (other) => settingsOfHost(other.facts).get(name) === replaceHostNames(value, from, other),
    );
    const derived = replaceHostNames(value, from, to);
    return isPattern && derived !== value ? derived : null;
  },
});

/**
 * Returns the settings in the unit and drop-ins of a host that have a position in their file; none if the unit
 * wasn't read.
 */
export const settingsInUnit = (facts: HostFacts): readonly UnitSetting[] =>
  facts.unitFile.content === null
    ? []
    : unitSettings(analyzeStartup(facts).directives).filter(({ directive }) => directive.at);

/** Returns the edits that give a directive's settings their new `values`: null removes one, and no entry keeps it. */
const directiveEdits = (
  { at: position }: UnitSetting['directive'],
  settings: readonly UnitSetting[],
  values: ReadonlyMap<UnitSetting, string | null>,
): readonly TextEdit[] => {
  if (position === undefined) return [];
  // Edits need offsets into the file, but the spans of a setting count from the start of the directive's value.
  const { value: valueOffset } = position;
  const removesAll = settings.every((setting) => values.get(setting) === null);
  if (removesAll) return [{ start: position.start, end: position.end, text: '' }];
  return settings.flatMap((setting) => {
    const value = values.get(setting);
    if (value === undefined) return [];
    if (value !== null) {
      const [start, end] = setting.valueSpan;
      return { start: valueOffset + start, end: valueOffset + end, text: value };
    }
    const [start, end] = setting.span ?? setting.valueSpan;
    // The space in front of a removed setting goes with it.
    const leadingBlank = start > 0 ? 1 : 0;
    return { start: valueOffset + start - leadingBlank, end: valueOffset + end, text: '' };
  });
};

/**
 * Returns the `text` of the unit or drop-in `path` of `from`, adapted for `to`.
 * Host-specific settings get the values of `to`, and are left out if it has none and none can be derived.
 */
export const copyUnitText = (
  text: string,
  path: string,
  from: HostFacts,
  to: HostFacts,
  rules: CopyRules,
): string => {
  const all = settingsInUnit(from).filter(({ directive }) => directive.path === path);
  const targetValues = new Map(settingsInUnit(to).map(({ name, value }) => [name, value]));
  const values = new Map(
    all
      .filter(rules.isOwn)
      .map((setting) => [setting, targetValues.get(setting.name) ?? rules.derive?.(setting) ?? null]),
  );
  const byDirective = Map.groupBy(all, ({ directive }) => directive);
  const edits = [...byDirective].flatMap(([directive, settings]) =>
    directiveEdits(directive, settings, values),
  );
  return applyEdits(text, edits);
};

/** Whether a setting reaches weave: an environment file, a variable, or an argument of `weave launch`. */
const reachesWeave = ({ directive: { key }, span, name }: UnitSetting): boolean => {
  if (key === 'EnvironmentFile') return true;
  const isWholeDirective = span === null;
  // A `weave launch` line also yields two settings that are not arguments: the command itself, named
  // `ExecStart launch`, and whatever follows the arguments, named `after launch`.
  const isAroundArguments = name.endsWith(' launch');
  return !isWholeDirective && !isAroundArguments;
};

/** Returns settings as a text to compare, without the host-specific ones. `launch` has only those that reach weave. */
const comparedText = (
  settings: readonly UnitSetting[],
  isHostSpecific: HostSpecificTest,
  part: 'all' | 'launch',
): string =>
  settings
    .filter((setting) => !isHostSpecific(setting) && (part === 'all' || reachesWeave(setting)))
    .map(({ name, value }: Setting) => `${name} ${value}`)
    .join('\n');

/**
 * Whether two hosts have the same unit and drop-ins, apart from the peers and host-specific settings; false if
 * either unit file was not read. With `launch` as `part`, only the settings that reach weave are compared.
 * `b` may have settings about restarts that `a` lacks, since a copy from `a` would keep them.
 */
export const haveSameUnit = (
  a: HostFacts,
  b: HostFacts,
  isHostSpecific: HostSpecificTest,
  part: 'all' | 'launch',
): boolean => {
  const namesInA = new Set(settingsInUnit(a).map(({ name }) => name));
  const isCompared = ({ name, directive }: UnitSetting) => namesInA.has(name) || !isAboutRestarts(directive);
  const textOf = (facts: HostFacts) =>
    comparedText(settingsInUnit(facts).filter(isCompared), isHostSpecific, part);
  return a.unitFile.content !== null && b.unitFile.content !== null && textOf(a) === textOf(b);
};

/** Whether two texts of one file give weave the same settings in any order, apart from host-specific ones. */
export const launchesAlike = (a: string, b: string, isHostSpecific: HostSpecificTest): boolean => {
  const textOf = (text: string) =>
    comparedText(unitSettings(parseDirectives(text, '')), isHostSpecific, 'launch')
      .split('\n')
      .sort()
      .join('\n');
  return textOf(a) === textOf(b);
};
