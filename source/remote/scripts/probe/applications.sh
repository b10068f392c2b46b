# Part of probe-extended.sh: the applications that a stop of weave affects. Only a change reads them.
#
# Uses common.sh, docker.sh, $unit (unit.sh), $container and $config (container.sh), inspect_listed (bridge.sh),
# $more_units (the values of --unit), and the variables in capitals from remote/applications.ts.

applications_awk=$(cat ./probe/applications.awk)

# Whether the socket file of weave's proxy certainly has no client. That spares `ss` its search through all open files.
is_proxy_socket_idle() {
  # 03 is the state of a connected socket.
  grep -qs ' 03 .*/weave/weave\.sock$' "$root/proc/net/unix"
  [ $? = 1 ]
}

# Prints `PID` for each process that is connected to that socket. Fails with 3 if the kernel doesn't tell.
list_socket_clients() {
  sockets=$($sudo $long_timeout ss -xnp) || return 1
  # A line is `KIND STATE QUEUE QUEUE PATH INODE * PEER-INODE USERS`. Only the server's end has the path.
  # iproute2 4.15 to 4.19 may join the first two words. Without unix_diag, ss silently gives 0 as every peer.
  printf '%s\n' "$sockets" | awk '
    { sub(/^u_(str|dgr|seq)/, "& ") }
    $5 ~ /\/weave\/weave\.sock$/ { is_client[$8] = is_connected = 1 }
    $8 + 0 > 0 { has_peers = 1 }
    match($0, /pid=[0-9]+/) { pid[$6] = substr($0, RSTART + 4, RLENGTH - 4) }
    END { if (is_connected && !has_peers) exit 3; for (inode in is_client) if (inode in pid) print pid[inode] }'
}

# Prints the same for the TCP ports of the proxy.
list_port_clients() {
  for word in $config; do
    case $word in *tcp://*:[0-9]*) ;; *) continue ;; esac
    # With this variable, ss reads /proc and loads no kernel module.
    sockets=$($sudo $long_timeout env PROC_NET_TCP=/proc/net/tcp ss -tnp) || return 1
    printf '%s\n' "$sockets" | awk -v port=":${word##*:}$" '
      $4 ~ port && /"weaver"/ { sub(/.*:/, "", $5); is_client[$5] = 1; next }
      $5 ~ port && match($0, /pid=[0-9]+/) { found = substr($0, RSTART + 4, RLENGTH - 4); sub(/.*:/, "", $4); pid[$4] = found }
      END { for (from in is_client) if (from in pid) print pid[from] }' || return 1
  done
}

# Sets $pids to the clients of the proxy. Otherwise it prints why they are not known, and fails.
read_proxy_clients() {
  pids=
  if is_proxy_socket_idle; then is_idle=yes; else is_idle=; fi
  if [ -n "$is_idle" ] && ! contains "$config" tcp://; then return 0; fi
  has ss || { emit_unknown proxy-clients no-tool ss; return 1; }
  [ "$uid" = 0 ] || [ -n "$sudo" ] || { emit_unknown proxy-clients needs-root; return 1; }
  pids=$(list_port_clients) || { emit_unknown proxy-clients failed ss; return 1; }
  [ -z "$is_idle" ] || return 0
  if must_not_load unix_diag; then emit_unknown proxy-clients would-load "$module"; return 1; fi
  pids="$pids $(list_socket_clients)"
  case $? in 0) return 0 ;; 3) emit_unknown proxy-clients no-diag ;; *) emit_unknown proxy-clients failed ss ;; esac
  return 1
}

# list_processes FILE OPTION...: prints the pids in whose FILE of /proc grep finds a match.
list_processes() {
  set +f
  set -- "$@" /dev/null "$root"/proc/[0-9]*/"$1"
  set -f
  shift
  $sudo $long_timeout grep -ls "$@" | sed 's|/[a-z]*$||; s|.*/||'
}

# Prints the pids of the processes whose arguments or variables name an address of the proxy.
list_likely_clients() {
  addresses='/weave/weave\.sock'
  for word in $config; do case $word in *tcp://*:[0-9]*) addresses="$addresses|tcp://[][a-z0-9.:]*:${word##*:}" ;; esac; done
  list_processes cmdline -E "$addresses"
  list_processes environ -E "$addresses"
}

# find_service PID: sets $service to the system service of a process. Those that run other people's commands don't count.
find_service() {
  service=$($sudo sed -n '/\/user\.slice\//d; s|.*\.slice/\([^/]*\.service\)$|\1|p' "$root/proc/$1/cgroup")
  service=${service%%"$nl"*}
  case ${service%.service} in
  ssh | ssh@* | sshd | sshd@* | *getty@* | cron | crond | anacron | atd | docker | containerd) service= ;;
  esac
}

# linked_units PROPERTIES TEXT: prints the units that these properties name in the output of `systemctl show`.
linked_units() {
  [ -n "$1" ] && [ -n "$2" ] || return 0
  # systemctl quotes a name that has a backslash.
  printf '%s\n' "$2" | sed -n -E "/^($1)=/{s///;s/\"//g;s/\\\\\\\\/\\\\/g;p;}"
}

# show_units UNIT...: prints their UNIT_PROPERTIES.
show_units() {
  if properties=$(TZ=UTC $long_timeout systemctl show -p "$UNIT_PROPERTIES" -- "$@"); then printf '%s\n' "$properties"
  else
    # The systemctl of RHEL 7 gives up at a property that it doesn't know. The others may hold secrets.
    properties=$(TZ=UTC $long_timeout systemctl show -- "$@") || return
    printf '%s\n' "$properties" | awk -F= -v wanted=",$UNIT_PROPERTIES," '$0 == "" || index(wanted, "," $1 ",")'
  fi
}

# Prints the services that have failed, or are starting or stopping. Such a one may have neither a process nor a container to find it by.
list_unsettled_services() {
  listed=$($long_timeout systemctl list-units --type=service --state=failed,activating,deactivating --no-legend --full) || return
  printf '%s\n' "$listed" | awk 'NR <= 200 && match($0, /[^ ]+\.service/) { print substr($0, RSTART, RLENGTH) }'
}

# walk_units PROPERTIES UNIT...: adds these units to $related, and all that the properties lead to, unless $seen has them.
walk_units() {
  edges=$1
  shift
  while :; do
    new=
    for name do contains "$seen" " $name " || seen="$seen$name " new="$new $name"; done
    [ -n "$new" ] || return 0
    shown=$(show_units $new) || return
    related=$related$shown$nl$nl
    set -- $(linked_units "$edges" "$shown")
  done
}

# read_related_units UNIT...: sets $related to weave's unit and these, to those that stop with them or would start them,
# to what the stopping ones need, and to the unsettled services.
read_related_units() {
  seen=' ' related=
  walk_units '' "$unit" || return
  own=$related related=
  walk_units "$STOP_PROPERTIES" $(linked_units "$STOP_PROPERTIES" "$own") "$@" || return
  needed=$(linked_units "$NEED_PROPERTIES" "$related")
  related=$own$related seen="$seen$BOOT_TARGETS "
  walk_units "$START_PROPERTIES" $(linked_units "$START_PROPERTIES" "$related") || return
  unsettled=$(list_unsettled_services) && walk_units '' $needed $unsettled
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

# emit_client FIELD PID: prints a process with the $service that find_service has set, and adds that to $services.
emit_client() {
  program=$($sudo cat "$root/proc/$2/comm") || return
  services="$services $service"
  emit "$1" "${service:--} $2 ${program%%"$nl"*}"
}

# Prints the clients of the proxy, or else the likely ones. Sets $services to their units and those of Docker's clients,
# and $commands to a line `UNIT ARGUMENT...` for each of the latter.
emit_clients() {
  services= commands=
  docker_pids=$(list_processes comm -xE 'docker(-compose|-current)?')
  if read_proxy_clients; then
    emit proxy-clients-known yes
    for pid in $pids; do find_service "$pid"; emit_client proxy-client "$pid"; done
  else
    for pid in $pids $(list_likely_clients | sort -un | head -n 200); do
      find_service "$pid"
      # All that a person starts after `eval $(weave env)` has the variable, and weave's router has the argument.
      if [ -n "$service" ] || contains "$nl$docker_pids$nl" "$nl$pid$nl"; then emit_client likely-proxy-client "$pid"; fi
    done
  fi
  for pid in $docker_pids; do
    find_service "$pid"
    [ -n "$service" ] && [ "$service" != "$unit" ] || continue
    services="$services $service"
    commands="$commands$service $($sudo cat "$root/proc/$pid/cmdline" | tr '\0\n' '  ')$nl"
  done
}

# emit_kept FIELD NAME: prints this file of the state folder, and sets $kept to its text.
emit_kept() {
  file=$state_dir/$2 kept=
  path_exists "$file"
  case $? in
  1) ;;
  0) if kept=$($sudo head -c 1048576 -- "$file"); then emit "$1" "$kept"; else emit_unknown "$1" unreadable "$file"; fi ;;
  *) emit_unknown "$1" unreadable "$state_dir" ;;
  esac
}

# is_enabled_by UNIT: whether it wants weave by a link. `systemctl disable` removes that, but not a dependency in another
# unit's file. The link may be below an alias of a target: systemd reports default.target as graphical.target.
is_enabled_by() {
  has_link "$1" && return
  case $1 in *.target) ;; *) return 1 ;; esac
  for other_name in $(linked_units Names "$($long_timeout systemctl show -p Names -- "$1")"); do
    has_link "$other_name" && return
  done
  return 1
}

has_link() { [ -L "$root/etc/systemd/system/$1.wants/$unit" ] || [ -L "$root/etc/systemd/system/$1.requires/$unit" ]; }

emit_applications() {
  emit_clients
  emit_kept kept-application applications
  emit_kept kept-unit units
  # systemd forgets a stopped unit that nothing refers to, so those of a change are asked for by name.
  [ -z "$kept" ] || kept=$(printf '%s\n' "$kept" | awk '/^st(opp|art)ed [A-Za-z0-9:_.@\\-]+( |$)/ { print $2 }')
  read_related_units $services $more_units $kept || { emit_unknown related-units show-failed $?; related=; }
  for name in $(linked_units 'WantedBy|RequiredBy' "$own"); do
    if is_enabled_by "$name"; then emit enabled-by "$name"; fi
  done

  renew_gate
  states=$(inspect_listed all "$STATE_FORMAT") || emit_unknown container-states failed docker
  text=$(printf '%s\n' '@ units' "$related" '@ commands' "$commands" '@ containers' "$states" | awk -v weave="$unit" -v router="$container" "$applications_awk") ||
    { emit_unknown related-units failed awk; emit_unknown container-states failed awk; text=; }
  printf '%s\n' "$text" | while IFS= read -r row; do
    case $row in 'ask-error '*) emit_unit_error "${row#* }" </dev/null ;; ?*) printf '%s\n' "$row" ;; esac
  done
  # A container that Docker has deleted at its end leaves only this event.
  emit container-exit "$(docker_within "$timeout" events --since 1h --until 0s --filter event=die --format "$EXIT_FORMAT")"
  emit applications-read yes
}
