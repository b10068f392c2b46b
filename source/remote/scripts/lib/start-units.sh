# Starts the units that weave/keep-units.sh has written down.
#
# Needs: $state, and lib/keep.sh.

# start_unit UNIT [PREREQUISITE...]: queues its start. A plain start would also start all that the unit wants, even what
# somebody has stopped.
start_unit() {
  stopped=$1
  shift
  properties=$(systemctl show -p ActiveState,RefuseManualStart -- "$stopped")
  # A client of the proxy may have used up its start limit while weave was down.
  systemctl reset-failed -- "$stopped" 2>/dev/null
  case $properties in *=activ*) set -- ;; esac
  case $properties in
  *RefuseManualStart=yes*) systemd-run --quiet --no-block --property="Wants=$stopped" true ;;
  *) systemctl start --no-block --job-mode=ignore-requirements -- "$@" "$stopped" ;;
  esac
}

# Starts each unit once, in the order of the file. Whether it then runs is for the console to see.
start_units() {
  [ -f "$state/units" ] || return 0
  while read -r mark units; do
    # shellcheck disable=SC2086 # Names of units have no blanks.
    if [ "$mark" = stopped ] && start_unit $units </dev/null; then echo "start ${units%% *}"; fi
  done <"$state/units"
  marked=$(sed 's/^stopped /started /' "$state/units") && keep units "$marked"
}
