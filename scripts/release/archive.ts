import { createReadStream, createWriteStream, linkSync, mkdirSync, mkdtempSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { run } from './build-steps.ts';

/**
 * Writes a reproducible .tar.gz of `files`, which maps paths in the archive to files on disk. No owner, umask or clock of
 * this machine gets in. It has no entries for folders, so that unpacking leaves the modes in /usr/local alone.
 */
export const writeArchive = async (
  path: string,
  files: Readonly<Record<string, string>>,
  { scratch, time }: { readonly scratch: string; readonly time: string },
): Promise<void> => {
  const cwd = mkdtempSync(join(scratch, 'archive-'));
  for (const [place, file] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, place)), { recursive: true });
    linkSync(file, join(cwd, place));
  }
  const neutral = [
    '--format=ustar',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    '--mode=u=rwX,go=rX',
    `--mtime=${time}`,
  ];
  run('tar', [...neutral, '-cf', 'all.tar', ...Object.keys(files)], { cwd });
  await pipeline(createReadStream(join(cwd, 'all.tar')), createGzip(), createWriteStream(path));
};

/** Runs `npm pack`, and returns its files for `writeArchive`. npm's own tarball won't do: its modes depend on the umask. */
export const packageFiles = (tarball: string, scratch: string): Readonly<Record<string, string>> => {
  run('npm', ['pack', '--ignore-scripts=false', '--pack-destination', scratch]);
  const places = run('tar', ['-xvf', tarball], { cwd: scratch }).split('\n').sort();
  return Object.fromEntries(places.map((place) => [place, join(scratch, place)]));
};
