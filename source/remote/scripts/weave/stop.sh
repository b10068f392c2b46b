# Stops the unit and then weave, for a unit whose stop leaves weave running.
#
# Arguments:         those of lib/weave-setup.sh.
# Output, exit code: those of systemctl and weave.

. ./lib/weave-setup.sh
. ./lib/stop-unit.sh

exec </dev/null
stop_unit "$unit" && exec_weave stop
