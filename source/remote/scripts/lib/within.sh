# exec_within SECONDS COMMAND...: becomes the command, and kills its whole process group at the time limit. Call it in a
# subshell. The timeout of uutils and of busybox can't send SIGKILL to a group, so a shell in a new session does that.
# shellcheck disable=SC2016 # The inner shell expands these.
exec_within() {
  limit=$1
  shift
  command -v timeout >/dev/null || exec "$@"
  command -v setsid >/dev/null || exec timeout -s KILL "$limit" "$@"
  exec setsid timeout -s USR1 "$limit" sh -c '
    trap "kill -KILL 0" USR1
    exec 7<&0
    "$@" <&7 7<&- &
    trap "" HUP INT TERM
    wait $!' within "$@"
}
