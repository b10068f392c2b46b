# Part of probe.sh: the path that the traffic of containers takes on this host, and the containers on it.
#
# probe.sh calls emit_firewall and emit_bridge. emit_bridge lists the links and containers, and has bridge.awk turn
# them into facts. Where awk needs a second look, it prints an `ask-...` line, which a function here answers.
#
# Uses common.sh, the formats in capitals from remote/containers.ts, and from container.sh:
#   $docker_variables       the unit's variables that say how to reach Docker
#   $container, $state      the name of weave's container, and its state as JSON (empty if it could not be inspected)
#   $config                 a line `- WORD` for each argument of that container
#   $settings               weave's environment variables, as arguments for `env`
#   $listed                 not empty if `docker ps` has answered
#
# `emit FIELD TEXT` prints a fact for the console. $nl is a newline, $sudo and $timeout are command prefixes that may be
# empty, and $root is empty except in the demo.

hex_awk=$(cat ./probe/hex.awk)
bridge_proc_awk=$(cat ./probe/bridge-proc.awk)
bridge_input_awk=$(cat ./probe/bridge-input.awk)
bridge_awk=$(cat ./probe/bridge.awk)
bridge_awk=$hex_awk$nl$bridge_proc_awk$nl$bridge_input_awk$nl$bridge_awk
containers_awk=$(cat ./probe/containers.awk)
rules_awk=$(cat ./lib/rules.awk)
firewall_simulate_awk=$(cat ./probe/firewall-simulate.awk)
firewall_awk=$(cat ./probe/firewall.awk)
firewall_awk=$firewall_simulate_awk$nl$firewall_awk
list_rules=$(cat ./probe/rules.sh)

# running_option NAME: looks up an option of the running weave router, and returns it in the global $value.
# After `running_option port`, $value is 6783 for `--port=6783`, or empty without that option. The last one counts.
running_option() {
  value=

  # $config has a line `- WORD` for each argument. The option is `--NAME=VALUE`, or `--NAME` and then `VALUE`.
  case $config in
  *"$nl- --$1="*) value=${config##*"$nl- --$1="} ;;
  *"$nl- --$1$nl- "*) value=${config##*"$nl- --$1$nl- "} ;;
  esac
  value=${value%%"$nl"*}
}

# Prints what the host's firewall does with packets between containers, and with their lookups.
emit_firewall() {
  if [ "$uid" != 0 ] && [ -z "$sudo" ]; then emit_unknown firewall needs-root; return; fi
  is_running || return
  has iptables-save || { emit_unknown firewall no-tool iptables-save; return; }
  running_option dns-listen-address
  case $config in *"$nl- --no-dns$nl"*) dns= ;; *) dns=$value ;; esac
  running_option docker-bridge
  docker_bridge=${value:-docker0}
  running_option port
  weave_port=${value:-6783}
  running_option ipalloc-range
  ip_range=$value
  # rules.sh lists the firewall's rules, and firewall.awk turns them into facts.
  if [ "$docker_gate" = closed ] || is_docker_hung; then router=; else router=$container; fi
  has_connections=
  if may_use_ipsec && connections=$(ask_router /status/connections); then has_connections=yes; fi
  all_rules=$(timed iptables $sudo $timeout ${docker_variables:+env} $docker_variables sh -c "$list_rules" rules "$root/proc" "$router")
  text=$(printf '%s\n' "$all_rules" |
    awk -v proc="$root/proc" -v range="$ip_range" -v port="$weave_port" -v dns="$dns" -v docker_bridge="$docker_bridge" "$rules_awk$nl$firewall_awk") ||
    text=
  [ -n "$text" ] || { emit_unknown firewall failed awk; return; }
  case $text in
  no-docker-rules*) text=${text#*"$nl"}; if docker_writes_rules; then emit firewall-lacks-docker yes; fi ;;
  esac
  printf '%s\n' "$text"
  if [ -n "$has_connections" ] && ! contains "$text" '! firewall '; then emit_ipsec "$connections" "$all_rules"; fi
}

# Whether Docker's daemon is known to manage iptables, by its arguments and its config.
docker_writes_rules() {
  read_first_line "$root/run/docker.pid" && daemon=$(tr '\0' ' ' <"$root/proc/$line/cmdline") || return 1
  case $daemon in *--iptables=[fF0]*) return 1 ;; esac
  daemon_config=$root/etc/docker/daemon.json
  case $daemon in *--config-file[=\ ]*) daemon_config=${daemon##*--config-file?}; daemon_config=${daemon_config%% *} ;; esac
  ! $sudo grep -qE '"iptables" *: *false' "$daemon_config"
}

# ask_router PATH: asks weave's control address, which it leaves in $value. A host without curl uses the one in weave's image.
ask_router() {
  running_option http-addr
  case $value in '') value=127.0.0.1:6784 ;; :*) value=127.0.0.1$value ;; esac
  set -- curl -q -gsf --noproxy '*' -m $((2 * slowness)) "http://$value$1"
  if has curl; then "$@"; else ask_docker exec "$container" "$@"; fi
}

# Prints the networks of weave's plugin, and their containers if the host has links of the plugin (`vethwl...`).
# $has_plugin is set by emit_bridge, and $links, the output of `ip link`, by list_attachments.
list_plugin_networks() {
  if [ "$has_plugin" != 1 ] && ! contains "$links" ' vethwl'; then return; fi
  networks=$(ask_docker network ls --format '{{.Name}}' --filter driver=weavemesh --filter driver=weave)
  code=$?
  if [ $code = 0 ]; then printf '@ networks\n%s\n@ networks-known\n' "$networks"; fi
  contains "$links" ' vethwl' || return
  echo '@ endpoints'
  # If `docker network ls` has failed, the section stays incomplete: it gets no `@ endpoints-known`.
  [ $code = 0 ] || return
  if [ -n "$networks" ]; then ask_docker network inspect -f "$ENDPOINTS_FORMAT" $networks || return; fi
  printf '\n@ endpoints-known\n'
}

# Prints the subnet of Docker's network `weave`. That outlives a reset while a container uses it, and no launch mends it.
emit_plugin_subnet() {
  network_stamp=
  pid=${state#*'"Pid":'}
  if is_running && [ -n "$daemon_stamp" ]; then network_stamp=$daemon_stamp-${pid%%[!0-9]*}; fi
  reuse plugin-subnet "$network_stamp" && return
  set -- $(ask_docker network inspect -f "$SUBNET_FORMAT" weave)
  [ "${1-}" != weavemesh ] || emit plugin-subnet "${2-}"
  running_option ipalloc-default-subnet
  [ -n "$value" ] || running_option ipalloc-range
  # Somebody may mend a wrong one at any moment.
  [ "${2:-$value}" != "$value" ] || emit_stamp plugin-subnet "$network_stamp"
}

# Prints the sections of bridge.awk's input that must be read before the containers are listed: one that stops in
# between is then not listed at all. A section begins with `@ NAME`, and ends with `@ NAME-known` if it is complete.
list_attachments() {
  echo '@ links'
  links=$(ip -o link show) && printf '%s\n@ links-known\n' "$links"
  if is_running; then
    echo '@ names'
    # Print two sections, weave's DNS names and its allocated addresses. A request that fails ends the chain.
    names=$(ask_router "$DNS_NAMES_PATH") && printf '%s\n@ names-known\n@ allocated\n' "$names" &&
      ask_router /ip && printf '\n@ allocated-known'
    echo
    # The format in $DNS_NAMES_PATH also prints `uses-sleeve` if a connection has fallen back.
    case $names in *uses-sleeve*) list_fallback_details ;; esac
  fi
  list_plugin_networks
  # Run `weave ps` only if the bridge exists, and Docker would not have to pull an image for it.
  wants attached && contains "$links" ' weave: ' || return 0
  would_pull || ! can_ask_docker || { echo '@ weave-ps'; $sudo $long_timeout env -i PATH="$PATH" $settings "$weave" ps; }
}

# Lists the containers, once for all questions about them. Sets $listing, and $has_listing if Docker has answered.
read_containers() {
  has_listing=
  # Ask Docker only if it has answered before.
  [ -n "$state$listed" ] && listing=$(ask_docker ps --format "$RUNNING_FORMAT" -a) && has_listing=yes
}

# Stands in for emit_bridge if the console borrows its facts from another reading. Other parts still need the listing.
skip_bridge() {
  renew_gate
  read_containers
  has_data_container=
  if contains "$listing" " ${container}db \""; then has_data_container=yes; fi
}

# listed_ids all|running: prints the ids of these containers. Fails without a listing.
listed_ids() {
  # The status follows the quoted command.
  [ -n "$has_listing" ] && printf '%s\n' "$listing" | awk -v which="$1" 'NF && (which == "all" || /" (Up|Restarting)[^"]*$/) { print $1 }'
}

# inspect_listed all|running FORMAT: prints Docker's answer about these containers of the listing. Docker keeps silent
# about one that waits for an address, so a timeout here doesn't mean that Docker is slow.
inspect_listed() {
  for attempt in first last; do
    ids=$(listed_ids "$1") || return
    [ -n "$ids" ] || return 0
    answer=$(docker_within "$long_timeout" inspect -f "$2" --type container $ids)
    code=$?
    # The exit code is 1 if a container was deleted in between. Another may have taken its place.
    [ $code = 1 ] && [ $attempt = first ] || break
    read_containers
  done
  [ $code -le 1 ] && [ -n "$answer" ] && printf '%s\n' "$answer"
}

# Prints the other sections: the containers, and what a change needs of them.
list_containers() {
  if is_running && wants names; then list_running host-names "$HOST_NAME_FORMAT"; fi
  if wants attached; then
    echo '@ policies'
    ids=$(listed_ids all) && [ -n "$ids" ] && ask_docker inspect -f "$POLICY_FORMAT" --type container $ids
  fi
  echo '@ running'
  [ -n "$has_listing" ] || return
  printf '%s\n@ running-known\n' "$listing"
  # A sidecar, which runs in the network namespace of another container, has no network in Docker.
  if contains "$listing$nl" " on=$nl"; then list_namespaces; fi
}

# list_running SECTION FORMAT: prints a section with a line for each running container, and leaves these in $inspected.
list_running() {
  echo '@ gaps'
  ids=$(listed_ids running) || emit_unknown container-details failed 'docker ps'
  inspect_details "$2" $ids
  inspected=$(printf '%s\n' "$inspected" | grep -E '^[0-9a-f]+ ')
  printf '@ %s\n%s\n' "$1" "$inspected"
}

# Prints the process of each container, and the inode of its /proc/PID/net/dev. That inode identifies the network
# namespace, and unlike /proc/PID/ns/net it needs no root.
list_namespaces() {
  list_running processes "$PROCESS_FORMAT"
  echo '@ namespaces'
  set -- $(printf '%s\n' "$inspected" | while read -r _ pid; do echo "$root/proc/$pid/net/dev"; done)
  $as_root ls -i "$@"
}

# Prints the further input of bridge.awk while a link has fallen back from fast datapath to the slower sleeve: since
# when, and the MAC addresses by which the datapath's flows name containers.
list_fallback_details() {
  echo '@ transports'
  ask_docker logs -t --tail 5000 "$container" 2>&1 | grep ' overlay_switch ->.* using '
  echo '@ recent-transports'
  ask_docker logs -t --since 15s --tail 5000 "$container" 2>&1 | grep ' overlay_switch ->.* using '
  echo '@ macs'
  ask_docker exec "$container" weaveutil container-addrs weave $(ask_docker ps -q) && echo '@ macs-known'
}

# Gives weave a second to finish attaching a new container, once in a reading.
# Sets $later_links to a second listing of the links, or to `unknown`.
let_settle() {
  [ -z "$later_links" ] || return 0
  sleep 1
  later_links=$(ip -o link show) || later_links=unknown
}

# confirm_link FAULT:LINK_NAME ID NAME METHOD LINK_STATE MORE...: prints a new container whose link looked faulty.
# A link is down until weave has finished attaching it, so LINK_STATE is replaced by what a second listing shows:
# `ok` if the link is fine by now, `?` if it is gone, and otherwise FAULT:LINK_NAME.
confirm_link() {
  let_settle
  link_state=$1 link_name=${1#*:}
  # The listing has lines like `9: LINK_NAME@if8: <BROADCAST,UP> mtu 1376 master weave ...`. Cut up to this link's `@`.
  link_line=${later_links#*" $link_name@"}

  case $later_links in
  # The second listing failed, so the fault stands.
  unknown) ;;
  # Nothing was cut, so the link is no longer listed.
  "$link_line") link_state='?' ;;
  # The link is fine if it is up and on weave's bridge by now.
  *) case ${link_line%%"$nl"*} in *[\<,]UP[,\>]*' master weave '*) link_state=ok ;; esac ;;
  esac
  # Keep ID NAME METHOD, and drop five arguments so that $* is MORE.
  first_words="$2 $3 $4"
  shift 5
  emit attached-container "$first_words $link_state $*"
}

# confirm_name OWNER ADDRESS NAME: prints a name that has no container, if weave still has it when asked again. Its
# container may just have ended.
confirm_name() {
  [ -n "$later_names" ] || later_names=$nl$(ask_router "$DNS_NAMES_PATH") || later_names=unknown
  # A line of the answer is `OWNER TOMBSTONE NAME. ADDRESS`, with 0 for a name that is not removed.
  case $later_names in unknown | *"$nl$1 0 $3. $2"*) emit foreign-name "$*" ;; esac
}

# confirm_unlinked ID...: prints the containers that really run without a weave link.
# One that is just stopping has no link either, but Docker answers about it only when it has stopped.
# $as_root is the sudo prefix for reading /proc, set by emit_bridge.
confirm_unlinked() {
  ask_docker inspect -f "$PROCESS_FORMAT" --type container "$@" | while read -r id pid; do
    devices=$($as_root cat "$root/proc/$pid/net/dev") || continue
    case $devices in *ethwe*) ;; *) emit unlinked-confirmed "$id" ;; esac
  done
}

# inspect_details FORMAT ID...: sets $inspected to Docker's answer, with its errors. Two failures are a gap.
# Its time limit is short, since Docker doesn't answer about a container that is stopping or waits for an address.
inspect_details() {
  format=$1 inspected=
  shift
  [ $# -gt 0 ] || return 0
  for _ in 1 2; do
    inspected=$(docker_within "${timeout:+timeout $((2 * slowness))}" inspect -f "$format" --type container "$@" 2>&1)
    inspect_code=$?
    case $inspect_code:$inspected in 0:* | 1:*[Nn]'o such '[co]*) return ;; esac
  done
  if is_timeout "$inspect_code"; then emit_unknown container-details docker-slow
  else emit_unknown container-details inspect-failed "$inspect_code"; fi
}

# emit_name_servers ID...: prints `name-servers SERVER,... ID...` for each list of servers.
emit_name_servers() {
  # They are fixed when a container is created.
  stamp_text "$*"
  reuse name-servers "$stamp" && return
  inspect_details "$NAME_SERVERS_FORMAT" "$@"
  printf '%s\n' "$inspected" |
    awk '/^[0-9a-f]+ [^ ]+$/ { ids[$2] = ids[$2] " " substr($1, 1, 12) } END { for (servers in ids) print "= name-servers", servers ids[servers] }' &&
    [ "$inspect_code" = 0 ] && emit_stamp name-servers "$stamp"
}

# emit_failures ID...: prints those that Docker could not start.
# An error of the runtime may quote a command, so it is not printed.
emit_failures() {
  inspect_details "$FAILURE_FORMAT" "$@"
  printf '%s\n' "$inspected" | while read -r id policy error; do
    case $id in *[!0-9a-f]*) continue ;; esac
    case $error in
    '' | '""') ;;
    *'OCI runtime'* | *'oci runtime'* | *exec:*) emit failed-container "$id $policy" ;;
    *[Nn]etwork* | *plugin* | *[Aa]ddress* | *weave*) emit failed-container "$id $policy $error" ;;
    *) emit failed-container "$id $policy" ;;
    esac
  done
}

# Prints where weaveDNS listens, its domain, and whether the proxy gives it to containers.
emit_weave_dns() {
  running_option dns-listen-address
  # $dns is the listen address, or `-` if weaveDNS is off: without an address, or with --no-dns.
  dns=${value:--} by_proxy=yes
  case $config in *"$nl- --no-dns$nl"*) dns=- ;; esac
  case $dns in -*) by_proxy=no ;; esac
  if contains "$config" "$nl- --without-dns"; then by_proxy=no; fi
  running_option dns-domain
  emit weave-dns "$dns ${value:-weave.local} $by_proxy"
}

# Prints the bridge, the connection tracking table and the containers on the weave network.
# Sets $has_data_container to `yes` if it has seen that of weave.
emit_bridge() {
  has_data_container=
  # awk needs root only where /proc hides the processes of other users.
  as_root=
  if [ -d "$root/proc/self" ] && [ ! -r "$root/proc/1/cgroup" ]; then as_root=$sudo; fi
  case $config in *"$nl- --no-bridged-fastdp$nl"*) no_bridge=1 ;; *) no_bridge=0 ;; esac
  # Weave's Docker plugin counts as on with `--plugin`, unless `--plugin=false` or any `--plugin-...` is given, too.
  case $config in
  *"$nl- --plugin=false"* | *"$nl- --plugin-"*) has_plugin=0 ;;
  *"$nl- --plugin$nl"*) has_plugin=1 ;;
  *) has_plugin=0 ;;
  esac
  if is_running; then emit_weave_dns; else has_plugin=0; fi
  # $pid is the JSON after `"Pid":`, such as `812,"ExitCode":0...`. Only its leading digits go to awk.
  pid=${state#*'"Pid":'}
  [ -z "$state$listed" ] || renew_gate
  attachments=$(list_attachments)
  read_containers
  text=$({ printf '%s\n' "$attachments"; list_containers; } | $as_root awk -v proc="$root/proc" -v wants_no_bridge=$no_bridge \
    -v has_plugin=$has_plugin -v router="$container" -v router_pid="${pid%%[!0-9]*}" "$containers_awk$nl$bridge_awk") || text=
  [ -n "$text" ] || { emit_unknown bridge failed awk; emit_unknown containers failed awk; return; }

  # Go through awk's output by lines: answer its `ask-` lines, and pass on the facts.
  IFS=$nl
  set -- $text
  unset IFS
  later_links= later_names=
  for line; do
    case $line in
    has-data-container) has_data_container=yes ;;
    ask-later) let_settle ;;
    'ask-link '*) confirm_link ${line#* } ;;
    'ask-name '*) confirm_name ${line#* } ;;
    'ask-unlinked '*) confirm_unlinked ${line#* } ;;
    'ask-name-servers '*) emit_name_servers ${line#* } ;;
    'ask-failures '*) emit_failures ${line#* } ;;
    *) printf '%s\n' "$line" ;;
    esac
  done
}
