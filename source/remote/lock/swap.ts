import { type Command, changes } from '../command.ts';
import { scripts } from '../scripts.ts';
import { inputLines, type LockFolders, leasePaths } from './files.ts';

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
type Swap = Removal & { readonly token: string; readonly record: string };

/**
 * Builds the command that replaces the lock record, if it is the expected one and our lease is alive. `note` is a line
 * for `lock.log`. The command prints `swapped`, or why nothing was changed: see `scripts/lib/lock-record.sh`.
 */
export const swapRecord = ({ runtimeDir, stateDir }: LockFolders, swap: Swap): Command<'changes'> => {
  const args = [leasePaths(runtimeDir).folder, stateDir, swap.expected.kind];
  const input = inputLines(swap.token, expectedValue(swap.expected), swap.note, swap.record);
  return changes('lock-record', scripts.lockSwap, args, 20_000, { input });
};

/**
 * Builds the command that removes the lock record if it is the expected one. The command prints the same words as
 * `swapRecord`, and `differs` if there is no record.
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
