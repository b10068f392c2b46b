# Notes that after-start is owed, and only then runs the script that stops, resets or starts weave. It ends the watch of
# drain.sh, and refuses if that has put the host back.
#
# Arguments: those of lib/hook-drain.sh, then `stays` or `leaves`: what the host does in the cluster.
#            Then name, text and arguments of the other script, which gets the input.
# Output:    that of the other script.
# Exit code: 78 if weave was left alone; otherwise that of the other script.

. ./lib/hook-drain.sh

fate=$1 name=$2 script=$3
shift 3

was_drained=
if is_drained; then
  was_drained=yes
  keep drained "$change stopped $(date +%s)" || keep drained ''
else
  [ "$before_stop" = - ] || refuse 78 hook-undrained
  # A full disk must not keep a stopped weave from starting.
  owe
fi </dev/null

sh -c "$script" "$name" "$@"
ended=$?
case $ended in
0) [ "$fate" = stays ] || { keep after-start-owed ''; keep drained ''; } ;;
# The other script has left weave alone. Its reason must stay the last line.
75 | 78) [ -z "$was_drained" ] || put_back >/dev/null ;;
esac
exit $ended
