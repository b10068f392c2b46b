# Part of probe.sh: whether the links that weave calls encrypted are so over fast datapath. It reads rules of iptables,
# and never the kernel's state of IPsec, which has the keys.
#
# Uses common.sh, kernel.sh, and $config, $weave_port and ask_router of bridge.sh.

ipsec_awk=$(cat ./probe/ipsec.awk)

# Whether weave runs with a password, and may use fast datapath.
may_use_ipsec() {
  case $config in
  *"$nl- --no-fastdp$nl"*) return 1 ;;
  *"${nl}WEAVE_PASSWORD="[!"$nl"]* | *"$nl- --password"* | *"$nl- -password"*) return 0 ;;
  *) return 1 ;;
  esac
}

# judge_links CONNECTIONS RULES [1]: prints the answer of ipsec.awk. With 1, the rules are from weave's container.
judge_links() {
  printf '%s\n' "$1" '@ iptables' "$2" |
    awk -v port=$((weave_port + 1)) -v is_from_weave="${3-}" "$rules_awk$nl$firewall_simulate_awk$nl$ipsec_awk"
}

# emit_ipsec CONNECTIONS RULES: prints the state of each link. CONNECTIONS must be from before RULES were listed, since a
# link gets its rules as it comes up.
emit_ipsec() {
  states=$(judge_links "$1" "$2") || { emit_unknown firewall-ipsec failed awk; return; }
  if [ "$states" = elsewhere ]; then
    by_weave=$(ask_docker exec "$container" iptables-save) && states=$(judge_links "$1" "$by_weave" 1) ||
      { emit_unknown firewall-ipsec failed "iptables-save in weave's container"; return; }
  fi
  # A link that ends loses its rules, too. So a fault counts only if its link is still there a moment later.
  case $states in
  *unmarked* | *unrecognized* | *unguarded*)
    sleep 1
    lasting=$(ask_router /status/connections) ;;
  *) lasting=$1 ;;
  esac
  emit firewall-ipsec yes
  set -- $states
  while [ $# -ge 2 ]; do
    case $lasting in *" $2 "*) emit firewall-ipsec-link "$1 ${2%:*}" ;; esac
    shift 2
  done
  if contains "$states" unset && ! wants starts; then emit_ipsec_modules; fi
}
