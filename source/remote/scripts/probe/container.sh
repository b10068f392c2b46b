# Part of probe.sh: reads the container of weave.
#
# Uses, besides common.sh and the arguments of probe.sh:
#   $unit_text, $env_text  the text of the unit and of its environment files (unit.sh, environment.sh)
#   $parsed                the directives of the unit and the programs that it runs, as unit.awk prints them (unit.sh)
#   $launcher              the weave script that the unit launches; empty if there is none (unit.sh)
#   $CONTAINER_FORMAT      the template for `docker inspect` (read-host.ts)
#   $salt                  the salt with which `hash_text TEXT` sets $digest; empty if no digests are wanted
#
# `emit FIELD TEXT` prints a fact for the console. $nl is a newline, $sudo and $timeout are command prefixes that may
# be empty, and $root is empty except in the demo.

# Sets $settings (words for `env`), $container (its name) and $plain_docker (the command for docker.sh), so that Docker
# and weave are called as the unit calls them.
use_unit_settings() {
  settings= container=weave
  # `unit_variables` and `weave_settings` (lib/weave-settings.sh) extract the settings as NAME=VALUE words. They start
  # several programs, so skip them if no setting is mentioned. WEAVE_[VHC] is short for WEAVE_VERSION, WEAVE_HTTP_ADDR
  # and WEAVE_CONTAINER_NAME.
  case $unit_text$env_text in
  *DOCKER* | *IPTABLES_* | *WEAVE_[VHC]* | *WEAVE_PORT*)
    settings=$({ printf %s "$unit_text" | unit_variables; printf %s "$env_text"; } | weave_settings) ;;
  esac

  # An account's rootless Docker is never the one of weave.
  case ${DOCKER_HOST-} in unix:///run/user/*) unset DOCKER_HOST ;; esac

  # Pick out the container's name, and the variables that say how to reach Docker: DOCKER_HOST, DOCKER_CONTEXT,
  # DOCKER_CONFIG, DOCKER_CERT_PATH and DOCKER_TLS_VERIFY.
  docker_variables=
  for word in $settings; do
    case $word in
    WEAVE_CONTAINER_NAME=?*) container=${word#*=} ;;
    DOCKER_[HCT]*) docker_variables="$docker_variables $word"; export "${word?}" ;;
    esac
  done
  # An ordinary user's Docker context may point to another daemon than the unit's, so force the default context.
  # The three patterns are the exceptions: $uid is 0 (root), $sudo is in use, or $settings has DOCKER_HOST.
  case $uid$sudo$settings in 0* | *sudo* | *DOCKER_HOST=*) ;; *) export DOCKER_CONTEXT=default ;; esac
  # For example `env DOCKER_HOST=... docker`, or just `docker`.
  plain_docker="${docker_variables:+env}$docker_variables docker"
  if [ -n "$sudo" ] && has docker; then find_docker_address_by_sudo; fi
}

# Prints the state of the container, or why there is none.
# Sets $state (JSON) and $config (a line `- WORD` for each argument, and `NAME=VALUE` for each variable).
# If it lists the containers, it sets $containers to their names, and $listed to `yes`.
emit_container() {
  if ! has docker; then emit_unknown container no-tool docker; emit_platform; return; fi
  if ! can_ask_docker; then emit_docker_outage; emit_platform; return; fi
  if wants spare && [ "$docker_gate" = open ]; then
    emit docker-state runs; emit_unknown container docker-spared
    docker_gate=closed
    return
  fi
  stamp_daemon
  # Without `--type`, a missing container makes Docker wait for the plugin of a stopped weave.
  state=$(ask_docker inspect -f "$CONTAINER_FORMAT" --type container "$container")
  # Save the exit code, and split the output: its first line is the state, and the rest is the config.
  # $config begins with a newline, so that a pattern can match the start of any line with $nl.
  code=$? config=$nl${state#*"$nl"}
  state=${state%%"$nl"*}

  if is_timeout "$code"; then emit_docker_outage hangs; return; fi
  if [ "$code" = 0 ]; then
    emit docker-state runs
    emit_docker_version &
    emit container "$state"; emit_running_password; emit_running_arguments
    return
  fi

  # `docker inspect` has failed. Find out whether the container is absent, or Docker can't be asked.
  if containers=$(ask_docker ps -a --format '{{.Names}}'); then
    listed=yes
    emit docker-state runs
    emit_docker_version &
    if has_container "$container"; then emit_unknown container inspect-failed "$code"
    else emit container-absent yes; fi
  elif is_timeout $?; then emit_docker_outage hangs
  else
    # It may be Podman's command.
    daemon_stamp=
    emit_docker_version &
    emit_docker_outage
  fi
  emit_platform
}

# has_container NAME: whether it is in $containers.
has_container() { case $nl$containers$nl in *"$nl$1$nl"*) ;; *) return 1 ;; esac; }

# Whether weave's container runs.
is_running() { case $state in *'"Running":true'* | *'"Status":"running"'*) ;; *) return 1 ;; esac; }

# Prints the digest of the WEAVE_PASSWORD with which weave runs, unless an argument overrides that.
emit_running_password() {
  is_running && [ -n "$salt" ] || return
  case $config in *"$nl- --password"* | *"$nl- -password"*) return ;; esac
  value=
  IFS=$nl
  for line in $config; do case $line in WEAVE_PASSWORD=*) value=${line#*=}; break ;; esac; done
  unset IFS
  [ -n "$value" ] || return
  hash_text "$value"
  emit running-password-digest "$digest"
}

# Prints the container's arguments in one line, without secrets, as one or both of these fields:
#   container-arguments  if weave runs. The console compares them with the host's files.
#   running-arguments    if the unit doesn't show the list of peers. The arguments are then also added to $peers,
#                        whose host names probe.sh resolves later.
# Also prints `container-debug` if weave runs with a WEAVE_DEBUG that is not empty.
emit_running_arguments() {
  # Stop if the container has no arguments.
  case $config in *"$nl- "*) ;; *) return ;; esac

  # $tells_peers is set if only the container can tell the list of peers. That is so if the unit runs a wrapper (a
  # `Script` or `program` line in $parsed), uses a `$(...)`, or doesn't launch weave at all.
  case $launcher$parsed in *Script* | *\$\(* | *'program '*) tells_peers=yes ;; *) tells_peers= ;; esac
  if [ -z "$launcher" ]; then tells_peers=yes; fi
  if [ -z "$tells_peers" ] && ! is_running; then return; fi
  # Join the `- WORD` lines into one line `arguments WORD...`, and hide its secrets with redact_list (redact.awk).
  # An empty argument becomes `-`, so that it still counts as an option's value.
  line=$(printf '%s\n' "$config" | awk -v salt="$salt" "$redact_awk"'
    /^- / { word = substr($0, 3); all = all " " (word == "" ? "-" : word) }
    END { print "arguments " redact_list(all) }')
  # Keep only the last line: if redact_list finds a password, it first prints it on a line of its own.
  line=${line##*"$nl"}
  # Remove the prefix `arguments`. A line without it is not the redacted list, and must not be printed.
  case $line in 'arguments '*) line=${line#* } ;; *) return ;; esac
  if is_running; then
    emit container-arguments "$line"
    case $config in *"${nl}WEAVE_DEBUG="[!"$nl"]*) emit container-debug yes ;; esac
  fi
  [ -n "$tells_peers" ] || return
  emit running-arguments "$line"
  peers="$peers $line"
}

# Recognises a weave that doesn't run in the usual container: under Kubernetes, or as Docker's plugin.
emit_platform() {
  [ -z "$launcher" ] || return
  case $nl$containers in *"${nl}k8s_weave_"*) emit platform kubernetes; return ;; esac
  if [ -d "$root/var/lib/kubelet" ] && [ -d "$root/var/lib/weave" ]; then emit platform kubernetes
  elif [ -n "$listed" ]; then
    case $(ask_docker plugin ls --format '{{.Name}} {{.Enabled}}') in *net-plugin*' true'*) emit platform plugin ;; esac
  fi
}

# Prints what an earlier weave has left on the host: container, volume and bridge. It follows emit_bridge.
emit_leftovers() {
  if [ -n "$state" ] && [ -n "$has_data_container" ]; then emit left-container yes; emit left-volume yes
  elif [ -n "$listed" ] || containers=$(ask_docker ps -a --format '{{.Names}}'); then
    if has_container "$container"; then emit left-container yes; else emit left-container no; fi
    if has_container "${container}db"; then emit left-volume yes; else emit left-volume no; fi
  fi
  if has ip; then
    if ip -o link show dev weave >/dev/null; then emit left-bridge yes
    # The bridge is known to be missing only if ip works, as it shows for loopback.
    elif ip -o link show dev lo >/dev/null; then emit left-bridge no; fi
  elif [ -d /sys/class/net/lo ]; then
    if [ -e /sys/class/net/weave ]; then emit left-bridge yes; else emit left-bridge no; fi
  fi
}
