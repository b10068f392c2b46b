import { type Command, reads } from '../command.ts';
import {
  IS_LEASE,
  inputLines,
  LOCK_WORD,
  type LockFolders,
  leasePlaces,
  MOST_BYTES,
  OWN,
  SUM,
} from './files.ts';

/** A missing folder means "free" only if this account could create it. Of several leases a live one counts, else the newest. */
const SCRIPT = `runtime=$1 lease=$1/lock other= record=$2/lock.json running=$2/lock.running
is() { printf '%s %s\\n' "$1" "$2"; }
finish() { is ${LOCK_WORD} end; exit 0; }
age() { made=$(stat -c %Y -- "$1") && is "$2" "$((now - made))"; }
usable() {
  above=$1
  while [ ! -e "$above" ] && [ ! -L "$above" ]; do above=$(dirname -- "$above"); done
  if [ "$above" = "$1" ]; then own "$1"; else why=cannot; [ -w "$above" ]; fi
}
${OWN}${IS_LEASE}${SUM}exec 2>/dev/null
IFS= read -r token
is ${LOCK_WORD} 1
time=$(date -u '+%s %Y-%m-%dT%H:%M:%SZ')
now=\${time%% *}
is clock "\${time#* }"
if ! command -v flock >/dev/null; then is cannot no-flock; finish; fi
usable "$1" && usable "$2" || { is cannot "$why"; finish; }
shift 2
newest= state=free
for file in "$lease" "$@"; do
  is_lease "$file" || continue
  ( exec flock -n -s 7 ) 7<"$file"
  case $? in
    0) [ -n "$newest" ] && [ ! "$file" -nt "$newest" ] || newest=$file ;;
    1) newest=$file state=busy; break ;;
    *) is cannot flock; finish ;;
  esac
done
is lease $state
if [ $state = busy ]; then
  IFS= read -r first <"$newest"
  [ "$first" = "$token" ] || other=yes
  is token "$first"
  is beat "$(tail -n 1 "$newest")"
fi
[ -z "$newest" ] || age "$newest" beat-age
if [ -e "$running" ]; then
  ( flock -n 7 || flock -n 7 || flock -n 7 ) 7<"$running"
  [ $? = 0 ] || { IFS= read -r first <"$running"; is running "$first"; }
fi
if [ ! -e "$record" ]; then finish; fi
[ -n "$other" ] || is sum "$(sum "$record")"
age "$record" record-age
is file "$record"
is record follows
head -c ${MOST_BYTES} "$record"
is '
${LOCK_WORD}' end
`;

/**
 * Reads the lock of a peer: lease, last heartbeat, a fenced command that still runs, record. Changes nothing.
 * Without permission it prints `cannot`, never "free". The record's checksum, which a takeover needs, is missing while
 * somebody else holds the lease.
 */
export const readLockCommand = (folders: LockFolders, token = ''): Command<'reads'> => {
  const { folder, others } = leasePlaces(folders.runtimeDir);
  return reads('lock-look', SCRIPT, [folder, folders.stateDir, ...others], 15_000, {
    input: inputLines(token),
  });
};
