# Waits until weave and the units that stopped with it are back, and then runs after-start. If one is still starting when
# the wait ends, it fails, and leaves a shell that waits on for up to a day.
#
# Arguments:         those of lib/hook-setup.sh, then the longest wait in seconds, weave's unit, its control address, the
#                    name of its container, and `with-units`, or `anyway` to wait for none.
# Output, exit code: those of `run_hook`.
#
# shellcheck disable=SC2317 # `settle` calls the functions.

. ./lib/hook-setup.sh
. ./lib/docker.sh

deadline=$(($(date +%s) + $1)) unit=$2 control=$3 container=$4 mode=$5
exec </dev/null

state_of() { systemctl show -p ActiveState,Job -- "$1" </dev/null; }

weave_answers() {
  if command -v curl >/dev/null; then prefix=; else prefix="gated docker exec $container"; fi
  $prefix curl -q -gsSf --noproxy '*' -m 10 "http://$control/ip" >/dev/null 2>&1
  # 22 is an HTTP error, and so an answer.
  case $? in 0 | 22) ;; *) return 1 ;; esac
}

# Sets $awaited to what is not back yet, and $verdict to `back`, `late` if that may still come, or else `failed`.
look() {
  awaited=weave verdict=late
  if ! weave_answers; then
    case $(state_of "$unit") in *=failed*) verdict=failed ;; esac
    return
  fi
  if [ "$mode" = with-units ] && [ -f "$state/units" ]; then
    while read -r mark awaited _; do
      [ "$mark" = started ] || continue
      case $(state_of "$awaited") in
      *Job=[1-9]* | *=activating*) return ;;
      *=failed*) verdict=failed; return ;;
      esac
    done <"$state/units"
  fi
  verdict=back
}

is_late() { look; [ $verdict = late ] && [ "$(date +%s)" -lt "$deadline" ]; }

run_if_back() {
  case $verdict in
  late) explain hook-begins after-start; refuse 1 hook-late "$awaited" ;;
  failed) explain hook-begins after-start; refuse 1 hook-early "$awaited" ;;
  esac
  run_hook after-start "$seconds"
}

while is_late; do sleep 1; done
settle run_if_back && exit
[ $verdict = late ] || exit 1

# A retry or a new drain writes the debt again, and takes it over.
debt=$(cat -- "$state/after-start-owed")
is_ours() { [ -f "$state/after-start-owed" ] && [ "$(cat -- "$state/after-start-owed")" = "$debt" ]; }

(
  exec >/dev/null 2>&1 3>&- 8>&-
  deadline=$(($(date +%s) + 86400))
  while is_ours; do
    # The flock of lock/fence.sh keeps after-start and a stop from running side by side.
    if ! is_late && exec 8>>"$state/lock.running" && flock -n 8; then
      [ $verdict != late ] || verdict=failed
      if is_ours; then echo hook-after-start >"$state/lock.running"; settle run_if_back; fi
      break
    fi
    sleep 2
  done
) &
exit 1
