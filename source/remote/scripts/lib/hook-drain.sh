# The start of the scripts that drain a host and stop its weave. Takes the first nine arguments, and leaves the others.
#
# Arguments: those of lib/hook-setup.sh, then the checksums of before-stop and after-start, or `-` for one that is not
#            to run. Then $control, $container and $link_need of lib/hook-return.sh.

. ./lib/hook-setup.sh
. ./lib/hook-return.sh
. ./lib/hook-note.sh

before_stop=$1 after_start=$2 control=$3 container=$4 link_need=$5
shift 5
read_boot

# Whether this change has drained the host since its last boot.
is_drained() { note=$(cat -- "$state/drained" 2>/dev/null) && [ "${note%% *}" = "$change" ] && is_drain_of_this_boot "$note"; }

owe() { [ "$after_start" = - ] || keep after-start-owed "$occasion"; }
