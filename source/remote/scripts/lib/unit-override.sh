# Reads the state of $unit, and changes the unit for the time of a script.

dropin=

# unit_property NAME: prints a property of the unit, such as ActiveState.
unit_property() { systemctl show -p "$1" -- "$unit" 2>/dev/null | sed 's/^[^=]*=//'; }

# override_unit LINE...: adds lines to the unit's [Service] until the script ends.
# The drop-in is in /run, so a reboot removes it, too.
override_unit() {
  for folder in $(systemctl show -p UnitPath | sed 's/^[^=]*=//'); do
    case $folder in */run/systemd/system) dropin=$folder/$unit.d/zz-weave-console.conf ;; esac
  done
  [ -n "$dropin" ] || return
  trap 'rm -f -- "$dropin"; rmdir -- "${dropin%/*}" 2>/dev/null; systemctl daemon-reload' EXIT
  (umask 022; mkdir -p -- "${dropin%/*}" && printf '%s\n' '[Service]' "$@" >"$dropin") && systemctl daemon-reload
}
