# Waits until weave and the units that stopped with it are back, and then runs after-start.
#
# Arguments:         those of lib/hook-setup.sh, then the longest wait in seconds, weave's unit, its control address, the
#                    name of its container, and `with-units`, or `anyway` to wait for none.
# Output, exit code: those of `run_hook`.
#
# shellcheck disable=SC2317 # `settle` calls the functions.

. ./lib/hook-setup.sh

deadline=$(($(date +%s) + $1)) unit=$2 control=$3 container=$4 mode=$5
exec </dev/null

pause() { [ "$(date +%s)" -lt "$deadline" ] && sleep 1; }

state_of() { systemctl show -p ActiveState,Job -- "$1" </dev/null; }

weave_answers() {
  if command -v curl >/dev/null; then prefix=; else prefix="docker exec $container"; fi
  $prefix curl -q -gsSf --noproxy '*' -m 10 "http://$control/ip" >/dev/null 2>&1
  # 22 is an HTTP error, and so an answer.
  case $? in 0 | 22) ;; *) return 1 ;; esac
}

# await_unit UNIT: waits for a start that is queued or under way, and fails if that does.
await_unit() {
  while :; do
    case $(state_of "$1") in
    *Job=[1-9]* | *=activating*) pause || return ;;
    *=failed*) return 1 ;;
    *) return 0 ;;
    esac
  done
}

once_back() {
  until weave_answers; do
    case $(state_of "$unit") in *=failed*) ;; *) pause && continue ;; esac
    explain hook-begins after-start
    refuse 1 hook-early weave
  done
  if [ "$mode" = with-units ] && [ -f "$state/units" ]; then
    while read -r mark name _; do
      [ "$mark" != started ] || await_unit "$name" || { explain hook-begins after-start; refuse 1 hook-early "$name"; }
    done <"$state/units"
  fi
  run_hook after-start "$seconds"
}

settle once_back
