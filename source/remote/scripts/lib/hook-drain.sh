# The start of the scripts that run before-stop. Takes the first six arguments, and leaves the others.
#
# Arguments: those of lib/hook-setup.sh, then the checksums of before-stop and after-start, or `-` for one that is not
#            to run.

. ./lib/hook-setup.sh

before_stop=$1 after_start=$2
shift 2
# A soft reboot keeps the boot id, but ends a drain and its watchdog as any other does.
userspace=$(systemctl show -p SoftRebootsCount,UserspaceTimestampMonotonic 2>/dev/null </dev/null | tr -dc 0-9)
waiting="$change waiting $(cat -- "$root/proc/sys/kernel/random/boot_id" 2>/dev/null)$userspace"

owe() { [ "$after_start" = - ] || keep after-start-owed "$occasion"; }

# Runs before-stop, with the debt on disk first. Unless the hook passes, it puts the host back and exits with 78.
drain() {
  [ "$(hook_digest before-stop)" = "$before_stop" ] || refuse 78 hook-changed before-stop
  [ "$after_start" = - ] || [ "$(hook_digest after-start)" = "$after_start" ] || refuse 78 hook-changed after-start
  owe || refuse 78 job-unwritten "$state/after-start-owed"
  # The output waits in a variable, since a write to a dead connection could fail.
  output=$(run_hook before-stop "$seconds")
  result=$?
  printf '%s\n' "$output"
  [ $result = 0 ] || { put_back; exit 78; }
}
