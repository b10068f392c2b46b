# Part of probe-extended.sh: the applications that a stop of weave affects. Only a change reads them.
#
# Uses common.sh, $unit (unit.sh), $plain_docker and $config (container.sh), $more_units (the values of --unit), and the
# variables in capitals from remote/applications.ts.

applications_awk=$(cat ./probe/applications.awk)

# Whether weave's proxy certainly has no client. That spares `ss` its search through all open files.
is_proxy_idle() {
  # 03 is the state of a connected socket.
  grep -qs ' 03 .*/weave/weave\.sock$' "$root/proc/net/unix"
  [ $? = 1 ] && ! contains "$config" tcp://
}

# Prints `PID` for each process that is connected to weave's proxy. Fails if that can't be known.
list_proxy_clients() {
  sockets=$($sudo $long_timeout ss -xnp) || return
  # A line is `KIND STATE QUEUE QUEUE PATH INODE * PEER-INODE USERS`. Only the server's end has the path.
  printf '%s\n' "$sockets" | awk '
    $5 ~ /\/weave\/weave\.sock$/ { is_client[$8] = 1 }
    match($0, /pid=[0-9]+/) { pid[$6] = substr($0, RSTART + 4, RLENGTH - 4) }
    END { for (inode in is_client) if (inode in pid) print pid[inode] }'
  for word in $config; do
    case $word in *tcp://*:[0-9]*) ;; *) continue ;; esac
    $sudo $long_timeout ss -tnp | awk -v port=":${word##*:}$" '
      $4 ~ port && /"weaver"/ { sub(/.*:/, "", $5); is_client[$5] = 1; next }
      $5 ~ port && match($0, /pid=[0-9]+/) { found = substr($0, RSTART + 4, RLENGTH - 4); sub(/.*:/, "", $4); pid[$4] = found }
      END { for (from in is_client) if (from in pid) print pid[from] }'
  done
}

# Prints the pids of Docker's clients.
list_docker_clients() {
  set +f
  $sudo grep -lsxE 'docker(-compose)?' /dev/null "$root"/proc/[0-9]*/comm | sed 's|/comm$||; s|.*/||'
  set -f
}

# find_service PID: sets $service to the system service of a process. Those that run other people's commands don't count.
find_service() {
  service=$($sudo sed -n 's|.*/system\.slice/\(.*\.slice/\)*\([^/]*\.service\)$|\2|p' "$root/proc/$1/cgroup")
  service=${service%%"$nl"*}
  case ${service%%[@.]*} in ssh | sshd | cron | crond | anacron | atd | getty | serial-getty | docker | containerd) service= ;; esac
}

# linked_units PROPERTIES TEXT: prints the units that these properties name in the output of `systemctl show`.
linked_units() {
  # systemctl quotes a name that has a backslash.
  printf '%s\n' "$2" | sed -n -E "/^($1)=/{s///;s/\"//g;s/\\\\\\\\/\\\\/g;p;}"
}

# walk_units PROPERTIES UNIT...: adds these units to $related, and all that the properties lead to, unless $seen has them.
walk_units() {
  edges=$1
  shift
  while :; do
    new=
    for name do contains "$seen" " $name " || seen="$seen$name " new="$new $name"; done
    [ -n "$new" ] || return 0
    shown=$(TZ=UTC $long_timeout systemctl show -p "$UNIT_PROPERTIES" -- $new) || return
    related=$related$shown$nl$nl
    set -- $(linked_units "$edges" "$shown")
  done
}

# read_related_units UNIT...: sets $related to weave's unit and these, to those that stop with them or would start them,
# and to what the stopping ones need.
read_related_units() {
  seen=' ' related=
  walk_units None "$unit" || return
  own=$related related=
  walk_units "$STOP_PROPERTIES" $(linked_units "$STOP_PROPERTIES" "$own") "$@" || return
  needed=$(linked_units "$NEED_PROPERTIES" "$related")
  related=$own$related seen="$seen$BOOT_TARGETS "
  walk_units "$START_PROPERTIES" $(linked_units "$START_PROPERTIES" "$related") && walk_units None $needed
}

# Prints a line for each container. Docker keeps silent about one that waits for an address, so a timeout here doesn't
# mean that Docker is slow.
list_container_states() {
  ids=$($sudo $long_timeout $plain_docker ps -aq) || return
  [ -n "$ids" ] || return 0
  states=$($sudo $long_timeout $plain_docker inspect -f "$STATE_FORMAT" --type container $ids)
  # The exit code is 1 if a container was deleted in between.
  [ $? -le 1 ] && [ -n "$states" ] && printf '%s\n' "$states"
}

# emit_unit_error UNIT: prints the last line that a unit has logged since its start, apart from systemd's routine.
emit_unit_error() {
  line=$($sudo $timeout journalctl -u "$1" -n 40 --no-pager -o cat | cut_lines | awk '
    /^Starting / { last = ""; has_ended = 0 }
    /^Started / && has_ended { last = ""; has_ended = 0 }
    / process exited, / { has_ended = 1 }
    has_ended || /^(-- |Start(ing|ed) |Stopp|Failed to start )|docker run --help|^$/ { next }
    !/^[^ ]+\.service: / || /Failed (at|to) |timed out/ { last = $0 }
    END { print last }')
  case $line in '' | *"${password:-$nl}"*) ;; *) emit unit-error "$1 $line" ;; esac
}

# Prints the clients of the proxy. Sets $services to their units and those of Docker's clients, and $commands to a line
# `UNIT ARGUMENT...` for each of the latter.
emit_clients() {
  services= commands=
  if is_proxy_idle; then emit proxy-clients-known yes
  elif ! has ss; then emit_unknown proxy-clients no-tool ss
  elif [ "$uid" != 0 ] && [ -z "$sudo" ]; then emit_unknown proxy-clients needs-root
  elif pids=$(list_proxy_clients); then
    emit proxy-clients-known yes
    for pid in $pids; do
      program=$($sudo cat "$root/proc/$pid/comm") || continue
      find_service "$pid"
      services="$services $service"
      emit proxy-client "${service:--} $pid ${program%%"$nl"*}"
    done
  else emit_unknown proxy-clients failed ss; fi
  for pid in $(list_docker_clients); do
    find_service "$pid"
    [ -n "$service" ] && [ "$service" != "$unit" ] || continue
    services="$services $service"
    commands="$commands$service $($sudo cat "$root/proc/$pid/cmdline" | tr '\0\n' '  ')$nl"
  done
}

emit_applications() {
  emit_clients
  file=$state_dir/units kept=
  path_exists "$file"
  case $? in
  1) ;;
  0) if kept=$($sudo head -c 1048576 -- "$file"); then emit kept-unit "$kept"; else emit_unknown kept-unit unreadable "$file"; fi ;;
  *) emit_unknown kept-unit unreadable "$state_dir" ;;
  esac
  # systemd forgets a stopped unit that nothing refers to, so those of a change are asked for by name.
  [ -z "$kept" ] || kept=$(printf '%s\n' "$kept" | awk '/^st(opp|art)ed [A-Za-z0-9:_.@\\-]+( |$)/ { print $2 }')
  read_related_units $services $more_units $kept || { emit_unknown related-units show-failed $?; related=; }
  # `systemctl disable` removes these links, but not a dependency in another unit's file.
  for name in $(linked_units 'WantedBy|RequiredBy' "$own"); do
    folder=$root/etc/systemd/system/$name
    if [ -L "$folder.wants/$unit" ] || [ -L "$folder.requires/$unit" ]; then emit enabled-by "$name"; fi
  done

  states=$(list_container_states) || emit_unknown container-states failed docker
  text=$(printf '%s\n' '@ units' "$related" '@ commands' "$commands" '@ containers' "$states" | awk -v weave="$unit" "$applications_awk") ||
    { emit_unknown related-units failed awk; emit_unknown container-states failed awk; text=; }
  printf '%s\n' "$text" | while IFS= read -r row; do
    case $row in 'ask-error '*) emit_unit_error "${row#* }" </dev/null ;; ?*) printf '%s\n' "$row" ;; esac
  done
  # A container that Docker has deleted at its end leaves only this event.
  emit container-exit "$($sudo $timeout $plain_docker events --since 1h --until 0s --filter event=die --format "$EXIT_FORMAT")"
  emit applications-read yes
}
