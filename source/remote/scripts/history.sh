# Reads what happened on a host, for the timeline. Changes nothing, and prints what it can without root.
#
# Arguments: unit, state folder, the file /proc/uptime, and a list of the parts to read:
#              past     earlier boots, and when weave lost and found other peers
#              unit     what systemd did with weave's unit
#              changes  the end of `lock.log`; the console may set $audit_bytes and $audit_lines for more of it
#            Last comes the name of weave's container, if it has another than `weave`.
# Output:    between a first and a last line, `= FIELD TEXT`, or `! FIELD REASON` if a part is unknown. Every line of
#            remote content gets its `= FIELD ` here, so it can't pass for another field.
# Exit code: 0.
#
# shellcheck disable=SC2086 # $timeout is split into words on purpose.

unit=$1 state=$2 uptime_file=$3 parts=$4 container=${5:-weave}

export LC_ALL=C
exec 2>/dev/null </dev/null

# Defines `is_safe FOLDER`: whether only this account can write there. If not, it sets $why to the reason.
. ./lib/lock-folder.sh
# Defines `export_settings UNIT FILE`, which exports the unit's variables, such as DOCKER_HOST.
. ./lib/export-settings.sh
. ./lib/docker.sh
. ./lib/is-timeout.sh

# The prefix for commands that could hang. The console sets $slowness for a slow host.
timeout=
if command -v timeout >/dev/null; then timeout="timeout $((4 * ${slowness:-1}))"; fi

# emit_lines FIELD [LENGTH]: prints the lines of its input. The length of each is limited.
emit_lines() { awk -v field="$1" -v most="${2:-2000}" 'NF { print "= " field " " substr($0, 1, most) }'; }

# Prints when the earlier boots began. The current one is known from the uptime, also without a journal.
emit_boots() {
  # A line is `OFFSET ID WEEKDAY DATE TIME ...`, and earlier boots have a negative offset.
  $timeout journalctl -q --list-boots --utc --no-pager | awk '$1 ~ /^-[0-9]+$/ { print $4 "T" $5 "Z" }' | tail -n 20 | emit_lines boot
}

# Prints `TIME lost|found NAME(NICKNAME)` for each peer that weave could no longer reach, and for its next connection.
emit_contacts() {
  export_settings "$unit" ''
  # The lines are `TIME ... Removed unreachable peer PEER` and `TIME ... [ADDRESS|PEER]: connection added`.
  gated $timeout docker logs -t --tail 5000 "$container" 2>&1 | awk '
    / Removed unreachable peer / { lost[$NF] = 1; print $1, "lost", $NF }
    /\]: connection added/ {
      peer = $0; sub(/\]: connection added.*/, "", peer); sub(/.*\|/, "", peer)
      if (peer in lost) { delete lost[peer]; print $1, "found", peer }
    }' | tail -n 300 | emit_lines contact
}

# Prints the messages of systemd about the unit. A user who may not read the journal gets no error, only an empty one.
emit_journal() {
  $timeout systemctl show "$unit" -p ActiveEnterTimestampMonotonic,InactiveEnterTimestampMonotonic | emit_lines systemd
  command -v journalctl >/dev/null || { echo '! journal missing'; return; }
  lines=$($timeout journalctl -q _PID=1 "UNIT=$unit" -n 400 -o short-iso --no-pager)
  if is_timeout $?; then echo '! journal slow'; return; fi
  # If not even one message of systemd (process 1) is visible, this user may not read the journal.
  [ -n "$lines" ] || [ -n "$($timeout journalctl -q _PID=1 -n 1 -o cat --no-pager)" ] || { echo '! journal cannot'; return; }
  printf '%s\n' "$lines" | grep -E ': (Start|Stop|Finished|Failed to start|Failed with result|Deactivated|Succeeded|[Mm]ain process exited)|entered failed state' |
    emit_lines journal
}

# Prints the last notes of the audit log, unless somebody else could have written them.
emit_changes() {
  [ -e "$state" ] || [ -L "$state" ] || return
  is_safe "$state" || { echo "! change $why"; return; }
  # A note that is cut can't be parsed, so only their sum is limited.
  bytes=${audit_bytes:-65536}
  [ ! -e "$state/lock.log" ] || tail -c "$bytes" -- "$state/lock.log" | tail -n "${audit_lines:-100}" | emit_lines change "$bytes"
}

printf '\n%s\n' 'weave-console-history 1'
case $parts in *past*) emit_boots; emit_contacts ;; esac
case $parts in *changes*) emit_changes ;; esac
case $parts in *unit*)
  emit_journal
  # The start of systemd counts as the boot: if the host is a container, its uptime is that of the machine around it.
  $timeout systemctl show -p UserspaceTimestampMonotonic | emit_lines systemd
  read -r uptime _ <"$uptime_file" && echo "= uptime $uptime"
esac
echo 'weave-console-history 1 end'
