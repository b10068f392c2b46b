# Waits until weave, the units that stopped with it and a link are back, and then runs after-start. If one may still come
# when the wait ends, it fails, and leaves a shell that waits on for up to a day.
#
# Arguments:  those of lib/hook-setup.sh, then the longest wait in seconds, weave's unit, its control address, the
#             name of its container, and `with-units`, or `anyway` to wait for none.
#             Last is $link_need of lib/hook-return.sh.
# Output:     that of `run_hook`.
# Exit codes: 0 if the hook has passed, 75 if only a link is missing, and otherwise 1.

. ./lib/hook-setup.sh
. ./lib/hook-return.sh

deadline=$(($(date +%s) + $1)) unit=$2 control=$3 container=$4 mode=$5 link_need=$6
exec </dev/null

state_of() { systemctl show -p ActiveState,Job -- "$1" </dev/null; }

weave_answers() {
  ask_weave /ip >/dev/null
  # 22 is an HTTP error, and so an answer.
  case $? in 0 | 22) ;; *) return 1 ;; esac
}

# Like `look_for_link`. $verdict may also be `late` if weave or a unit may still come, or `failed`.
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
  look_for_link
}

# The console can say why a link is missing only once this command has ended.
link_tries=20
while look; may_still_come && [ "$(date +%s)" -lt "$deadline" ]; do
  [ $verdict = late ] || [ $((link_tries -= 1)) -ge 0 ] || break
  sleep 1
done
settle_or_wait look
