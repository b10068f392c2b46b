# Runs `systemctl stop`.
#
# Arguments:         `stop`, `--` and the unit.
# Output, exit code: those of systemctl, or the reason `stop-overtaken`.

. ./lib/stop-unit.sh

stop_unit "$3"
