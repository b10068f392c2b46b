import { lstatSync } from 'node:fs';
import { decodeFile } from '../base/text/bytes.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { fileLimits, tooLargeError } from '../input/limits.ts';
import { describeFileError, readBytes, systemErrorCode } from '../input/read-file.ts';
import { parseSnapshot, type Snapshot, snapshotText } from '../snapshot/format.ts';
import { writeAtomically } from './files.ts';

const GZIP_SIGNATURE = '1f8b';

const gunzip = (bytes: Buffer): Buffer => {
  try {
    // Loaded late, because every start of the console would pay for it.
    return process
      .getBuiltinModule('node:zlib')
      .gunzipSync(bytes, { maxOutputLength: fileLimits.snapshot.bytes });
  } catch (error) {
    if (systemErrorCode(error) === 'ERR_BUFFER_TOO_LARGE') throw tooLargeError(fileLimits.snapshot);
    throw new Error('it is packed with gzip, and damaged or cut off. Copy it again');
  }
};

/**
 * Returns the JSON of a snapshot or plan as it arrives by mail or from an issue: plain, packed with gzip, or in a
 * Markdown fence.
 */
export const unwrapJson = (stored: Buffer): string => {
  const text = decodeFile(stored.toString('hex', 0, 2) === GZIP_SIGNATURE ? gunzip(stored) : stored);
  // No line of JSON begins with a fence.
  const [, fenced] = text.split(/^(?:```|~~~).*$/m, 2);
  return fenced ?? text;
};

/** Reads a snapshot from a file or pipe, also if it is gzipped or in a Markdown fence. Throws UsageProblem. */
export const loadSnapshot = (path: string): Snapshot => {
  try {
    const read = parseSnapshot(unwrapJson(readBytes(path, fileLimits.snapshot)));
    if ('why' in read) throw new Error(read.why);
    return read;
  } catch (error) {
    throw new UsageProblem(`Can't open ${path}: ${describeFileError(error)}.`);
  }
};

/** Writes a snapshot atomically to a new file, and only if it can be opened again. Throws UsageProblem. */
export const saveSnapshot = (path: string, snapshot: Snapshot): void => {
  const text = snapshotText(snapshot);
  try {
    if (Buffer.byteLength(text) > fileLimits.snapshot.bytes)
      throw new Error(`${tooLargeError(fileLimits.snapshot).message}. Name fewer hosts with --peers`);
    const read = parseSnapshot(text);
    if ('why' in read) throw new Error(read.why);
    // The file may have appeared while the cluster was watched.
    if (lstatSync(path, { throwIfNoEntry: false })) throw new Error('it exists already. Name a new file');
    writeAtomically(path, text);
  } catch (error) {
    throw new UsageProblem(`Can't write ${path}: ${describeFileError(error)}. Nothing was written.`);
  }
};
