import { type Command, changes } from '../command.ts';
import { inputLines, type LockFolders, leasePlaces, MINE, OWN, RECORD_WORD, SUM, TAKE } from './files.ts';

/** The "compare" of compare-and-swap: no record, our own record, or a record with this checksum. */
export type Expected =
  | { readonly kind: 'absent' }
  | { readonly kind: 'own'; readonly prefix: string }
  | { readonly kind: 'exact'; readonly sum: string };

const wordOf = (expected: Expected): string => {
  if (expected.kind === 'own') return expected.prefix;
  return expected.kind === 'exact' ? expected.sum : '';
};

const COMMON = `say() { printf '${RECORD_WORD} %s\\n' "$1"; exit "$2"; }
${OWN}${SUM}${TAKE}as_expected() {
  if [ ! -e "$record" ]; then [ "$kind" = absent ]; return; fi
  case $kind in
    own) IFS= read -r line <"$record"; case $line in "$value"*) ;; *) return 1 ;; esac ;;
    exact) [ -n "$value" ] && [ "$(sum "$record")" = "$value" ] ;;
    *) return 1 ;;
  esac
}
command -v flock >/dev/null || say no-flock 69
`;

const GUARD = `own "$state" || say "$why" 77
close_it "$state"
umask 077
{ true >>"$state/lock.guard"; } 2>/dev/null || say cannot 77
exec 8>>"$state/lock.guard"
take -x 8 || say guarded 75
as_expected || say differs 73
`;

/**
 * Checks the lease as well: a delayed write must not land after a takeover. A takeover fails while a fenced command of
 * the previous holder still runs (`lock.running`). The last dd is an fsync: the rename is on disk before we report it.
 */
const SWAP = `runtime=$1 lease=$1/lock state=$2 record=$2/lock.json kind=$3
${COMMON}${MINE}for part in token value note new; do IFS= read -r "$part" || say guarded 75; done
[ -e "$state" ] || [ -L "$state" ] || mkdir -p -m 700 -- "$state" 2>/dev/null || say cannot 77
${GUARD}mine 2>/dev/null || say no-lease 75
if [ "$kind" != own ]; then
  exec 6>>"$state/lock.running"
  flock -n 6 || flock -n 6 || flock -n 6 || say running 75
fi
[ "$kind" != exact ] || cp -f -- "$record" "$state/lock.before" || say failed 74
if ! printf '%s\\n' "$new" | dd of="$state/lock.new" conv=fsync 2>/dev/null; then rm -f -- "$state/lock.new"; say failed 74; fi
[ -z "$note" ] || printf '%s\\n' "$note" >>"$state/lock.log"
mv -f -- "$state/lock.new" "$record" || say failed 74
dd if=/dev/null of="$record" conv=notrunc,fsync 2>/dev/null
say swapped 0
`;

const REMOVE = `state=$1 record=$1/lock.json kind=$2
${COMMON}for part in value note; do IFS= read -r "$part" || say guarded 75; done
if [ ! -e "$state" ]; then say differs 73; fi
${GUARD}[ -z "$note" ] || printf '%s\\n' "$note" >>"$state/lock.log"
rm -f -- "$record" || say failed 74
say swapped 0
`;

type Removal = { readonly expected: Expected; readonly note: string };
type Swap = Removal & { readonly token: string; readonly record: string };

/**
 * Compare-and-swap of the record; needs our own live lease. Prints swapped, or why nothing was changed: differs | no-lease |
 * running | guarded | cannot | foreign-folder | foreign-file | no-flock | failed. `note` is a line for `lock.log`.
 */
export const swapRecord = ({ runtimeDir, stateDir }: LockFolders, swap: Swap): Command<'changes'> =>
  changes('lock-record', SWAP, [leasePlaces(runtimeDir).folder, stateDir, swap.expected.kind], 20_000, {
    input: inputLines(swap.token, wordOf(swap.expected), swap.note, swap.record),
  });

/** Removes the record if it is the expected one. Prints the same words as `swapRecord`; `differs` if there is none. */
export const removeRecord = ({ stateDir }: LockFolders, { expected, note }: Removal): Command<'changes'> =>
  changes('lock-release', REMOVE, [stateDir, expected.kind], 20_000, {
    input: inputLines(wordOf(expected), note),
  });
