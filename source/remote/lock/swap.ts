import type { Secret } from '../../base/text/secret.ts';
import { type Command, changes } from '../command.ts';
import { scripts } from '../scripts.ts';
import { inputLines, type LockFolders } from './files.ts';

/** What the lock record must be for a compare-and-swap: absent, our own, or one with this checksum. */
export type ExpectedRecord =
  | { readonly kind: 'absent' }
  | { readonly kind: 'own'; readonly prefix: string }
  | { readonly kind: 'exact'; readonly sum: string };

const expectedValue = (expected: ExpectedRecord): string => {
  if (expected.kind === 'own') return expected.prefix;
  return expected.kind === 'exact' ? expected.sum : '';
};

type Removal = { readonly expected: ExpectedRecord; readonly note: string };
/** A write of the lock record. `note` is a line for `lock.log`, or empty. */
export type Swap = Removal & { readonly record: string };

/**
 * Builds the input that makes a running `leaseCommand` replace the lock record, if it is the expected one and the lease
 * is alive. The answer has this `number`, and `swapped` or why nothing was changed: see `scripts/lib/lock-record.sh`.
 */
export const swapRequest = (number: number, { expected, note, record }: Swap): Secret => {
  const bytes = new TextEncoder().encode(record).length;
  return inputLines(`write ${number} ${expected.kind} ${bytes}`, expectedValue(expected), note, record);
};

/**
 * Builds the command that removes the lock record if it is the expected one. The command prints the same words as
 * `swapRequest` gets, and `differs` if there is no record.
 */
export const removeRecord = ({ stateDir }: LockFolders, { expected, note }: Removal): Command<'changes'> =>
  changes('lock-release', scripts.lockRelease, [stateDir, expected.kind], 20_000, {
    input: inputLines(expectedValue(expected), note),
  });

/** Builds the command that writes a host's list of applications, if its lock record begins with `prefix`. */
export const keepList = ({ stateDir }: LockFolders, prefix: string, text: string): Command<'changes'> =>
  changes('lock-list', scripts.lockKeepList, [stateDir], 10_000, {
    input: inputLines(prefix, ...text.split('\n'), 'end'),
  });
