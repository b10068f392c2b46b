# Runs after-start where drain.sh has begun, but the stop was called off.
#
# Arguments:          those of lib/hook-setup.sh, then $control, $container and $link_need of lib/hook-return.sh.
# Output, exit codes: those of after-start.sh.

. ./lib/hook-setup.sh
. ./lib/hook-return.sh

control=$1 container=$2 link_need=$3

case $(cat -- "$state/drained" 2>/dev/null) in
"$change stopped "*) ;;
"$change waiting "*) put_back ;;
# A power cut within before-stop leaves only the debt.
*) [ "$(head -n 1 -- "$state/after-start-owed" 2>/dev/null)" != "$occasion" ] || put_back ;;
esac
