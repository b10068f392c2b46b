# Reads the file `drained`, which has `CHANGE waiting BOOT PID SYSINIT` after hooks/drain.sh, and `CHANGE stopped TIME`
# once the stop follows. SYSINIT may be missing.
#
# Needs: $root of lib/hook-files.sh. Uses $timeout, a command prefix that may be empty or unset.
#
# shellcheck disable=SC2086 # $timeout is split into words on purpose.

systemd_number() { ${timeout-} systemctl show "$@" 2>/dev/null </dev/null | tr -dc 0-9; }

# Sets $boot and $sysinit. A soft reboot keeps the boot id, but ends a drain and its watchdog as any other does.
read_boot() {
  boot=$(cat -- "$root/proc/sys/kernel/random/boot_id" 2>/dev/null)$(systemd_number -p SoftRebootsCount,UserspaceTimestampMonotonic)
  # systemd 254 and 255 keep those two, but reach this target again.
  sysinit=$(systemd_number sysinit.target -p ActiveEnterTimestampMonotonic)
}

# is_drain_of_this_boot NOTE: needs `read_boot`.
is_drain_of_this_boot() {
  case ${1#* } in "waiting $boot "*" $sysinit") ;; "waiting $boot "*' '*) return 1 ;; "waiting $boot "*) ;; *) return 1 ;; esac
}
