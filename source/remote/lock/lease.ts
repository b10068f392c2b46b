import type { Millis } from '../../base/time.ts';
import { type Command, changes } from '../command.ts';
import { quote } from '../quote.ts';
import { IS_LEASE, inputLines, LEASE_WORD, leasePlaces, OWN } from './files.ts';

/**
 * Locks our lease on descriptor 9, and those of other releases on the descriptors below. None is written before all are locked.
 * While they are held, no other program may start here: it would inherit them and keep the lease after we are gone.
 */
const SCRIPT = `runtime=$1 lease=$1/lock quiet=$2
say() { printf '${LEASE_WORD} %s\\n' "$1"; }
${OWN}${IS_LEASE}if ! command -v flock >/dev/null; then say no-flock; exit 69; fi
next() { IFS= read -r -t "$quiet" line; }
next && [ -n "$line" ] || exit 0
token=$line
[ -e "$runtime" ] || [ -L "$runtime" ] || mkdir -p -m 700 -- "$runtime" 2>/dev/null || { say cannot; exit 77; }
own "$runtime" || { say "$why"; exit 77; }
close_it "$runtime"
umask 077
if ! ( : >>"$lease" ) 2>/dev/null; then say cannot; exit 77; fi
shift 2
for file do
  shift
  [ -e "\${file%/*}" ] || mkdir -m 755 -- "\${file%/*}" 2>/dev/null
  [ -e "$file" ] || [ ! -O "\${file%/*}" ] || ( set -C; : >"$file" ) 2>/dev/null
  is_lease "$file" || continue
  for known do [ ! "$known" -ef "$file" ] || continue 2; done
  set -- "$@" "$file"
done
fd=9
for file in "$lease" "$@"; do
  eval "exec $fd"'>>"$file"'
  flock -n $fd || flock -n $fd || flock -n $fd
  case $? in
    0) fd=$((fd - 1)) ;;
    1) IFS= read -r first <"$file"; say "busy $first"; exit 75 ;;
    *) say cannot; exit 77 ;;
  esac
done
for file in "$lease" "$@"; do printf '%s\\n' "$token" >"$file" || { say cannot; exit 77; }; done
say held
while next && [ -n "$line" ]; do
  case $line in *[!0-9]*) break ;; esac
  IFS= read -r first <"$lease" && [ "$first" = "$token" ] || break
  held=9
  while [ $held -gt $fd ]; do printf '%s\\n' "$line" >&$held; held=$((held - 1)); done
  say "beat $line"
done
say over
`;

/** Heartbeats are read with `read -t`. Where `sh` lacks it (dash), bash runs the script. */
const LAUNCH = `script=${quote(SCRIPT)}
if ( IFS= read -r -t 1 word && [ "$word" = yes ] ) 2>/dev/null <<END
yes
END
then eval "$script"
elif command -v bash >/dev/null; then exec bash -c "$script" "$0" "$@"
else printf '${LEASE_WORD} no-bash\n'; exit 69; fi
`;

/**
 * Holds the lease of a peer while heartbeats (a number per line) arrive on standard input; each one is echoed.
 * Long-running: use `open`, not `run`. It ends at end of input, after `leaseTimeout` without a heartbeat, or when the
 * lease file was replaced. First line: held | busy TOKEN | cannot | foreign-folder | foreign-file | no-flock | no-bash.
 */
export const leaseCommand = (
  runtimeDir: string,
  lease: { readonly token: string; readonly leaseTimeout: Millis },
): Command<'changes'> => {
  const { folder, others } = leasePlaces(runtimeDir);
  const args = [folder, String(Math.max(1, Math.ceil(lease.leaseTimeout / 1000))), ...others];
  return changes('lock-lease', LAUNCH, args, 20_000, { input: inputLines(lease.token) });
};
