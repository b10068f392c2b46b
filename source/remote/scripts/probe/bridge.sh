# Part of probe.sh: the path that the traffic of containers takes on this host, and the containers on it.

bridge_awk=$(cat ./probe/bridge.awk)
rules_awk=$(cat ./lib/rules.awk)
firewall_awk=$(cat ./probe/firewall.awk)
list_rules=$(cat ./probe/rules.sh)

# running_option NAME: sets $value to the value of an option that the weave script has given to the router. The last one counts.
running_option() {
  value=
  case $config in *"$nl- --$1$nl- "*) value=${config##*"$nl- --$1$nl- "}; value=${value%%"$nl"*} ;; esac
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
  text=$(timed iptables $sudo $timeout sh -c "$list_rules" rules "$root/proc" |
    awk -v proc="$root/proc" -v range="$value" -v port="$weave_port" -v dns="$dns" -v docker_bridge="$docker_bridge" "$rules_awk$nl$firewall_awk") ||
    text=
  if [ -n "$text" ]; then printf '%s\n' "$text"; else emit_unknown firewall failed awk; fi
}

# Prints the input of bridge.awk. The links come before the containers, so that one that stops in between is in neither list.
list_links_and_containers() {
  echo '@ links'
  links=$(ip -o link show) && printf '%s\n@ links-known\n' "$links"
  if is_running && has curl; then
    running_option http-addr
    case $value in '') value=127.0.0.1:6784 ;; :*) value=127.0.0.1$value ;; esac
    echo '@ names'
    names=$(curl -q -gsf --noproxy '*' -m $((2 * slowness)) "http://$value$DNS_NAMES_PATH") && printf '%s\n@ names-known\n@ allocated\n' "$names" &&
      curl -q -gsf --noproxy '*' -m $((2 * slowness)) "http://$value/ip" && printf '\n@ allocated-known'
    echo
    case $names in *uses-sleeve*) list_fallback_details ;; esac
  fi
  case $links in *' vethwl'*)
    echo '@ endpoints'
    networks=$($docker network ls -q --filter driver=weavemesh --filter driver=weave) &&
      { [ -z "$networks" ] || $docker network inspect -f "$ENDPOINTS_FORMAT" $networks; } && printf '\n@ endpoints-known\n' ;;
  esac
  case $extras in *attached*) list_container_details ;; esac
  echo '@ running'
  [ -n "$state$listed" ] && $docker ps --format "$RUNNING_FORMAT" && echo '@ running-known'
}

# Prints the further input of bridge.awk while a link has fallen back: since when, and the MAC addresses by which flows name containers.
list_fallback_details() {
  echo '@ transports'
  $docker logs -t --tail 5000 "$container" 2>&1 | grep ' overlay_switch ->.* using '
  echo '@ recent-transports'
  $docker logs -t --since 15s --tail 5000 "$container" 2>&1 | grep ' overlay_switch ->.* using '
  echo '@ macs'
  $docker exec "$container" weaveutil container-addrs weave $($docker ps -q) && echo '@ macs-known'
}

# Prints the further input of bridge.awk that a change needs: what `weave ps` sees, and the restart policy of every container.
list_container_details() {
  case $links in *' weave: '*) would_pull || { echo '@ weave-ps'; $sudo $long_timeout env $settings "$weave" ps; } ;; esac
  echo '@ policies'
  ids=$($docker ps -aq) && [ -n "$ids" ] && $docker inspect -f "$POLICY_FORMAT" --type container $ids
}

# Prints the bridge, the connection tracking table and the containers on the weave network.
emit_bridge() {
  as_root=
  [ ! -d "$root/proc/self" ] || [ -r "$root/proc/1/cgroup" ] || as_root=$sudo
  case $config in *"$nl- --no-bridged-fastdp$nl"*) no_bridge=1 ;; *) no_bridge=0 ;; esac
  text=$(list_links_and_containers | $as_root awk -v proc="$root/proc" -v wants_no_bridge=$no_bridge "$bridge_awk") || text=
  [ -n "$text" ] || { emit_unknown bridge failed awk; emit_unknown containers failed awk; return; }
  printf '%s\n' "${text%"$nl"suspects *}"
  case $text in *"$nl"suspects*) ;; *) return ;; esac
  # A container that is just stopping has no link either. Docker answers about it only when it has stopped.
  $docker inspect -f "$PROCESS_FORMAT" --type container ${text##*"$nl"suspects} | while read -r id pid; do
    devices=$($as_root cat "$root/proc/$pid/net/dev") || continue
    case $devices in *ethwe*) ;; *) emit unlinked-confirmed "$id" ;; esac
  done
}
