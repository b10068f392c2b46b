# The gate for all calls of Docker, and of the weave script. systemd keeps the socket of a stopped Docker open, and starts
# Docker for whoever connects. So the gate asks systemd first.
#
# Uses $DOCKER_HOST and $DOCKER_CONTEXT, and $timeout, a command prefix that may be empty or unset.
#
# shellcheck disable=SC2317 # Not every script needs every function.
# shellcheck disable=SC2086 # $timeout and the rows of systemctl are split into words on purpose.

. ./lib/reason.sh
. ./lib/uptime.sh

# The unit behind Docker's address, and its state: runs, starting, stopping, stopped, failed, masked, absent or unknown.
docker_unit=docker.service docker_state=
# Docker's address, or `default`.
docker_address=
# When systemd was last asked, in hundredths of a second since the boot.
docker_asked_at=0

# Call it only in a subshell: it replaces that shell, which saves a process.
ask_systemd() { exec ${timeout-} systemctl "$@" 2>/dev/null </dev/null; }

# Sets $docker_state to that of $docker_unit, and $docker_shown to systemd's answer.
read_docker_unit() {
  docker_shown=$(ask_systemd show "$docker_unit" -p LoadState,ActiveState,SubState,Job,ExecMainStartTimestampMonotonic)
  case $docker_shown in
  *ActiveState=active* | *ActiveState=re*)
    docker_state=runs
    # Docker stays active while the units that require it are stopped first.
    case $docker_shown in *Job=[1-9]*)
      case $(ask_systemd list-jobs --no-legend --full "$docker_unit") in *' stop '* | *' restart '*) docker_state=stopping ;; esac
    esac ;;
  *ActiveState=deactivating*) docker_state=stopping ;;
  *LoadState=masked*) docker_state=masked ;;
  *LoadState=not-found*) docker_state=absent ;;
  *SubState=auto-restart* | *LoadState=bad-setting* | *LoadState=error*) docker_state=failed ;;
  *ActiveState=activating* | *Job=[1-9]*) docker_state=starting ;;
  *ActiveState=failed*) docker_state=failed ;;
  *ActiveState=inactive*) docker_state=stopped ;;
  *) docker_state=unknown ;;
  esac
}

find_docker_address() {
  docker_address=${DOCKER_HOST-}
  # The client answers this from its own files.
  if [ -z "$docker_address" ] && [ "${DOCKER_CONTEXT-}" != default ] && { [ -n "${DOCKER_CONTEXT-}" ] || [ -d ~/.docker/contexts/meta ]; }; then
    docker_address=$(${timeout-} docker context inspect -f '{{.Endpoints.docker.Host}}' 2>/dev/null </dev/null)
  fi
  name_default_address
}

name_default_address() {
  case $docker_address in '' | unix:///run/docker.sock | unix:///var/run/docker.sock) docker_address=default ;; esac
}

# is_docker_address LISTEN: whether Docker's client would connect to this socket of systemd.
is_docker_address() {
  case $docker_address in
  default) docker_path=/var/run/docker.sock ;;
  unix://*) docker_path=${docker_address#unix://} ;;
  tcp://*) case $1 in *:"${docker_address##*:}") return 0 ;; *) return 1 ;; esac ;;
  *) return 1 ;;
  esac
  [ "${1#/var}" = "${docker_path#/var}" ] || [ "$1" -ef "$docker_path" ]
}

# Prints the service that systemd would start for a call. Fails if systemd doesn't say.
find_activated_unit() {
  docker_sockets=$(ask_systemd list-sockets --no-legend --full) || return
  printf '%s\n' "$docker_sockets" | while read -r listen socket service _; do
    # Podman's docker command doesn't use that socket.
    is_docker_address "$listen" && [ "$service" != podman.service ] || continue
    # A socket that has failed, as at Docker's start limit, is listed but doesn't listen.
    [ "$(ask_systemd show "$socket" -p ActiveState)" != ActiveState=failed ] || continue
    # A daemon that is not this service may have bound the path anew. 00010000 marks a listening socket.
    case $(grep -cE " 00010000 .* (/var)?${listen#/var}\$" /proc/net/unix 2>/dev/null) in [2-9]) ;; *) echo "${service%,}" ;; esac
    break
  done
}

# Sets $docker_gate to `closed` if a call would start Docker or wait for its start, to `open` while its unit runs, and
# to `free` if systemd has no part in the call.
read_docker_gate() {
  [ -n "$docker_address" ] || find_docker_address
  docker_unit=docker.service docker_state=absent docker_gate=open
  if [ "$docker_address" = default ]; then read_docker_unit; fi
  [ "$docker_state" != runs ] || return 0
  if ! activated_unit=$(find_activated_unit); then
    # Without systemd's word, only the daemon's process shows that a call is harmless.
    case $docker_state in
    absent) docker_gate=free ;;
    unknown)
      docker_gate=free
      [ -d /run/systemd/system ] && [ -S /run/docker.sock ] && [ ! -s /run/docker.pid ] && docker_gate=closed ;;
    *) docker_gate=closed ;;
    esac
  elif [ -n "$activated_unit" ]; then
    if [ "$activated_unit" != "$docker_unit" ] || [ "$docker_address" != default ]; then docker_unit=$activated_unit; read_docker_unit; fi
    [ "$docker_state" = runs ] || docker_gate=closed
  else
    case $docker_state in starting | stopping) docker_gate=closed ;; *) docker_gate=free ;; esac
  fi
}

# Whether Docker may be called now. Only calls within a tenth of a second share an answer of systemd.
docker_gate=
may_call_docker() {
  read_uptime
  if [ -z "$docker_gate" ] || [ "$now" = 0 ] || [ $((now - docker_asked_at)) -ge 10 ]; then
    read_docker_gate
    read_uptime
    docker_asked_at=$now
  fi
  [ "$docker_gate" != closed ]
}

# gated COMMAND...: runs a command that calls Docker, or else fails with 69.
gated() { may_call_docker || { explain docker-asleep; return 69; }; "$@"; }

# exec_gated COMMAND...: the same, in place of this shell.
exec_gated() { gated : && exec "$@"; exit; }
