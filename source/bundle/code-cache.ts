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

/** Returns the CRC-32 of both. V8 itself checks only the length of the source, and crashes on damaged code. */
const checksum = (source: Buffer, code: Buffer): Buffer => {
  const { crc32 } = process.getBuiltinModule('node:zlib');
  return Buffer.from(Uint32Array.of(crc32(code, crc32(source))).buffer);
};

/**
 * Returns the compiled code of `source` from the cache file; undefined if the file is missing, damaged or of another source.
 * The code runs with the user's SSH keys, so a file that somebody else could have written is ignored, too.
 */
export const readCodeCache = (path: string, source: Buffer): Buffer | undefined => {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const { uid, mode } = fstatSync(file);
    if (uid !== process.getuid?.() || (mode & 0o022) !== 0) return undefined;
    const bytes = readFileSync(file);
    const code = bytes.subarray(0, -4);
    return bytes.subarray(-4).equals(checksum(source, code)) ? code : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
};

/** Returns the uid that owns this path, or its nearest parent that exists. */
const nearestOwner = (path: string): number =>
  statSync(path, { throwIfNoEntry: false })?.uid ?? nearestOwner(dirname(path));

/** Replaces the cache file in one step, if it can. Under sudo it leaves nothing in the home of another user. */
export const writeCodeCache = (path: string, source: Buffer, code: Buffer): void => {
  const draft = `${path}.${process.pid}`;
  try {
    if (nearestOwner(dirname(path)) !== process.getuid?.()) return;
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    accessSync(dirname(path), constants.W_OK);
    try {
      writeFileSync(draft, Buffer.concat([code, checksum(source, code)]), { mode: 0o600, flag: 'wx' });
      renameSync(draft, path);
    } finally {
      rmSync(draft, { force: true });
    }
  } catch {
    // Without the cache the next start is only slower.
  }
};
