# Runs one of the site's hooks.
#
# Needs: lib/hook-files.sh, lib/reason.sh, and $occasion: the kind and the id of the change, the address of this host,
#        and those of the hosts whose turn it is. $outputs is the folder for the output of each hook's last run.

. ./lib/within.sh

# exec_hook NAME SECONDS: becomes the hook, with nothing of ours: no input, variable, flock or ignored signal.
# shellcheck disable=SC2016,SC2086 # The inner shell expands $0, and lists are split into words on purpose.
exec_hook() {
  hook=$1 limit=$2
  [ -n "$root" ] || PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin:/snap/bin
  # Before coreutils 8.31, env resets no signal. timeout catches INT, QUIT and HUP, which resets them for its child.
  if env --default-signal true; then signals='env --default-signal'
  elif timeout --foreground 0 true; then signals='timeout --foreground 0 env'
  else signals='env'; fi 2>/dev/null
  set -f -- $occasion
  kind=$1 id=$2 host=$3
  shift 3
  umask 022
  cd "$root/" || exit
  # With --default-signal, the env of uutils adds RUST_SIGPIPE.
  exec_within "$limit" $signals -i PATH="$PATH" HOME="$root/root" WEAVE_CONSOLE_HOOK="$hook" \
    WEAVE_CONSOLE_KIND="$kind" WEAVE_CONSOLE_CHANGE="$id" WEAVE_CONSOLE_HOST="$host" WEAVE_CONSOLE_TURN="$*" \
    sh -c 'unset RUST_SIGPIPE; exec "$0"' "$root/etc/weave-console/hooks/$hook" </dev/null 2>&1
}

# keep_output FILE: writes $text without its mark. On a full disk it leaves no file, so that the debt has the room.
keep_output() (
  umask 077
  set -C
  rm -f -- "$1"
  printf '%s\n' "$text" | LC_ALL=C sed "/^$mark /d" >"$1" || { rm -f -- "$1"; exit 1; }
) 2>/dev/null

# await_hook NAME SECONDS: runs the hook, and prints the mark with its exit code. The line `interrupt` on the input kills
# before-stop, and takes the place of that code.
await_hook() {
  exec 6<&0
  (exec_hook "$@") 6<&- &
  child=$! listener=
  if [ "$1" = before-stop ]; then
    (
      read -r word <&6 && [ "$word" = interrupt ] || exit
      printf '\n%s %s\n\n' "$mark" "$word"
      kill -s KILL -- "-$child" || kill -s KILL "$child"
    ) &
    listener=$!
  fi
  wait "$child"
  code=$?
  [ -z "$listener" ] || kill -s KILL "$listener"
  printf '\n%s %s\n\n' "$mark" "$code"
}

# run_hook NAME SECONDS: prints the reasons `hook-output` and `hook-begins`, the hook's last lines behind `| `, and a
# reason that says how it ended. It fails unless the hook has passed or was interrupted.
run_hook() (
  exec 2>&1 3>&- 8>&-
  [ -z "$(hook_flaws "$1")" ] || { explain hook-begins "$1"; refuse 1 hook-unfit; }
  began=$(date +%s) mark=weave-console-exit-$$
  # A child of the hook may keep the pipe open, so a mark ends the output, and `cat` takes what comes later.
  # The sed of busybox reads one line ahead.
  text=$(
    exec 2>/dev/null
    await_hook "$@" | {
      # shellcheck disable=SC3045 # Where this fails, only the length of a line is unlimited.
      ulimit -v 262144
      LC_ALL=C sed "/^$mark /q"
      exec 3<&0 >/dev/null
      cat <&3 &
    } | tail -c 1048576 | tr '\0' ' '
  )
  ! keep_output "$outputs/$1.log" || explain hook-output "${outputs#"$root"}/$1.log"
  explain hook-begins "$1"
  text=$(printf '%s\n' "$text" | tail -c 4096 | tr '\r' '\n')
  printf '%s\n' "${text%"$mark "*}" | LC_ALL=C awk 'NF { print "| " substr($0, 1, 200) }' | tail -n 5
  case $text in *"$mark "*) code=${text##* } ;; *) refuse 1 hook-unheard ;; esac
  [ "$code" != 0 ] || { explain hook-passed; exit 0; }
  [ "$code" != interrupt ] || { explain hook-interrupted; exit 0; }
  [ $(($(date +%s) - began)) -lt "$2" ] || refuse 1 hook-killed "$2"
  refuse 1 hook-failed "$code"
)
