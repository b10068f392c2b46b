import { unitParts } from './redaction.ts';

/** The specifiers of systemd.unit(5) that make sense in a path of a system unit. */
const specifiers = (unit: string, hostname: string): Readonly<Record<string, string>> => {
  const N = unit.replace(/\.\w+$/, '');
  const [p = '', i = ''] = N.split('@');
  const [j = '', l = ''] = [p.split('-').at(-1), hostname.split('.')[0]];
  const folders = { E: '/etc', S: '/var/lib', t: '/run', h: '/root' };
  return { ...folders, n: unit, N, p, P: p, i, I: i, j, J: j, H: hostname, l, '%': '%' };
};

type ReadFile = { readonly path: string; readonly optional: boolean };

/** The paths of `EnvironmentFile=`. An empty one clears the list. systemd ignores one in quotes, or outside of [Service]. */
export const environmentFilesIn = (text: string, unit: string, hostname: string): readonly ReadFile[] => {
  const meaning = specifiers(unit, hostname);
  let files: readonly ReadFile[] = [];
  let section = '';
  for (const part of unitParts(text)) {
    section = /^\s*\[(.*)\]\s*$/.exec(part.text)?.[1] ?? section;
    if (section !== 'Service' || part.sets !== 'EnvironmentFile') continue;
    const value = part.text
      .replace(/^[^=]*=/, '')
      .replaceAll('\\\n', ' ')
      .trim();
    const path = value.replace(/^-/, '').replace(/%(.)/g, (both, letter: string) => meaning[letter] ?? both);
    files = value === '' ? [] : [...files, { path, optional: value.startsWith('-') }];
  }
  return files.filter(({ path }) => path.startsWith('/'));
};

/** Whether a path of `EnvironmentFile=` means this file. In the demo the file has a root of its own in front. */
export const meansFile = (pattern: string, path: string): boolean => {
  // Many wildcards from a hostile host would take for ever to match.
  if (pattern.split('*').length > 4) return false;
  const signs = [...pattern].map((sign) =>
    sign === '*' ? '[^/]*' : sign === '?' ? '[^/]' : sign.replace(/[^\w]/, '\\$&'),
  );
  return new RegExp(`${signs.join('')}$`).test(path);
};
