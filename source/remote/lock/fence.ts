import { Secret } from '../../base/text/secret.ts';
import { REASONS } from '../../host/reasons.ts';
import { type Command, changes, type Outcome, revealInput } from '../command.ts';
import { scripts } from '../scripts.ts';
import { type Claim, EXIT_FENCED, FENCE_WORD, inputLines, type LockFolders, leasePaths } from './files.ts';

// A console may lose the cluster's lock without noticing. The fence is a script around a command that makes the peer
// itself check the lock first: its lease, which heartbeats keep alive, and its lock file, which names the holder.

/**
 * Wraps a command so that it runs only while this peer's lease and lock file match `claim`. Otherwise it prints
 * lease | record | busy | no-flock and exits with 73; nothing was changed. Runs as root, who owns the lock file.
 */
export const fence = (
  command: Command<'changes'>,
  folders: LockFolders,
  claim: Claim,
): Command<'changes'> => {
  const { name, script, timeout, feed, reportsPull } = command;
  const args = [leasePaths(folders.runtimeDir).folder, folders.stateDir, name, script, ...command.args];
  const input = new Secret(`${inputLines(claim.token, claim.prefix).reveal()}${revealInput(command)}`);
  return changes(`fenced-${name}`, scripts.lockFence, args, timeout + 5_000, { input, feed, reportsPull });
};

const REFUSALS = Object.keys(REASONS.fence) as (keyof typeof REASONS.fence)[];

/** Returns why the fence blocked a command. Null if the command ran, or if the outcome didn't come from the fence. */
export const fenceRefusal = (outcome: Outcome): (typeof REFUSALS)[number] | null => {
  if (outcome.kind !== 'exited' || outcome.code !== EXIT_FENCED) return null;
  // A login shell may print a banner first, even without a newline.
  const output = outcome.stdout.trimEnd();
  return REFUSALS.find((why) => output.endsWith(`${FENCE_WORD} ${why}`)) ?? null;
};
