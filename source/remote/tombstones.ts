import type { HostConfig } from '../host/inventory.ts';
import type { Tombstone } from '../host/tombstone.ts';
import { type Command, changes } from './command.ts';
import { FENCED } from './lock/files.ts';
import { PREPARE, peerName, runId, toPrepare, weaveAddress } from './weave.ts';

/** Exit code: the marks could not be written and are unchanged. */
export const marksUnwritten = 74;

/**
 * Exit code: the marks of this peer don't allow to go on, and are unchanged. Another change may have run rmpeer, or our own mark
 * is missing or names another host.
 */
export const marksConflict = 78;

/**
 * `put`: replaces the file of marks in the folder `$state` by `$text`, in one rename. `$old` has the old content. `$also` is added
 * to error messages.
 * The new file is read back before the rename, because busybox awk exits with 0 even if the disk is full. Our own awk programs
 * exit with 10 and more, since awk and the shell use 1 and 2 for errors.
 */
const PUT = `exec </dev/null
umask 077
file=$state/reclaimed new=$state/.reclaimed.new
fail() {
  rm -f -- "$new"
  printf '%s\\n' "$file could not be written: is the disk full, or read-only? It is what it was.$also" >&2
  exit ${marksUnwritten}
}
otherwise() {
  rm -f -- "$new"
  printf '%s\\n' "$file $1: it is what it was.$also" >&2
  exit ${marksConflict}
}
lines() { [ -z "$1" ] || printf '%s\\n' "$1"; }
put() {
  lines "$text" 2>/dev/null >"$new"
  [ -f "$new" ] && [ "$(cat -- "$new")" = "$text" ] || fail
  sync -- "$new" 2>/dev/null || sync
  mv -f -- "$new" "$file" || fail
  sync -- "$state" 2>/dev/null || sync
}
old=
[ ! -e "$file" ] || old=$(cat -- "$file") || fail
`;

/**
 * Arguments: state folder, peer name, address, nickname, run, address of the peer that runs rmpeer. Adds one line per name and
 * run, with the state `marked`. Fails if another run has a line for this name in any other state.
 */
const ADD_MARK_SCRIPT = `state=$1 name=$2 address=$3 nickname=$4 run=$5 on=$6 also=
${PUT}mkdir -p -- "$state" || fail
lines "$old" | awk -v name="$name" -v run="$run" -v on="$on" '$1 != name { next }
$5 == run { if ($6 == on) mine = 1; else odd = 1; next }
$7 != "marked" { odd = 1 }
END { exit odd ? 11 : mine ? 10 : 12 }'
case $? in
12) ;;
10) exit 0 ;;
11) otherwise "has another mark of $name, under which rmpeer was run or may have been" ;;
*) fail ;;
esac
now=$(date +%s)
case $now in '' | *[!0-9]*) now=0 ;; esac
text=$(lines "$old" && printf '%s %s %s %s %s %s marked\\n' "$name" "$address" "$nickname" "$now" "$run" "$on")
put
`;

/**
 * Runs right before rmpeer: sets the mark of `$name` and `$run` to `begun`, or ends the script. `$on` is the address of this host:
 * the mark must name it.
 */
const BEGIN_MARK = `also=' rmpeer was not run.'
${PUT}[ -e "$file" ] || otherwise "is not there"
text=$(lines "$old" | awk -v name="$name" -v run="$run" -v on="$on" '$1 == name && $5 == run { if ($6 == on) mine = 1; else odd = 1; $7 = "begun" }
$1 == name && $5 != run && $7 != "marked" { odd = 1 }
{ print }
END { exit odd ? 11 : mine ? 12 : 10 }')
case $? in
12) ;;
10) otherwise "has no mark of $name by this maintenance" ;;
11) otherwise "has another mark of $name, under which rmpeer was run or may have been" ;;
*) fail ;;
esac
put
`;

/** Arguments: state folder, peer names. */
const REMOVE_MARKS_SCRIPT = `state=$1 also=
shift
${PUT}[ -e "$file" ] || exit 0
text=$(lines "$old" | awk -v names=" $* " 'index(names, " " $1 " ") == 0') || fail
put
`;

/** Exit codes after which the marks are unchanged. */
export const marksUnchanged: readonly number[] = [marksUnwritten, marksConflict];

/** A mark that a dead peer is being removed. Unusual characters in `nickname` are dropped. */
type NewMark = Pick<Tombstone, 'name' | 'address' | 'nickname' | 'run'> & { readonly executor: string };

const checkedNames = (names: readonly string[]): readonly string[] => {
  if (names.length === 0) throw new RangeError('a mark is of a peer name');
  return names.map(peerName);
};

/**
 * Writes on `peer` that this change removes a dead peer. Repeating it changes nothing. Fails if another change may have run rmpeer
 * for the same peer.
 */
export const addMark = (peer: HostConfig, given: NewMark): Command<'changes'> => {
  const { name, address, run, executor } = given;
  const nickname = given.nickname.replace(/[^\w.-]/g, '').slice(0, 64) || '-';
  const fields = [peerName(name), weaveAddress(address), nickname, runId(run), weaveAddress(executor)];
  return changes('mark-reclaimed', ADD_MARK_SCRIPT, [peer.stateDir, ...fields], 20_000);
};

/** Removes the marks of these names on `peer`: the host was reset and may join again. */
export const removeMarks = (peer: HostConfig, names: readonly string[]): Command<'changes'> =>
  changes('unmark-reclaimed', REMOVE_MARKS_SCRIPT, [peer.stateDir, ...checkedNames(names)], 20_000);

/** Runs `command` and, if it succeeds, `removeMarks`. */
export const thenRemoveMarks = (
  command: Command<'changes'>,
  peer: HostConfig,
  names: readonly string[],
): Command<'changes'> => ({
  ...command,
  script: `${command.script}shift ${command.args.length}\n${REMOVE_MARKS_SCRIPT}`,
  args: [...command.args, peer.stateDir, ...checkedNames(names)],
});

/** Exit code: weave sees the peer, or didn't say whom it sees, so rmpeer didn't run. */
export const peerInSight = 77;

/** Exit codes after which rmpeer certainly didn't run. */
export const rmpeerNotRun: readonly number[] = [FENCED, marksUnwritten, peerInSight, marksConflict];

/**
 * `weave status peers` prints a line `NAME(NICKNAME)` for each known peer, and indented lines for links. While weave isn't ready
 * (503), for example if the dead peer owned all addresses, it prints them on stderr and exits with 1.
 * After `BEGIN_MARK`, the script must not exit with a code of `rmpeerNotRun`.
 */
const RMPEER = `${PREPARE}state=$1 name=$2 run=$3 on=$4
peers=$("$weave" status peers </dev/null 2>&1)
case $peers in
*??:??:??:??:??:??'('*) ;;
*)
  echo 'weave status peers does not tell whom weave sees on this host: rmpeer was not run.' >&2
  exit ${peerInSight}
  ;;
esac
case "
$peers" in
*"
$name("*)
  echo "weave on this host sees $name again: it lives, and rmpeer was not run." >&2
  exit ${peerInSight}
  ;;
esac
${BEGIN_MARK}"$weave" rmpeer "$name"
code=$?
case $code in ${rmpeerNotRun.join(' | ')}) exit 1 ;; esac
exit "$code"`;

/**
 * Takes over the addresses of a dead peer. Weave doesn't refuse to do that to a live peer, so the script first checks that weave
 * doesn't see it. Needs a mark of this change that names this host.
 */
export const weaveRmpeer = (
  peer: HostConfig,
  { name, run }: Pick<Tombstone, 'name' | 'run'>,
): Command<'changes'> => {
  const args = [...toPrepare(peer), peer.stateDir, peerName(name), runId(run), weaveAddress(peer.address)];
  return changes('weave-rmpeer', RMPEER, args, 90_000, { says: `weave rmpeer ${name}` });
};
