# Runs the weave script with the settings of the unit.
#
# Arguments:         those of lib/weave-setup.sh, then the arguments for weave.
# Output, exit code: weave's.

. ./lib/weave-setup.sh

exec_weave "$@" </dev/null
