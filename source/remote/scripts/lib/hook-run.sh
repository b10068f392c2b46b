# Runs one of the site's hooks.
#
# Needs: lib/hook-files.sh, lib/reason.sh, and $occasion: the kind and the id of the change, the address of this host,
#        and those of the hosts whose turn it is.

# exec_hook NAME SECONDS: becomes the hook, with nothing of ours: no input, variable, flock or ignored signal.
# shellcheck disable=SC2016,SC2086 # The inner shell expands $0, and lists are split into words on purpose.
exec_hook() {
  hook=$1 limit= signals=
  ! command -v timeout >/dev/null || limit="timeout -s KILL $2"
  ! env --default-signal true 2>/dev/null || signals=--default-signal
  [ -n "$root" ] || PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
  set -f -- $occasion
  kind=$1 id=$2 host=$3
  shift 3
  umask 022
  cd "$root/" || exit
  # With --default-signal, the env of uutils adds RUST_SIGPIPE.
  exec $limit env $signals -i PATH="$PATH" HOME="$root/root" WEAVE_CONSOLE_HOOK="$hook" WEAVE_CONSOLE_KIND="$kind" \
    WEAVE_CONSOLE_CHANGE="$id" WEAVE_CONSOLE_HOST="$host" WEAVE_CONSOLE_TURN="$*" \
    sh -c 'unset RUST_SIGPIPE; exec "$0"' "$root/etc/weave-console/hooks/$hook" </dev/null 2>&1
}

# run_hook NAME SECONDS: prints the reason `hook-begins`, the hook's last lines behind `| `, and a reason that says how it
# ended. It fails unless the hook has passed.
run_hook() (
  exec 2>&1 3>&- 8>&-
  explain hook-begins "$1"
  [ -z "$(hook_flaws "$1")" ] || refuse 1 hook-unfit
  began=$(date +%s) mark=weave-console-exit-$$
  # A child of the hook may keep the pipe open, so a mark ends the output, and `cat` takes what comes later.
  # The sed of busybox reads one line ahead.
  text=$(
    exec 2>/dev/null
    { (exec_hook "$@"); printf '\n%s %s\n\n' "$mark" $?; } | {
      # shellcheck disable=SC3045 # Where this fails, only the length of a line is unlimited.
      ulimit -v 262144
      LC_ALL=C sed "/^$mark /q"
      exec 3<&0 >/dev/null
      cat <&3 &
    } | tail -c 4096 | tr '\r\0' '\n '
  )
  printf '%s\n' "${text%"$mark "*}" | LC_ALL=C awk 'NF { print "| " substr($0, 1, 200) }' | tail -n 5
  case $text in *"$mark "*) code=${text##* } ;; *) refuse 1 hook-unheard ;; esac
  [ "$code" != 0 ] || { explain hook-passed; exit 0; }
  [ $(($(date +%s) - began)) -lt "$2" ] || refuse 1 hook-killed "$2"
  refuse 1 hook-failed "$code"
)
