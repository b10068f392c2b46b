import {
  accessSync,
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { Script } from 'node:vm';

/** `source` is ASCII. */
export const compile = (source: Buffer, cachedData?: Buffer): Script =>
  new Script(source.toString('latin1'), { filename: 'weave-console', cachedData });

/** V8 checks only the length of the source, and crashes on damaged code. So a checksum of both follows the code. */
const checksum = (source: Buffer, code: Buffer): Buffer => {
  const { crc32 } = process.getBuiltinModule('node:zlib');
  return Buffer.from(Uint32Array.of(crc32(code, crc32(source))).buffer);
};

/** `parts`: see `parts.ts`. */
export type Compiled = { readonly script: Script; readonly parts: number };

/** The functions that have run so far. Node's own cache has only the top level, and loading all of them takes longer. */
export const cacheOf = (source: Buffer, { script, parts }: Compiled): Buffer => {
  const code = Buffer.concat([script.createCachedData(), Buffer.of(parts)]);
  return Buffer.concat([code, checksum(source, code)]);
};

const isWhole = (source: Buffer, cache: Buffer): boolean =>
  cache.subarray(-4).equals(checksum(source, cache.subarray(0, -4)));

/** Null if the cache was made for another Node. */
export const fromCache = (source: Buffer, cache: Buffer): Compiled | null => {
  const script = compile(source, cache.subarray(0, -5));
  return script.cachedDataRejected ? null : { script, parts: cache.at(-5) ?? 0 };
};

/** The file is code that runs with the user's SSH keys: nobody else may have written it. */
export const fromFile = (source: Buffer, path: string): Compiled | null => {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const { uid, mode } = fstatSync(file);
    if (uid !== process.getuid?.() || (mode & 0o022) !== 0) return null;
    const cache = readFileSync(file);
    return isWhole(source, cache) ? fromCache(source, cache) : null;
  } catch {
    return null;
  } finally {
    if (file !== undefined) closeSync(file);
  }
};

const ownerOf = (path: string): number =>
  statSync(path, { throwIfNoEntry: false })?.uid ?? ownerOf(dirname(path));

/** Under sudo nothing is left in the home of another user. */
export const intoFile = (source: Buffer, compiled: Compiled, path: string): void => {
  const draft = `${path}.${process.pid}`;
  try {
    if (ownerOf(dirname(path)) !== process.getuid?.()) return;
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    accessSync(dirname(path), constants.W_OK);
    try {
      writeFileSync(draft, cacheOf(source, compiled), { mode: 0o600, flag: 'wx' });
      renameSync(draft, path);
    } finally {
      rmSync(draft, { force: true });
    }
  } catch {
    // Without it the next start is only slower.
  }
};
