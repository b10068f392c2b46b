# Writes down which of these units run, and only then runs the script that stops weave. The host looks itself, since a
# unit may have ended after the console has read it.
#
# Arguments: state folder; then name, text and arguments of the other script.
# Input:     the lines of the file `units`, and then `end`. Two kinds of lines are
#            kept as `stopped UNIT...` if that unit runs, and dropped otherwise: `if-active UNIT...`, and
#            `stop-first UNIT...`, which also stops it.
# Exit code: 78 if the file can't be written, and weave was left alone; otherwise that of the other script.

state=$1 name=$2 script=$3
shift 3

. ./lib/reason.sh
. ./lib/keep.sh

set -f
text= first=
while read -r kind unit more && [ "$kind" != end ]; do
  case $kind in
  if-active | stop-first)
    case $(systemctl show -p ActiveState -- "$unit" </dev/null) in *=inactive | *=failed | *=deactivating) continue ;; esac
    [ "$kind" = if-active ] || first="$first $unit"
    kind=stopped ;;
  esac
  text="${text:+$text
}$kind $unit${more:+ $more}"
done
[ "$kind" = end ] || refuse 78 job-input-cut
keep units "$text" || refuse 78 units-unwritten "$state/units"
# shellcheck disable=SC2086 # Names of units have no blanks.
[ -z "$first" ] || systemctl stop -- $first </dev/null
exec sh -c "$script" "$name" "$@" </dev/null
