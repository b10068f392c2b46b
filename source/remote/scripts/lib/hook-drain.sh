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
# systemd 254 and 255 keep those two, but reach this target again.
sysinit=$(systemctl show sysinit.target -p ActiveEnterTimestampMonotonic 2>/dev/null </dev/null | tr -dc 0-9)

# Whether this change has drained the host since its last boot. Version 0.9.0 ended the note with the PID.
is_drained() {
  note=$(cat -- "$state/drained" 2>/dev/null)
  case $note in "$waiting "*" $sysinit") ;; "$waiting "*' '*) return 1 ;; "$waiting "*) ;; *) return 1 ;; esac
}

owe() { [ "$after_start" = - ] || keep after-start-owed "$occasion"; }
