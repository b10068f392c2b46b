# Starts or attaches the containers that work on the host has left behind. One that fails doesn't hold up the others.
# A start that fails is repeated once another has succeeded, since `--link` and `--net container:` need a running target.
#
# Arguments: those of lib/weave-setup.sh, then for each action VERB CONTAINER ADDRESSES. VERB is start, restart, connect
#            or attach. ADDRESSES are separated by blanks, and may be empty.
# Output:    that of Docker and weave.
# Exit code: 1 if any action has failed.

. ./lib/weave-setup.sh

set -f

# start_container start|restart NAME: Docker's error may quote the container's command or a variable, which must stay
# on this host. The cause follows the last colon.
start_container() {
  errors=$(gated docker "$1" "$2" 2>&1 >/dev/null) && return
  printf '%s\n' "$errors" | sed 's/: unknown$//' | sed -E 's/(exec: |`).*: /\1(removed): /; t
    s/([^ ]=).*: /\1(removed): /; t
    s/(exec: |`|[^ ]=).*/\1(removed)/' >&2
  return 1
}

code=0
while [ $# -ge 3 ]; do
  count=$(($# / 3)) put_off=' ' has_started=
  while [ "$count" -gt 0 ]; do
    count=$((count - 1))
    # shellcheck disable=SC2086 # Each address is an argument.
    case $put_off in
    *" $2 "*) ;;
    *)
      case $1 in
      start | restart) if start_container "$1" "$2"; then has_started=yes; else put_off="$put_off$2 "; fi ;;
      connect) gated docker network connect weave "$2" ;;
      attach) run_weave attach $3 "$2" ;;
      esac </dev/null || code=1
      ;;
    esac
    case $put_off in *" $2 "*) set -- "$@" "$1" "$2" "$3" ;; esac
    shift 3
  done
  [ $# = 0 ] || [ -n "$has_started" ] || exit 1
done
exit $code
