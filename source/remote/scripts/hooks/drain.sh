# Runs before-stop ahead of a stop that is sent separately. It leaves a watchdog, which puts the host back if that stop
# doesn't come: once the console has lost its lease, or after twice the time limit.
#
# Arguments: those of lib/hook-drain.sh, then the runtime folder.
# Output:    that of `run_hook`.
# Exit code: 0 if the hook has passed, and otherwise 78.

. ./lib/hook-drain.sh
. ./lib/lock-holds-lease.sh

runtime=$1 lease=$1/lock
IFS= read -r token <"$lease"

drain
keep drained "$waiting $$" || { put_back; refuse 78 job-unwritten "$state/drained"; }

is_waiting() { IFS= read -r line <"$state/drained" && [ "$line" = "$waiting $$" ]; }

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
