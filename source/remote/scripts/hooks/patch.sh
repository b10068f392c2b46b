# Begins the hook patch, and leaves it running. It needs neither the login nor a console, and keeps the flock of
# lock/fence.sh until it has ended, so that no other change can touch the host meanwhile.
#
# Arguments: those of lib/hook-setup.sh, then the checksum of the hook that a person has confirmed, and weave's unit.
# Files:     `patched` has `CHANGE running`. Afterwards it has `CHANGE ended` or `CHANGE needs-reboot`, and then the
#            output of `run_hook`.
# Exit code: 0 if the hook has begun, and otherwise 78.

. ./lib/hook-setup.sh

[ "$(hook_digest patch)" = "$1" ] || refuse 78 hook-changed patch
# After a reboot, weave's start may still wait in systemd's queue, where a reading takes it for stopped.
case $(systemctl show -p ActiveState,Job -- "$2" </dev/null) in
*Job=[1-9]* | *ActiveState=activ*) refuse 78 hook-beside-weave ;;
*ActiveState=inactive* | *ActiveState=failed*) ;;
*) refuse 78 hook-unit-unclear ;;
esac
keep patched "$change running" || refuse 78 job-unwritten "$state/patched"

(
  output=$(run_hook patch "$seconds")
  if [ -e "$root/run/reboot-required" ]; then ending=needs-reboot; else ending=ended; fi
  keep patched "$(printf '%s\n' "$change $ending" "$output")"
) </dev/null >/dev/null 2>&1 3>&- &
