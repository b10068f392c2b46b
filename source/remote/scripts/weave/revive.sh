# Starts or attaches the containers that work on the host has left behind. One that fails doesn't hold up the others.
#
# Arguments: those of lib/weave-setup.sh, then for each action VERB CONTAINER ADDRESSES. VERB is start, restart, connect
#            or attach. ADDRESSES are separated by blanks, and may be empty.
# Output:    that of Docker and weave.
# Exit code: 1 if any action has failed.

. ./lib/weave-setup.sh

set -f

code=0
while [ $# -ge 3 ]; do
  # shellcheck disable=SC2086 # Each address is an argument.
  case $1 in
  start | restart) docker "$1" "$2" ;;
  connect) docker network connect weave "$2" ;;
  attach) run_weave attach $3 "$2" ;;
  esac </dev/null || code=1
  shift 3
done
exit $code
