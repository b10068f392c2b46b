import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { HostFiles } from '../../../source/demo/machine/files.ts';

/** On a host of the practice cluster, `usr/local/bin` is a link to `bin`. */
const key = (place: string): string => {
  if (place[0] !== '/') return place;
  return place.slice(place.startsWith('/usr/local/bin/') ? '/usr/local/'.length : 1);
};

/** The files of a host, without a disk. */
export class MemoryFiles extends HostFiles {
  readonly #files = new Map<string, { readonly text: string; readonly mode: number }>();
  override path = (place: string) => (place[0] === '/' ? place : `/${place}`);
  override read = (place: string) => this.#files.get(key(place))?.text ?? null;
  override has = (place: string) => this.#files.has(key(place));
  override list = (place: string) => {
    const folder = `${key(place)}/`;
    const below = [...this.#files.keys()].filter((path) => path.startsWith(folder));
    return [...new Set(below.map((path) => path.slice(folder.length).replace(/\/.*/, '')))].sort();
  };
  override write = (place: string, text: string, mode = 0o644) =>
    void this.#files.set(key(place), { text, mode });
  override remove = (place: string) => void this.#files.delete(key(place));
  override link = (place: string, to: string) => this.write(place, to);
  override folder = () => {};
  mode = (place: string) => this.#files.get(key(place))?.mode;
}

/** Returns the mode of a file, such as `644`; undefined if it is missing. The models also run on real files, to be compared. */
export const modeOf = (files: HostFiles, place: string): string | undefined =>
  (files instanceof MemoryFiles
    ? files.mode(place)
    : statSync(files.path(place), { throwIfNoEntry: false })?.mode
  )
    ?.toString(8)
    .slice(-3);

/** Writes a file, and keeps its mode. `mode` is that of a new one. */
export const rewrite = (files: HostFiles, place: string, text: string, mode = '644'): void =>
  files.write(place, text, Number.parseInt(modeOf(files, place) ?? mode, 8));

/** Models `find_backups` of `lib/backups.sh`. */
export const backupsBeside = (files: HostFiles, paths: readonly string[]): readonly string[] =>
  [...new Set(paths.map((path) => dirname(path)))].flatMap((folder) =>
    files.list(folder).flatMap((name) => (name.includes('.weave-console-') ? `${folder}/${name}` : [])),
  );
