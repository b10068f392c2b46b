# Stops the unit and then weave, and starts the unit again, for a unit that has failed or whose stop leaves weave
# running.
#
# Arguments:         those of lib/weave-setup.sh.
# Output, exit code: those of systemctl and weave.

. ./lib/weave-setup.sh

exec </dev/null
systemctl stop -- "$unit"
run_weave stop
# A launch removes a container that has exited, but not one that never ran.
gated docker rm -- "$container" >/dev/null 2>&1
# A unit that has failed too often refuses to start.
systemctl reset-failed -- "$unit" 2>/dev/null
exec systemctl start -- "$unit"
