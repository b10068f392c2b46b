# Watches which rules of this host's firewall drop certain packets. Changes no setting.
#
# Arguments:                those of lib/weave-setup.sh, then those of traffic/trace.sh.
# Input, output, exit code: those of traffic/trace.sh, or Docker's.

. ./lib/in-weave.sh

trace=$(cat ./traffic/trace.sh)
# Run the script in weave's container, in a new PID namespace (`unshare -pf`). $slowness is the factor for time limits.
in_weave -pf "slowness=${slowness:-1}; $trace" trace "$@"
