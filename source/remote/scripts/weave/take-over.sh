# Puts the unit in charge of a weave that already runs, without a restart.
#
# Arguments: those of lib/weave-setup.sh, then
#            start     `attached`: start the unit with `docker attach`. `remains`: start it without a process. `-`:
#                      don't start it.
#            restarts  `keep`, or `no` to end Docker's own restarts of the container.
# Output:    that of systemctl.
# Exit code: 0 if the unit is enabled and, if it was started, stays active.

. ./lib/weave-setup.sh
. ./lib/unit-override.sh

start=$1 restarts=$2
exec </dev/null

systemctl enable -- "$unit" || exit
[ "$restarts" = keep ] || gated docker update --restart=no "$container" >/dev/null || exit

case $start in
attached) main="$(command -v docker) attach $container" ;;
remains) main=/bin/true ;;
*) exit 0 ;;
esac

# `weave launch` fails while weave runs, so the unit starts once with nothing but its main command.
# It has no ExecStop until it is seen to stay active: a failure must not stop weave.
override_unit ExecStartPre= ExecStart= "ExecStart=$main" ExecStartPost= ExecStop= ExecStopPost= Restart=no || exit
systemctl reset-failed -- "$unit" 2>/dev/null
systemctl start -- "$unit" && sleep 1 && [ "$(unit_property ActiveState)" = active ]
