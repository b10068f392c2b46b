import { type Command, reads } from '../command.ts';
import { scripts } from '../scripts.ts';
import { inputLines, type LockFolders, leasePaths } from './files.ts';

/**
 * Builds the command that reads the lock of a peer: lease, last heartbeat, a fenced command that still runs, and
 * record.
 * Without permission it prints `cannot`, never "free". The record's checksum, which a takeover needs, is missing while
 * somebody else holds the lease.
 */
export const readLockCommand = (folders: LockFolders, token = ''): Command<'reads'> => {
  const { folder, others } = leasePaths(folders.runtimeDir);
  return reads('lock-look', scripts.lockRead, [folder, folders.stateDir, ...others], 15_000, {
    input: inputLines(token),
  });
};
