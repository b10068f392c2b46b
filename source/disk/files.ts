import { randomUUID } from 'node:crypto';
import {
  accessSync,
  chmodSync,
  chownSync,
  closeSync,
  constants,
  openSync,
  readSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { getSystemErrorMap } from 'node:util';
import { decodeFile, decodeLossless, detectUtf16 } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { errorMessage } from '../base/text/formatting.ts';

/** Expands a leading `~`. */
export const expandHome = (path: string): string =>
  path === '~' || path.startsWith('~/') ? join(homedir(), path.slice(1)) : path;

/** Returns the code of a system error, such as `ENOENT`. */
export const systemErrorCode = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

/** Returns why a file operation failed, as a clause: `permission denied`. */
export const describeFileError = (error: unknown): string =>
  getSystemErrorMap().get((error as NodeJS.ErrnoException).errno ?? 0)?.[1] ??
  clean(errorMessage(error), 400);

/** Blocks this process for 10 ms, between two tries of something that another process holds up. */
export const blockBriefly = (): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);

/** Returns the error for a file that is larger than `limit` bytes. */
export const tooLargeError = (limit: number): Error =>
  new Error(`it is too large: the limit is ${limit / 1e6} MB`);

/** How long a pipe may be without a writer, in ms. A shell may start the writer after us. */
const writerTimeout = 2_000;

/** Reads a file or pipe to its end. Once a pipe has a writer, there is no timeout: it may ask for a passphrase. */
const readToEnd = (file: number, limit: number, { isPipe }: { readonly isPipe: boolean }): Buffer => {
  const began = performance.now();
  const buffer = Buffer.allocUnsafe(65_536);
  const pieces: Buffer[] = [];
  for (let size = 0; size <= limit; ) {
    let length: number;
    try {
      length = readSync(file, buffer);
    } catch (error) {
      // The pipe is non-blocking, so EAGAIN means that it has a writer but no data yet.
      if (systemErrorCode(error) !== 'EAGAIN') throw error;
      blockBriefly();
      continue;
    }
    size += length;
    if (length > 0) {
      pieces.push(Buffer.from(buffer.subarray(0, length)));
      continue;
    }
    // A pipe that has no writer yet reads like an empty file.
    const mayAwaitWriter = isPipe && size === 0;
    if (!mayAwaitWriter) return Buffer.concat(pieces);
    if (performance.now() - began >= writerTimeout)
      throw new Error('it is a pipe, and nothing was written to it');
    blockBriefly();
  }
  throw tooLargeError(limit);
};

/** Opens a file, calls `read` with its descriptor, and closes it. It doesn't wait for the writer of a named pipe. */
export const withOpenFile = <T>(path: string, read: (file: number) => T): T => {
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    return read(file);
  } finally {
    closeSync(file);
  }
};

const STDIN_DESCRIPTOR = 0;

/** What came through pipes, by path. A pipe can be read only once. */
const piped = new Map<string, Buffer>();

/**
 * Reads a regular file, or with `pipes` also a pipe, whose bytes are cached by path for later calls. Throws if the file
 * is missing, of another type, or larger than `limit` bytes; `describeFileError` formats that error.
 */
export const readBytes = (path: string, limit: number, { pipes = false } = {}): Buffer => {
  const stats = statSync(path);
  if (stats.isFile()) {
    if (stats.size > limit) throw tooLargeError(limit);
    return withOpenFile(path, (file) => readToEnd(file, limit, { isPipe: false }));
  }
  // Some programs hand over a socket as standard input. It can't be opened by name.
  const isStdinSocket = path === '/dev/stdin' && stats.isSocket();
  const isPipe = isStdinSocket || stats.isFIFO();
  if (stats.isDirectory()) throw new Error('it is a folder, not a file');
  if (!isPipe) throw new Error('it is a device, not a file');
  if (!pipes) throw new Error('it is a pipe, not a file');
  const read = (file: number) => readToEnd(file, limit, { isPipe });
  const bytes = piped.get(path) ?? (isStdinSocket ? read(STDIN_DESCRIPTOR) : withOpenFile(path, read));
  piped.set(path, bytes);
  return bytes;
};

/** Decodes a file as UTF-16 if it is that, and otherwise so that no byte is lost. */
export const decodeExactly = (bytes: Uint8Array): string =>
  detectUtf16(bytes) === null ? decodeLossless(bytes) : decodeFile(bytes);

/**
 * Returns the result of `read`, or null if its file doesn't exist. Unlike with `existsSync`, an unreadable folder is an
 * error.
 */
export const unlessMissing = <T>(read: () => T): T | null => {
  try {
    return read();
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return null;
    throw error;
  }
};

/** Returns the result of `work`, or undefined if it throws. */
export const attempt = <T>(work: () => T): T | undefined => {
  try {
    return work();
  } catch {
    return undefined;
  }
};

/** Writes a draft beside `path`, for this user alone, and lets `finish` put it in place. */
const withDraft = (path: string, content: string | Uint8Array, finish: (draft: string) => void): void => {
  const draft = `${path}.${randomUUID()}.draft`;
  try {
    writeFileSync(draft, content, { mode: 0o600, flag: 'wx', flush: true });
    finish(draft);
  } finally {
    rmSync(draft, { force: true });
  }
};

/** Writes a file atomically, with mode 0600. */
export const writeAtomically = (path: string, content: string | Uint8Array): void =>
  withDraft(path, content, (draft) => renameSync(draft, path));

/** Gives a file the owner, group and mode of another one. False if this account may not. */
export const copyOwnership = (path: string, { uid, gid, mode }: Stats): boolean => {
  try {
    chownSync(path, uid, gid);
    chmodSync(path, mode & 0o777);
    return true;
  } catch {
    return false;
  }
};

/**
 * Replaces the content of a file, and keeps its owner, group, mode and hard links.
 * That is one atomic rename where possible.
 * A file of somebody else, or one that is mounted into a container, is overwritten in place once the draft has
 * proved that the disk has room.
 */
export const rewriteFile = (path: string, text: string): void => {
  const stats = statSync(path);
  accessSync(path, constants.W_OK);
  withDraft(path, text, (draft) => {
    try {
      const isOnlyHardLink = stats.nlink === 1;
      if (isOnlyHardLink && copyOwnership(draft, stats)) return renameSync(draft, path);
    } catch (error) {
      // EBUSY means that the file is a mount point, which no rename can replace.
      if (systemErrorCode(error) !== 'EBUSY') throw error;
    }
    rmSync(draft);
    writeFileSync(path, text, { flag: 'r+', flush: true });
    truncateSync(path, Buffer.byteLength(text));
  });
};
