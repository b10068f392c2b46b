# The start of the scripts that drain a host and stop its weave. Takes the first six arguments, and leaves the others.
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
