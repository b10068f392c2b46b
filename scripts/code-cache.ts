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
import { crc32 } from 'node:zlib';

/** `source` is ASCII. */
export const compile = (source: Buffer, cachedData?: Buffer): Script =>
  new Script(source.toString('latin1'), { filename: 'weave-console', cachedData });

/** V8 checks only the length of the source, and crashes on damaged code. So a checksum of both follows the code. */
const checksum = (source: Buffer, code: Buffer): Buffer =>
  Buffer.from(Uint32Array.of(crc32(code, crc32(source))).buffer);

/** Compiles every function. Node's own compile cache has only the top level. */
export const compileAll = (source: Buffer): { readonly script: Script; readonly cache: Buffer } => {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  setFlagsFromString('--no-lazy');
  const script = compile(source);
  setFlagsFromString('--lazy');
  const code = script.createCachedData();
  return { script, cache: Buffer.concat([code, checksum(source, code)]) };
};

/** Null if the cache is damaged, or was made for another source or another Node. */
export const fromCache = (source: Buffer, cache: Buffer): Script | null => {
  const code = cache.subarray(0, -4);
  if (!cache.subarray(-4).equals(checksum(source, code))) return null;
  const script = compile(source, code);
  return script.cachedDataRejected ? null : script;
};

/** The file is code that runs with the user's SSH keys: nobody else may have written it. */
export const fromFile = (source: Buffer, path: string): Script | null => {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const { uid, mode } = fstatSync(file);
    return uid === process.getuid?.() && (mode & 0o022) === 0 ? fromCache(source, readFileSync(file)) : null;
  } catch {
    return null;
  } finally {
    if (file !== undefined) closeSync(file);
  }
};

const ownerOf = (path: string): number =>
  statSync(path, { throwIfNoEntry: false })?.uid ?? ownerOf(dirname(path));

/** Null if the cache can't be kept. Under sudo nothing is left in the home of another user. */
export const intoFile = (source: Buffer, path: string): Script | null => {
  const draft = `${path}.${process.pid}`;
  try {
    if (ownerOf(dirname(path)) !== process.getuid?.()) return null;
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    accessSync(dirname(path), constants.W_OK);
    const { script, cache } = compileAll(source);
    try {
      writeFileSync(draft, cache, { mode: 0o600, flag: 'wx' });
      renameSync(draft, path);
    } finally {
      rmSync(draft, { force: true });
    }
    return script;
  } catch {
    return null;
  }
};
