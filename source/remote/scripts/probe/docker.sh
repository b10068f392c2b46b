# Part of probe.sh: calls Docker through its gate (lib/docker.sh), and says why it doesn't answer.
#
# Uses common.sh, and $plain_docker and $docker_variables (container.sh).

. ./lib/docker.sh
. ./lib/idle-systemd.sh

# A Docker that hangs must cost one time limit, but most calls run in subshells, which share no variable. They do share
# the position in an open file, so reading from descriptor 7 marks Docker as hung.
if [ -r /proc/self/fdinfo/0 ]; then exec 7</proc/uptime; fi
mark_docker_hung() { read -r _ <&7; }
is_docker_hung() { read -r _ position </proc/self/fdinfo/7 && [ "$position" != 0 ]; }

# Like find_docker_address, for calls by sudo. They have root's variables and contexts, and not those of this account.
find_docker_address_by_sudo() {
  if contains "$docker_variables" DOCKER_HOST=; then docker_address=$DOCKER_HOST
  else docker_address=$($sudo $timeout $plain_docker context inspect -f '{{.Endpoints.docker.Host}}'); fi
  name_default_address
}

# Whether a call of Docker is harmless, and may get an answer. Only an open gate is asked again within one reading.
can_ask_docker() { [ "$docker_gate" != closed ] && ! is_docker_hung && { [ "$docker_gate" = free ] || may_still_call_docker; }; }

# Asks the gate in this shell, so that the subshells which follow share its answer.
renew_gate() { can_ask_docker || true; }

# docker_within LIMIT ARGUMENT...: calls Docker, or else fails with 69. LIMIT is a prefix such as $timeout.
docker_within() {
  can_ask_docker || return 69
  docker_limit=$1
  shift
  # A client that lives for a moment needs no second thread of work, and each thread costs the host.
  GOMAXPROCS=1 $sudo $docker_limit $plain_docker "$@" 3>&- 7<&-
  docker_code=$?
  # Docker keeps silent about a container that is stopping or waits for an address, but these always answer.
  if is_timeout $docker_code; then case $1 in version | ps) mark_docker_hung; emit docker-state hangs >&3 ;; esac; fi
  return $docker_code
}

# ask_docker ARGUMENT...: calls Docker with the usual time limit, and reports if that runs out.
ask_docker() {
  docker_within "$timeout" "$@"
  docker_code=$?
  if is_timeout $docker_code; then emit timed-out docker >&3; fi
  return $docker_code
}

# Sets $daemon_stamp, which differs for each run of Docker's daemon. It is empty if systemd doesn't vouch for that.
stamp_daemon() {
  daemon_stamp=
  [ -n "$boot_id" ] && [ "$docker_address $docker_unit $docker_state" = 'default docker.service runs' ] || return 0
  case $docker_shown in *ExecMainStartTimestampMonotonic=[1-9]*) ;; *) return 0 ;; esac
  started=${docker_shown#*ExecMainStartTimestampMonotonic=}
  # Another daemon, such as the snap's, may have bound the socket anew.
  daemon_stamp=$boot_id-${started%%[!0-9]*}-$(stat -L -c %i-%Z "$root/var/run/docker.sock")
}

# Prints the units that Docker requires and lacks. While it starts, those are all that it still waits for.
list_docker_needs() {
  set -- $(ask_systemd show "$docker_unit" -p Requires,Requisite,BindsTo | sed 's/^[A-Za-z]*=//; s/"//g; s/\\\\/\\/g')
  [ $# -gt 0 ] || return 0
  # A service that is merely inactive starts with Docker.
  ask_systemd show -p Id,LoadState,ActiveState -- "$@" | awk -v state="$docker_state" 'BEGIN { RS = "" }
    !/ActiveState=active/ && match($0, /Id=[^\n]+/) {
      name = substr($0, RSTART + 3, RLENGTH - 3)
      if (state == "starting" || !/LoadState=loaded/ || /ActiveState=failed/ && name !~ /\.socket$/ || name ~ /\.(mount|device)$/) print name
    }'
}

# Whether systemd has refused Docker's last start for a condition of its unit, or for a unit that it requires.
was_start_refused() {
  refusal=$(ask_systemd show "$docker_unit" -p ConditionResult,ConditionTimestampMonotonic,AssertResult,AssertTimestampMonotonic)
  for kind in Condition Assert; do
    contains "$refusal" "${kind}Result=no" && case $refusal in *"${kind}TimestampMonotonic="[1-9]*) return 0 ;; esac
  done
  contains "$($sudo $timeout journalctl -b -u "$docker_unit" -n 2 --no-pager -o cat)" 'Dependency failed'
}

# Whether Docker waits behind its socket for the first call since the boot.
awaits_first_call() {
  [ "$docker_gate" = closed ] && [ "$(ask_systemd show "$docker_unit" -p InactiveExitTimestampMonotonic)" = InactiveExitTimestampMonotonic=0 ]
}

# Looks for the unit of a daemon that systemd doesn't start on demand: the snap's, or the usual one at another address.
find_docker_unit() {
  if [ "$docker_address" != default ]; then
    contains "$(ask_systemd show docker.service -p ExecStart)$($sudo cat "$root/etc/docker/daemon.json")" "${docker_address##*[:/]}" || return 0
    read_docker_unit
  fi
  case $docker_state in absent | masked | stopped) ;; *) return 0 ;; esac
  [ "$(ask_systemd show snap.docker.dockerd.service -p LoadState)" = LoadState=loaded ] || return 0
  docker_unit=snap.docker.dockerd.service
  read_docker_unit
}

# emit_docker_outage [hangs]: prints why Docker has given no answer, as the reason why weave's container is unknown.
emit_docker_outage() {
  # Docker may have stopped since the gate was passed.
  [ "$docker_gate" = closed ] || read_docker_gate
  [ "$docker_gate" != free ] || find_docker_unit
  if [ "$docker_unit" != docker.service ]; then emit docker-unit "$docker_unit"; fi
  case $docker_state in starting | stopping) ;; *) docker_state=${1:-$docker_state} ;; esac
  case $docker_state in
  starting | stopped)
    missing=$(list_docker_needs)
    if [ -n "$missing" ]; then emit docker-needs "$missing"; fi ;;
  esac
  case $docker_state in
  hangs) emit_unknown container docker-hangs ;;
  starting) emit_unknown container docker-starting ;;
  stopping) emit_unknown container docker-stopping ;;
  masked) emit_unknown container docker-masked ;;
  failed) emit_unknown container docker-failed ;;
  stopped)
    if [ -n "$missing" ] || was_start_refused; then emit_unknown container docker-lacks
    elif awaits_first_call; then emit_unknown container docker-on-demand
    else emit_unknown container docker-stopped; fi ;;
  *)
    docker_socket=/var/run/docker.sock
    case $docker_address in unix://*) docker_socket=${docker_address#unix://} ;; esac
    if [ -z "$sudo" ] && [ -S "$docker_socket" ] && [ ! -w "$docker_socket" ]; then emit_unknown container docker-denied
    elif [ "$docker_state" = unknown ]; then emit_unknown container docker-down
    else emit_unknown container docker-refuses; fi ;;
  esac
  # Nothing more is asked in this reading.
  docker_gate=closed
}
