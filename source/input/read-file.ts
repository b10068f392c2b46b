import { closeSync, constants, fstatSync, openSync, readSync, type Stats, statSync } from 'node:fs';
import { getSystemErrorMap } from 'node:util';
import { clean } from '../base/text/clean.ts';
import { errorMessage } from '../base/text/formatting.ts';
import { type FileLimit, tooLargeError } from './limits.ts';

// The one reader of files on this machine. It refuses what could hang the console or fill its memory.

/** Returns the code of a system error, such as `ENOENT`. */
export const systemErrorCode = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

/** Returns why a file operation failed, as a clause: `permission denied`. */
export const describeFileError = (error: unknown): string =>
  getSystemErrorMap().get((error as NodeJS.ErrnoException).errno ?? 0)?.[1] ??
  clean(errorMessage(error), 400);

/** Blocks this process for 10 ms, between two tries of something that another process holds up. */
const blockBriefly = (): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);

/** How long a pipe may be without a writer, in ms. A shell may start the writer after us. */
const WRITER_TIME = 2_000;

const readPipe = (file: number, limit: FileLimit): Buffer => {
  const { bytes, pipeTime = 0 } = limit;
  const began = performance.now();
  const buffer = Buffer.allocUnsafe(65_536);
  const pieces: Buffer[] = [];
  for (let size = 0; size <= bytes; ) {
    const waited = performance.now() - began;
    if (waited > pipeTime) throw new Error(`it is a pipe, and did not end within ${pipeTime / 1000} s`);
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
    if (size > 0) return Buffer.concat(pieces);
    if (waited >= WRITER_TIME) throw new Error('it is a pipe, and nothing was written to it');
    blockBriefly();
  }
  throw tooLargeError(limit);
};

/** Opens a file, calls `read` with its descriptor, and closes it. It doesn't wait for the writer of a named pipe. */
const withOpenFile = <T>(path: string, read: (file: number) => T): T => {
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    return read(file);
  } finally {
    closeSync(file);
  }
};

/** Reads up to `length` bytes of a regular file, from the offset `start`. */
const readRange = (file: number, start: number, length: number): Buffer => {
  const buffer = Buffer.allocUnsafe(length);
  let size = 0;
  for (let got = 1; got > 0 && size < length; size += got)
    got = readSync(file, buffer, size, length - size, start + size);
  return buffer.subarray(0, size);
};

/** Reads a regular file. Its size is that of the open file, since another one may have taken its path meanwhile. */
const readWhole = (file: number, limit: FileLimit): Buffer => {
  const { size } = fstatSync(file);
  if (size > limit.bytes) throw tooLargeError(limit);
  // The files of /proc have no size.
  return readRange(file, 0, size || 65_536);
};

/** Returns the status of a file without opening it. Throws if it is missing, of a wrong type, or too large. */
export const checkFile = (path: string, limit: FileLimit): Stats => {
  const stats = statSync(path);
  if (stats.isDirectory()) throw new Error('it is a folder, not a file');
  if (stats.size > limit.bytes) throw tooLargeError(limit);
  if (stats.isFile()) return stats;
  // Some programs hand over a socket as standard input.
  const isPipe = stats.isFIFO() || (path === '/dev/stdin' && stats.isSocket());
  if (!isPipe) throw new Error('it is a device, not a file');
  if (limit.pipeTime === undefined) throw new Error('it is a pipe, not a file');
  return stats;
};

const STDIN_DESCRIPTOR = 0;

/** How long the failure of a pipe is remembered, in ms. Otherwise the login to each host would wait for it again. */
const FAILURE_TIME = 30_000;

/** What came through pipes, by path. A pipe can be read only once. */
const piped = new Map<string, Buffer | { readonly error: unknown; readonly until: number }>();

/**
 * Reads a regular file, or a pipe if `limit` allows one. Throws if the file is missing, of another type, or too large;
 * `describeFileError` formats that error.
 */
export const readBytes = (path: string, limit: FileLimit): Buffer => {
  const stats = checkFile(path, limit);
  if (stats.isFile()) return withOpenFile(path, (file) => readWhole(file, limit));
  const known = piped.get(path);
  if (Buffer.isBuffer(known)) return known;
  if (known && performance.now() < known.until) throw known.error;
  try {
    const read = (file: number) => readPipe(file, limit);
    // A socket can't be opened by name.
    const bytes = stats.isSocket() ? read(STDIN_DESCRIPTOR) : withOpenFile(path, read);
    piped.set(path, bytes);
    return bytes;
  } catch (error) {
    piped.set(path, { error, until: performance.now() + FAILURE_TIME });
    throw error;
  }
};

/** Reads at most `length` bytes at the start or the end of a regular file. Throws like `readBytes`. */
export const readEnd = (path: string, limit: FileLimit, end: 'start' | 'end', length: number): Buffer => {
  const { size } = checkFile(path, { ...limit, pipeTime: undefined });
  const start = end === 'start' ? 0 : Math.max(0, size - length);
  return withOpenFile(path, (file) => readRange(file, start, Math.min(size, length)));
};
