# For scripts that pass on an error of Docker. host/docker-output.ts is the other end.

. ./lib/reason.sh

# docker_failed TEXT: prints what a failed call of Docker has written to stderr. Its own error is the last line, and is
# marked unless it says whose it is. Earlier lines may come from other programs, such as a credential helper.
docker_failed() {
  printf '%s\n' "$1" | sed '$d' >&2
  docker_error=$(printf '%s\n' "$1" | tail -n 1)
  case $docker_error in
  '') ;;
  'Error response from daemon: '* | weave-console-reason*) printf '%s\n' "$docker_error" >&2 ;;
  *) explain docker-said "$docker_error" ;;
  esac
}
