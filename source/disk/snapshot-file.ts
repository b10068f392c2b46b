import { readFileSync, statSync } from 'node:fs';
import { getSystemErrorMap } from 'node:util';
import { parseSnapshot, type Snapshot, snapshotText } from '../snapshot/format.ts';
import { UsageProblem } from '../text/problem.ts';
import { writeWhole } from './files.ts';

const MOST_BYTES = 16_000_000;
const tooLarge = `a snapshot has at most ${MOST_BYTES / 1e6} MB`;

const reasonOf = (error: unknown): string => {
  const { errno, message } = error as NodeJS.ErrnoException;
  return getSystemErrorMap().get(errno ?? 0)?.[1] ?? message;
};

/** Throws UsageProblem. */
export const loadSnapshot = (path: string): Snapshot => {
  try {
    const stat = statSync(path);
    if (!stat.isFile()) throw new Error('it is not a file');
    if (stat.size > MOST_BYTES) throw new Error(`it is too large: ${tooLarge}`);
    const bytes = readFileSync(path);
    const read = parseSnapshot(new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : 'utf-8').decode(bytes));
    if ('why' in read) throw new Error(read.why);
    return read;
  } catch (error) {
    throw new UsageProblem(`Can't open ${path}: ${reasonOf(error)}.`);
  }
};

/** Writes all or nothing, and only what can be opened again. Throws UsageProblem. */
export const saveSnapshot = (path: string, snapshot: Snapshot): void => {
  const text = snapshotText(snapshot);
  try {
    if (Buffer.byteLength(text) > MOST_BYTES) throw new Error(`${tooLarge}. Name fewer hosts with --peers`);
    const read = parseSnapshot(text);
    if ('why' in read) throw new Error(read.why);
    writeWhole(path, text);
  } catch (error) {
    throw new UsageProblem(`Can't write ${path}: ${reasonOf(error)}. Nothing was written.`);
  }
};
