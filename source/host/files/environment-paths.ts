import { redactUnit } from './unit-redaction.ts';

/** The specifiers of systemd.unit(5) that make sense in a path of a system unit. */
const specifiers = (unit: string, hostname: string): Readonly<Record<string, string>> => {
  const name = unit.replace(/\.\w+$/, '');
  const [prefix = '', instance = ''] = name.split('@');
  const lastOfPrefix = prefix.split('-').at(-1) ?? '';
  const [shortHostname = ''] = hostname.split('.');
  return {
    E: '/etc',
    S: '/var/lib',
    t: '/run',
    h: '/root',
    n: unit,
    N: name,
    p: prefix,
    P: prefix,
    i: instance,
    I: instance,
    j: lastOfPrefix,
    J: lastOfPrefix,
    H: hostname,
    l: shortHostname,
    '%': '%',
  };
};

type ReadFile = { readonly path: string; readonly optional: boolean };

/**
 * Returns the paths that a unit names in `EnvironmentFile=`, with specifiers such as `%H` expanded.
 * As in systemd, an empty value clears the list, and a path in quotes or outside of [Service] is ignored.
 */
export const parseEnvironmentPaths = (text: string, unit: string, hostname: string): readonly ReadFile[] => {
  const meaning = specifiers(unit, hostname);
  let files: ReadFile[] = [];
  let section = '';
  for (const part of redactUnit(text)) {
    section = /^\s*\[(.*)\]\s*$/.exec(part.text)?.[1] ?? section;
    if (section !== 'Service' || part.sets !== 'EnvironmentFile') continue;
    const value = part.text
      .replace(/^[^=]*=/, '')
      .replaceAll('\\\n', ' ')
      .trim();
    const path = value
      .replace(/^-/, '')
      .replace(/%(.)/g, (specifier, letter: string) => meaning[letter] ?? specifier);
    if (value === '') files = [];
    else files.push({ path, optional: value.startsWith('-') });
  }
  return files.filter(({ path }) => path.startsWith('/'));
};

/**
 * Whether a path of `EnvironmentFile=` matches a file. `*` and `?` are wildcards, but `[...]` is not. The file's
 * path may have a prefix, as the files of a simulated host do. A pattern with more than 3 `*` never matches.
 */
export const matchesFilePattern = (pattern: string, path: string): boolean => {
  // Many wildcards from a hostile host would take for ever to match.
  if (pattern.split('*').length > 4) return false;
  const pieces = [...pattern].map((character) => {
    if (character === '*') return '[^/]*';
    if (character === '?') return '[^/]';
    return character.replace(/[^\w]/, '\\$&');
  });
  return new RegExp(`${pieces.join('')}$`).test(path);
};

/** Returns the path of the backup that the change `run` keeps of a file. No wildcard matches a hidden one. */
export const backupPath = (path: string, run: string, isHidden = false): string =>
  `${isHidden ? path.replace(/[^/]*$/, '.old.$&') : path}.weave-console-${run}`;
