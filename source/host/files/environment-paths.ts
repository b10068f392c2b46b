import { redactUnit } from './unit-redaction.ts';

// Works out which files a systemd unit loads by lines such as `EnvironmentFile=-/etc/weave.%H.env`, and names their
// backups so that the unit doesn't load these, too.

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

/** The path of one `EnvironmentFile=`. It is `optional` if a `-` precedes it: the file may then be missing. */
type EnvironmentPath = { readonly path: string; readonly optional: boolean };

/**
 * Returns the paths that a unit names in `EnvironmentFile=`, with specifiers such as `%H` expanded.
 * As in systemd, an empty value clears the list, and a path in quotes or outside of [Service] is ignored.
 */
export const parseEnvironmentPaths = (
  text: string,
  unit: string,
  hostname: string,
): readonly EnvironmentPath[] => {
  const meaning = specifiers(unit, hostname);
  let files: EnvironmentPath[] = [];
  let section = '';
  // `redactUnit` serves only to split the unit into logical lines. `part.text` is the original, unredacted text.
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

/**
 * Returns the path for the backup of a file, such as `/etc/weave.weave-console-RUN`. `run` is the id of the change. A
 * hidden backup is `/etc/.old.weave.weave-console-RUN`, so that a wildcard in `EnvironmentFile=` doesn't load it.
 */
export const backupPath = (path: string, run: string, isHidden = false): string =>
  `${isHidden ? path.replace(/[^/]*$/, '.old.$&') : path}.weave-console-${run}`;
