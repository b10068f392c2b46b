# Defines `stop_unit UNIT`, which is `systemctl stop` for a unit that a timer or another unit may start at any moment.
#
# systemd cancels a stop job for a start job. A stop that has begun still runs to its end, and so counts.

. ./lib/reason.sh

stop_unit() {
  for _ in 1 2 3 4 5; do
    { error=$(systemctl stop -- "$1" 2>&1 >&3 </dev/null); } 3>&1
    code=$?
    case $code:$error in [1-9]*:*' canceled'*) ;; *) break ;; esac
    case $(systemctl show -p ActiveState -- "$1" </dev/null) in
    *=active) ;;
    *) explain stop-overtaken; return 0 ;;
    esac
  done
  [ -z "$error" ] || printf '%s\n' "$error" >&2
  return "$code"
}
