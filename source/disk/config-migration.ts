import { existsSync, realpathSync } from 'node:fs';
import { decodeFile } from '../base/text/bytes.ts';
import { fileLimits } from '../input/limits.ts';
import { readBytes } from '../input/read-file.ts';
import { createLike } from './shared-file.ts';

// A cluster of format 1 lists `peers` and `spares` in place of `hosts`, and may name its `transport`. The field
// `schema` doesn't tell the formats apart: it is 1 in both.

/** Converts the entry of a cluster, before it is validated. What fits no format is left for the validation to name. */
export const migrateCluster = (entry: unknown): unknown => {
  if (typeof entry !== 'object' || entry === null || Array.isArray(entry)) return entry;
  const current = Object.fromEntries(
    Object.entries(entry).filter(([key, value]) => key !== 'transport' || value !== 'ssh2'),
  );
  const { peers, spares = [], ...settings } = current;
  const isFormat1 = Array.isArray(peers) && Array.isArray(spares) && !('hosts' in settings);
  return isFormat1 ? { ...settings, hosts: [...peers, ...spares] } : current;
};

/** Returns the addresses that a valid entry lists as spares. */
export const listedSpares = (entry: unknown): readonly string[] | undefined =>
  (entry as { spares?: { address: string }[] }).spares?.map(({ address }) => address);

const hasFormat1 = (text: string): boolean => /"peers"\s*:\s*\[/.test(text);

/**
 * Copies a config aside if `newText` converts it, which loses who the spares were. Returns the path of the copy, or
 * null. No other copy is replaced.
 */
export const backUpBeforeMigration = (path: string, newText: string): string | null => {
  const bytes = readBytes(path, fileLimits.config);
  if (!hasFormat1(decodeFile(bytes)) || hasFormat1(newText)) return null;
  const file = realpathSync(path);
  let copy = `${file}.format-1`;
  for (let next = 2; existsSync(copy); next++) copy = `${file}.format-1.${next}`;
  createLike(file, copy, bytes);
  return copy;
};
