import { Secret } from '../../base/text/secret.ts';
import { type Command, changes, inputOf, type Outcome } from '../command.ts';
import {
  type Claim,
  FENCE_WORD,
  FENCED,
  inputLines,
  type LockFolders,
  leasePlaces,
  MINE,
  OWN,
  TAKE,
} from './files.ts';

/**
 * `lock.running` stays flocked from the check until the command ends. A takeover needs the same flock, so nobody can
 * take over between check and run, and a retry never runs next to the first attempt.
 * The command doesn't inherit the descriptor: a daemon it leaves behind doesn't count as the command.
 * `trap '' PIPE`: a broken SSH connection must not kill the command half-way.
 */
const SCRIPT = `runtime=$1 lease=$1/lock state=$2 record=$2/lock.json
refuse() { printf '${FENCE_WORD} %s\\n' "$1"; exit ${FENCED}; }
${OWN}${MINE}${TAKE}IFS= read -r token && IFS= read -r prefix && [ -n "$prefix" ] || refuse lease
umask 077
command -v flock >/dev/null || refuse no-flock
own "$state" || refuse record
( : >>"$state/lock.running" ) 2>/dev/null || refuse record
exec 8>>"$state/lock.running"
take -x 8 || refuse busy
mine 2>/dev/null || refuse lease
[ -e "$record" ] && IFS= read -r line <"$record" || refuse record
case $line in "$prefix"*) ;; *) refuse record ;; esac
shift 2
printf '%s\\n' "$1" >"$state/lock.running"
name=$1 script=$2
shift 2
trap '' PIPE
sh -c "$script" "$name" "$@" 8>&-
exit $?
`;

/**
 * Wraps a command so that it runs only while this peer's lease and lock file match `claim`. Otherwise it prints
 * lease | record | busy | no-flock and exits with 73; nothing was changed. Runs as root, who owns the lock file.
 */
export const fence = (
  command: Command<'changes'>,
  folders: LockFolders,
  claim: Claim,
): Command<'changes'> => {
  const { name, script, timeout, feed, showsOutput } = command;
  const args = [leasePlaces(folders.runtimeDir).folder, folders.stateDir, name, script, ...command.args];
  const input = new Secret(`${inputLines(claim.token, claim.prefix).reveal()}${inputOf(command)}`);
  return changes(`fenced-${name}`, SCRIPT, args, timeout + 5_000, { input, feed, showsOutput });
};

const REFUSALS = ['lease', 'record', 'busy', 'no-flock'] as const;

/** Why the fence blocked a command. Null if it ran, or if the outcome didn't come from the fence. */
export const heldBack = (outcome: Outcome): (typeof REFUSALS)[number] | null => {
  if (outcome.kind !== 'exited' || outcome.code !== FENCED) return null;
  // A login shell may print a banner first, even without a newline.
  const said = outcome.stdout.trimEnd();
  return REFUSALS.find((why) => said.endsWith(`${FENCE_WORD} ${why}`)) ?? null;
};
