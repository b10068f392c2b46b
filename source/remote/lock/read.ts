import type { Millis } from '../../base/time.ts';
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

/** Builds the command by which an account without root learns of a change whose last heartbeat is at most `maxAge` old. */
export const readNoticeCommand = ({ runtimeDir, stateDir }: LockFolders, maxAge: Millis): Command<'reads'> =>
  reads(
    'lock-notice',
    scripts.lockReadNotice,
    [leasePaths(runtimeDir).folder, String(maxAge / 1000), stateDir],
    15_000,
    {
      privileged: false,
    },
  );
