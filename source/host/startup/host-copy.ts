import type { CopyRules } from '../files/environment-edit.ts';
import type { OwnRule, Setting } from '../files/own-settings.ts';
import { edited, type TextEdit } from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { startupOf } from './startup.ts';
import { settingsOfHost, type UnitSetting, unitSettings } from './startup-settings.ts';

// How the files of one host are copied to another one. All facts here are `revealed`.

/** `names`: its host name, short host name and address, in this order. */
export type NamedHost = { readonly facts: HostFacts; readonly names: readonly string[] };

const renamed = (text: string, from: NamedHost, to: NamedHost): string =>
  text.replace(/\d+(?:\.\d+){3}|[A-Za-z0-9][A-Za-z0-9-]*/g, (word) => {
    const at = word === 'weave' ? -1 : from.names.indexOf(word);
    return to.names[at] || word;
  });

/** A value follows from the name or address of a host if it does so on all `others`, too. */
export const copyRules = (
  from: NamedHost,
  to: NamedHost,
  others: readonly NamedHost[],
  isOwn: OwnRule,
): CopyRules => ({
  holders: [...new Set([...startupOf(from.facts).holders, from.facts.file.variable])],
  isOwn,
  derive: ({ name, value }) => {
    const isPattern = others.every(
      (one) => settingsOfHost(one.facts).get(name) === renamed(value, from, one),
    );
    const own = renamed(value, from, to);
    return isPattern && own !== value ? own : null;
  },
});

export const settingsInUnit = (facts: HostFacts): readonly UnitSetting[] =>
  facts.unitFile.content === null
    ? []
    : unitSettings(startupOf(facts).directives).filter(({ directive }) => directive.at);

/** The unit or drop-in `path` of `from`, with the values of `to` where a value belongs to one host. Those it lacks are left out. */
export const unitTextFor = (
  text: string,
  path: string,
  from: HostFacts,
  to: HostFacts,
  rules: CopyRules,
): string => {
  const all = settingsInUnit(from).filter(({ directive }) => directive.path === path);
  const has = new Map(settingsInUnit(to).map(({ name, value }) => [name, value]));
  const values = new Map(
    all.filter(rules.isOwn).map((one) => [one, has.get(one.name) ?? rules.derive?.(one) ?? null]),
  );
  const edits = [...Map.groupBy(all, ({ directive }) => directive)].flatMap(
    ([{ at }, settings]): readonly TextEdit[] => {
      if (at === undefined) return [];
      if (settings.every((one) => values.get(one) === null))
        return [{ start: at.start, end: at.end, text: '' }];
      return settings.flatMap((one) => {
        const value = values.get(one);
        if (value === undefined) return [];
        const [start, end] = value === null ? (one.span ?? one.valueSpan) : one.valueSpan;
        const blank = value === null && start > 0 ? 1 : 0;
        return { start: at.value + start - blank, end: at.value + end, text: value ?? '' };
      });
    },
  );
  return edited(text, edits);
};

const isAboutLaunch = ({ directive: { key }, span, name }: UnitSetting): boolean =>
  (span !== null && !name.endsWith(' launch')) || key === 'EnvironmentFile';

/** Whether two hosts have the same unit and drop-ins, but for what belongs to one host. `launch`: only what weave gets counts. */
export const haveSameUnit = (a: HostFacts, b: HostFacts, isOwn: OwnRule, part: 'all' | 'launch'): boolean => {
  const textOf = (facts: HostFacts) =>
    settingsInUnit(facts)
      .filter((one) => !isOwn(one) && (part === 'all' || isAboutLaunch(one)))
      .map(({ name, value }: Setting) => `${name} ${value}`)
      .join('\n');
  return a.unitFile.content !== null && b.unitFile.content !== null && textOf(a) === textOf(b);
};
