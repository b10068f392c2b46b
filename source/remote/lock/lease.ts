import type { Millis } from '../../base/time.ts';
import { type Command, changes } from '../command.ts';
import { scripts } from '../scripts.ts';
import { inputLines, type LockFolders, leasePaths } from './files.ts';

/**
 * Builds the command that holds the lease on a peer while heartbeats (a number per line) arrive on its input, and
 * echoes each one. It also takes each `swapRequest`. Start it with `ChangingShell.open`.
 * It ends at end of input, after `leaseTimeout` without a heartbeat, or when the lease file is replaced.
 * First line: held | busy TOKEN | cannot | foreign-folder | foreign-file | no-flock | no-bash.
 */
export const leaseCommand = (
  { runtimeDir, stateDir }: LockFolders,
  lease: { readonly token: string; readonly leaseTimeout: Millis; readonly notice?: string },
): Command<'changes'> => {
  const { folder, others } = leasePaths(runtimeDir);
  const timeoutSeconds = Math.max(1, Math.ceil(lease.leaseTimeout / 1000));
  const args = [folder, stateDir, String(timeoutSeconds), ...others];
  return changes('lock-lease', scripts.lockLeaseLaunch, args, 20_000, {
    input: inputLines(lease.token),
    ...(lease.notice && { variables: { notice_text: lease.notice } }),
  });
};
