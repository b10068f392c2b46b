import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { describe, expect, it } from 'vitest';

const files = (folder: string): string[] =>
  readdirSync(folder).flatMap((name) => {
    const path = join(folder, name);
    if (statSync(path).isDirectory()) return files(path);
    return /\.tsx?$/.test(name) ? [path] : [];
  });

/** The folders of `source/`. A file may import from its own folder and from later rows, not from its neighbours in a row. */
const layers: readonly (readonly string[])[] = [
  ['bundle'],
  ['cli'],
  ['ui'],
  ['session', 'demo', 'disk'],
  ['ssh'],
  ['input'],
  ['ports.ts'],
  ['snapshot'],
  ['findings'],
  ['change'],
  ['lock'],
  ['journal'],
  ['remote'],
  ['cluster'],
  ['host'],
  ['weave'],
  ['base'],
];

const folderOf = (path: string): string => (path === 'cli.tsx' ? 'cli' : (path.split('/')[1] ?? ''));

const layerOf = (folder: string): number => {
  const layer = layers.findIndex((folders) => folders.includes(folder));
  if (layer < 0) throw new Error(`source/${folder} is in no layer`);
  return layer;
};

const isPure = (path: string): boolean => layerOf(folderOf(path)) >= layerOf('ports.ts');

const importsOf = (path: string): { from: string; typeOnly: boolean }[] => {
  const code = readFileSync(path, 'utf8');
  const found = code.matchAll(
    /(?:^|\n)\s*(?:import|export)\s+(type\s+)?(?:[^'";]*?\sfrom\s+)?'([^']+)'|import\('([^']+)'\)/g,
  );
  return [...found].map((match) => ({ from: match[2] ?? match[3] ?? '', typeOnly: match[1] !== undefined }));
};

const sources = ['cli.tsx', ...files('source')];
const edges = sources.flatMap((path) =>
  importsOf(path).map((one) => ({
    path,
    ...one,
    to: one.from.startsWith('.') ? normalize(join(dirname(path), one.from)) : one.from,
  })),
);

/** Returns at least one circle, of any length, if these imports have one. */
function circlesIn(all: readonly { path: string; to: string }[]): string[] {
  const imports = Map.groupBy(all, ({ path }) => path);
  const visited = new Set<string>();
  const circlesFrom = (path: string, way: readonly string[]): string[] => {
    if (way.includes(path)) return [[...way.slice(way.indexOf(path)), path].join(' -> ')];
    if (visited.has(path)) return [];
    visited.add(path);
    return (imports.get(path) ?? []).flatMap(({ to }) => circlesFrom(to, [...way, path]));
  };
  return [...new Set([...imports.keys()].flatMap((path) => circlesFrom(path, [])))];
}

describe('the layers', () => {
  it('reads real imports', () => {
    expect(edges.filter((edge) => edge.path === 'source/ports.ts').length).toBeGreaterThan(2);
    expect(
      edges.some(
        (edge) => edge.path === 'source/cli/program.ts' && edge.to === 'source/cli/status/command.ts',
      ),
    ).toBe(true);
  });

  it('lets imports go only downward', () => {
    const upward = edges.filter(({ path, to }) => {
      if (!to.startsWith('source/')) return false;
      const [here, there] = [folderOf(path), folderOf(to)];
      return here !== there && layerOf(there) <= layerOf(here);
    });
    expect(upward.map(({ path, to }) => `${path} -> ${to}`)).toEqual([]);
  });

  it('lets the session and the screens reach hosts only through ports', () => {
    const direct = edges.filter(
      ({ path, to, typeOnly }) =>
        ['session', 'ui'].includes(folderOf(path)) &&
        /^source\/(ssh|disk|demo)\//.test(to) &&
        !(typeOnly && folderOf(path) === 'ui'),
    );
    expect(direct.map(({ path, to }) => `${path} -> ${to}`)).toEqual([]);
  });

  it('has no import circle, not even of types', () => {
    expect(circlesIn(edges)).toEqual([]);
  });

  it('has no circle among the folders of a change', () => {
    const folderIn = (path: string) => /^source\/change\/([^/]+)\//.exec(path)?.[1];
    const uses = edges.flatMap((edge) => {
      const [path, to] = [folderIn(edge.path), folderIn(edge.to)];
      return path && to && path !== to ? { path, to } : [];
    });
    expect(circlesIn(uses)).toEqual([]);
  });

  it('lets only one file read or write what a person has confirmed', () => {
    const mentions = (path: string) =>
      (path.startsWith('source/change/')
        ? /\.consent\b|[{,]\s+consent(?!: \{\},)[,:\s]/
        : /\brun\.consent\b/
      ).test(readFileSync(path, 'utf8'));
    const users = sources.filter(mentions);
    expect(users).toEqual(['source/change/engine/consent.ts']);
  });

  it('keeps the pure core free of Node, ssh2, Ink and React', () => {
    const impure = edges.filter(
      ({ path, from }) =>
        isPure(path) &&
        !from.startsWith('.') &&
        ![
          'zod',
          'zod/v4/core',
          'string-width',
          'slice-ansi',
          'leven',
          'diff',
          'jsonc-parser',
          '@exodus/bytes/encoding-lite.js',
        ].includes(from),
    );
    expect(impure.map(({ path, from }) => `${path} -> ${from}`)).toEqual([]);
  });

  it('keeps clocks and chance out of the pure core and the screens', () => {
    const impure = sources.filter(
      (path) =>
        (isPure(path) || folderOf(path) === 'ui') &&
        /\b(Date\.now|Math\.random|performance\.now|setTimeout|setInterval|new Date\(\))/.test(
          readFileSync(path, 'utf8'),
        ),
    );
    expect(impure).toEqual([]);
  });

  it('lets only input/ read files, so that each has its limits', () => {
    const ownFiles = ['input', 'bundle', 'demo'];
    const readers = [...new Set(edges.map(({ path }) => path))].filter(
      (path) =>
        !ownFiles.includes(folderOf(path)) &&
        /\b(readFileSync|createReadStream)\(|\breadFile\b[^;]*from 'node:fs/.test(readFileSync(path, 'utf8')),
    );
    // That one loads the program's own scripts.
    expect(readers).toEqual(['source/cli/text-imports.ts']);
  });

  it('lets only ssh/ and demo/ know ssh2, and only ui/ and cli/ know Ink', () => {
    const misplaced = edges.filter(
      ({ path, from }) =>
        (from === 'ssh2' && !['ssh', 'demo'].includes(folderOf(path))) ||
        (/^(ink|react)/.test(from) && !['ui', 'cli'].includes(folderOf(path))),
    );
    expect(misplaced.map(({ path, from }) => `${path} -> ${from}`)).toEqual([]);
  });
});
