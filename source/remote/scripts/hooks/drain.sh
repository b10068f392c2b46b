# Runs before-stop, with the debt on disk first, and puts the host back unless it passes. It leaves a watchdog, which does
# the same if no stop follows: once the console has lost its lease, or after twice the time limit.
#
# Arguments: those of lib/hook-drain.sh, then the runtime folder.
# Input:     the line `interrupt` ends the hook, and the host counts as drained.
# Output:    that of `run_hook`.
# Exit code: 0 if the hook has passed, and otherwise 78.

. ./lib/hook-drain.sh
. ./lib/lock-holds-lease.sh

runtime=$1 lease=$1/lock
IFS= read -r token <"$lease"

[ "$(hook_digest before-stop)" = "$before_stop" ] || refuse 78 hook-changed before-stop
[ "$after_start" = - ] || [ "$(hook_digest after-start)" = "$after_start" ] || refuse 78 hook-changed after-start
owe || refuse 78 job-unwritten "$state/after-start-owed"
# The output waits in a variable, since a write to a dead connection could fail.
output=$(run_hook before-stop "$seconds")
result=$?
printf '%s\n' "$output"
[ $result = 0 ] || { put_back; exit 78; }
note="$change waiting $boot $$${sysinit:+ $sysinit}"
keep drained "$note" || { put_back; refuse 78 job-unwritten "$state/drained"; }

is_waiting() { IFS= read -r line <"$state/drained" && [ "$line" = "$note" ]; }

(
  exec </dev/null >/dev/null 2>&1 3>&-
  left=$((2 * seconds))
  while is_waiting && holds_lease && [ $left -gt 0 ]; do
    sleep 1
    left=$((left - 1))
  done
  # The flock of lock/fence.sh keeps after-start and a stop from running side by side.
  while is_waiting; do
    exec 8>>"$state/lock.running"
    flock -n 8 || { sleep 1; continue; }
    if is_waiting; then echo hook-put-back >"$state/lock.running"; put_back; fi
    break
  done
) &
