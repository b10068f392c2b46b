# Reads the lock of a peer: the lease, its last heartbeat, a fenced command that still runs, and the record. Changes
# nothing.
#
# Arguments: runtime folder, state folder, the other files in which a console may keep its lease.
# Input:     our token on one line, or an empty line.
# Output:    `weave-console-lock 1`, lines `FIELD VALUE`, the record after `record follows`, and
#            `weave-console-lock end`.
#            If the lock can't be checked, as without permission, it prints `cannot REASON` and no `lease` line.
# Exit code: 0.

# The first line of the lease is its console's token, and the others are heartbeats. The record describes the change. A
# fenced command is one that lock/fence.sh runs under the lock.
runtime=$1 lease=$1/lock foreign= record=$2/lock.json running=$2/lock.running log=$2/lock.log

# Defines `is_usable FOLDER`: whether the lock can use it. If not, it sets $why to the reason.
. ./lib/lock-usable.sh
# Defines `is_lease FILE`: whether it is a plain file of this account that no other user can replace.
. ./lib/lock-is-lease.sh
. ./lib/lock-checksum.sh

# emit FIELD VALUE: prints a line of the output.
emit() { printf "%s %s\n" "$1" "$2"; }
finish() { emit weave-console-lock end; exit 0; }

# emit_age FILE FIELD: prints the seconds since the file was last written.
emit_age() { mtime=$(stat -c %Y -- "$1") && emit "$2" "$((now - mtime))"; }

exec 2>/dev/null
IFS= read -r token
emit weave-console-lock 1
time=$(date -u "+%s %Y-%m-%dT%H:%M:%SZ")
now=${time%% *}
emit clock "${time#* }"
command -v flock >/dev/null || { emit cannot no-flock; finish; }
is_usable "$1" && is_usable "$2" || { emit cannot "$why"; finish; }

# Set $newest to the lease that counts: one that is held, otherwise the one that was written last.
shift 2
newest= state=free
for file in "$lease" "$@"; do
  is_lease "$file" || continue

  # A shared flock succeeds (0) on a free lease, and fails (1) on one that is held.
  (exec flock -n -s 7) 7<"$file"
  case $? in
  # Keep this file if it is the first, or newer than the one so far.
  0) [ -n "$newest" ] && [ ! "$file" -nt "$newest" ] || newest=$file ;;
  1) newest=$file state=busy; break ;;
  *) emit cannot flock; finish ;;
  esac
done
emit lease $state
if [ $state = busy ]; then
  IFS= read -r first <"$newest"
  # $foreign says that another console holds the lease.
  [ "$first" = "$token" ] || foreign=yes
  emit token "$first"
  emit beat "$(tail -n 1 "$newest")"
fi
[ -z "$newest" ] || emit_age "$newest" beat-age

# A fenced command holds a flock on this file while it runs. Another reader may hold it briefly, so try three times.
if [ -e "$running" ]; then
  (flock -n 7 || flock -n 7 || flock -n 7) 7<"$running" || { IFS= read -r first <"$running"; emit running "$first"; }
fi

# The last changes that have ended here, as ID:EPOCH. A peer that was away may still have the record of one.
if [ -z "$foreign" ] && [ -f "$log" ]; then
  # shellcheck disable=SC2046 # The pattern lets only plain words through.
  set -- $(tail -n 200 -- "$log" | sed -n 's/^{"did":"released","id":"\([A-Za-z0-9-]*\)","epoch":\([0-9]*\),.*/\1:\2/p')
  [ $# = 0 ] || emit ended "$*"
fi

[ -e "$record" ] || finish
# Only a takeover needs the checksum, and none is possible while another console holds the lease.
[ -n "$foreign" ] || emit sum "$(checksum "$record")"
emit_age "$record" record-age
emit file "$record"
emit record follows
head -c 65536 "$record"
echo
finish
