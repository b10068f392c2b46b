# Part of probe.sh: addresses, routes, names, and whether the ports of other hosts can be reached.
#
# Uses the helpers and variables of common.sh, and $VALUE_OPTIONS: the options of `weave launch` that take a value.
#
# `emit FIELD TEXT` prints a fact for the console. $nl is a newline, $sudo and $timeout are command prefixes that may be
# empty. $slowness multiplies the time limits.

# For a host with an address on weave's bridge: prints the subnets for which the running weave masquerades, and whether
# bridged packets meet those rules.
emit_exposure() {
  # dash reads byte by byte, and the kernel ends such a file after the first, so `read` fails although it has the value.
  is_filtered=
  read -r is_filtered <"$root/proc/sys/net/bridge/bridge-nf-call-iptables"
  [ "$is_filtered" = 1 ] || emit bridge-unfiltered yes
  # Weave's own iptables has the right backend.
  is_running && nat_rules=$(ask_docker exec "$container" iptables -w -t nat -S WEAVE) || return 0
  emit masquerades-known yes
  printf '%s\n' "$nat_rules" | awk '$NF == "MASQUERADE" && $3 == "-s" { print "= masquerades", $4 }'
}

# Prints the IPv4 addresses of the host, without their lifetimes, which differ at every reading.
emit_addresses() {
  lines=$(ip -o -4 addr show) || return
  if contains "$lines" ': weave '; then emit_exposure; fi
  while [ -n "$lines" ]; do
    line=${lines%%"$nl"*}
    # The lifetimes follow a backslash.
    emit address "${line%%\\*}"
    lines=${lines#"$line"}
    lines=${lines#"$nl"}
  done
}

# Prints the addresses and the routes of the host.
emit_routes() {
  emit_addresses
  if ! has ip; then emit_unknown routes no-tool ip
  elif routes=$(ip route list); then emit routes-known yes; [ -z "$routes" ] || emit route "$routes"
  else emit_unknown routes failed 'ip route list'; fi
}

# Prints the MTU of each network device, except for those of containers.
emit_link_mtus() {
  lines=$(ip -o link show) || { emit_unknown link-mtu failed 'ip link'; return; }
  printf '%s\n' "$lines" | awk '$2 !~ /^veth/ && $4 == "mtu" { sub(/(@.*)?:$/, "", $2); print "= link-mtu", $2, $5 }'
}

# Whether a lookup by all sources of the host would start a service, by its socket or by D-Bus.
would_wake_resolver() {
  sources=$(grep '^hosts:' "$root/etc/nsswitch.conf")
  for pair in resolve:systemd-resolved mymachines:systemd-machined mdns:avahi-daemon sss:sssd-nss; do
    if contains "$sources" "${pair%:*}" && ! $timeout systemctl -q is-active "${pair#*:}"; then return 0; fi
  done
  return 1
}

# resolve NAME: sets $address, and returns 2 if weave won't find the name. Weave has Go's own resolver: it asks
# /etc/hosts and DNS, never mDNS or LDAP. musl's getent has no `-s`, and no other sources either.
resolve() {
  address=$($timeout getent -s files ahosts "$1") || address=$($timeout getent -s dns ahosts "$1")
  code=$?

  # getent exits with 1 or 64 if it doesn't know `-s`, and with 2 if the name is not found.
  case $code in
  1 | 64) address=$($timeout getent ahosts "$1"); code=$? ;;
  # Another source may know the name. Its address is reported, but the code stays 2.
  2) would_wake_resolver || address=$($timeout getent ahosts "$1") ;;
  esac
  address=${address%% *}
  return $code
}

# resolve_peers ARGUMENTS: looks up the host names among the arguments of `weave launch`, 32 at a time.
# Only a change looks up more than the first 32.
resolve_peers() {
  # A lookup may hang, so only a change risks one without `timeout`.
  if [ -z "$timeout" ] && ! is_for_change; then return; fi
  has getent || return
  count=0 option=
  for entry in $1; do
    # Skip this word if the option before it takes a value, as in `--port 6783`. $option is then `-port` (see the
    # next `case`), and is looked up as `port`.
    case " $VALUE_OPTIONS " in *" ${option#-} "*) option=; continue ;; esac
    # If this word is an option, keep it in $option without its first dash.
    # Also skip what can't be a host name: a word with odd characters, or an IPv6 address (two colons).
    case $entry in -*) option=${entry#-}; continue ;; *[!A-Za-z0-9._:-]* | *:*:*) continue ;; esac
    # Cut off the port.
    name=${entry%%:*}
    # Names match the first branch and go on. What is left has only digits and dots: an IPv4 address, so skip it.
    case $name in '' | *[!0-9.]*) ;; *) continue ;; esac
    {
      resolve "$name"
      if [ $? = 2 ]; then emit unresolved "$entry"; fi
      if [ -n "$address" ]; then emit resolved "$entry $address"; fi
    } &
    count=$((count + 1))
    if [ $((count % 32)) -eq 0 ]; then
      wait
      is_for_change || break
    fi
  done
  wait
}

# why_closed 'CODE MESSAGE': prints why a connection failed, or fails if it can't tell.
# No exit code tells a refusal from a missing route. So this matches the C library's messages, which all programs share.
why_closed() {
  case $1 in
  *'Connection refused'*) echo refused ;;
  *'No route to host'* | *' is unreachable'* | *'Network unreachable'*) echo unreachable ;;
  *' timed out'*) echo timeout ;;
  *) is_timeout "${1%% *}" && echo timeout ;;
  esac
}

# try_connect COMMAND...: prints the state of a port by a command that connects to it, or fails if it can't tell.
try_connect() {
  if reply=$(exec 2>&1; $timeout "$@"); then echo open; else why_closed "$? $reply"; fi
}

# port_state HOST PORT: prints open, refused, unreachable, timeout or unknown, by the first of curl, bash and nc
# that can tell.
port_state() {
  # An IPv6 address needs brackets.
  case $1 in *:*) url="telnet://[$1]:$2" ;; *) url=telnet://$1:$2 ;; esac
  # curl looks at telnet options only when it is connected.
  # So an unknown one makes it hang up at once, with exit code 48.
  reply=$(exec 2>&1; $timeout curl -q -gsv --noproxy '*' -m $((3 * slowness)) -t HANG=UP -w '\nconnected-after %{time_connect}\n' "$url")
  code=$?
  # Set $took to the seconds in curl's line `connected-after 0.002`: zero if it never connected, empty if no line.
  case $reply in *'connected-after '*) took=${reply##*connected-after }; took=${took%%"$nl"*} ;; *) took= ;; esac

  # Any time above zero means that the port is open.
  case $took in *[1-9]*) echo open; return ;; esac
  # curl's exit codes: 48 connected (see above), 28 timed out, 6 name not resolved, 7 could not connect.
  case $code in
  48) echo open; return ;;
  28) case $took in 0*) echo timeout; return ;; esac ;;
  6) echo unknown; return ;;
  7) why_closed "$reply" && return ;;
  esac
  # shellcheck disable=SC2016 # bash expands these.
  if [ -n "$timeout" ] && try_connect bash --norc -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2"; then return; fi
  if try_connect nc -vz -w 3 "$1" "$2"; then return; fi
  # Not every nc has -z, which only connects.
  if try_connect nc -w 3 "$1" "$2"; then return; fi
  echo unknown
}

# emit_reach ENTRY HOST PORT: prints whether HOST ($2) resolves, from which address this host would send to it, and
# whether PORT ($3) can be reached there.
# Each result is labelled with ENTRY ($1), as in `reaches open h2`. With `-` as PORT, only the name is looked up.
emit_reach() {
  case $2 in
  # Anything but an IPv4 address is looked up.
  *[!0-9.]*)
    resolve "$2"
    case $? in 0) emit resolves "yes $1" ;; 2) emit resolves "no $1" ;; esac
    [ -z "$address" ] || emit resolved "$1 $address" ;;
  *) emit resolves "yes $1"; address=$2 ;;
  esac
  if [ -n "$address" ]; then
    route=$(ip route get "$address")
    case $route in *' src '*) route=${route#* src }; emit route-source "${route%%[!0-9.]*} $1" ;; esac
  fi
  [ "$3" != - ] || return 0
  reach=$(port_state "$2" "$3")
  emit reaches "$reach $1"
  if [ "$reach" != refused ]; then return 0; fi

  # TCP was refused, which is normal before weave runs. Fast datapath uses the UDP port PORT + 1, so test that too.
  # If "Connection refused" comes back, UDP packets reach the host.
  # The inline bash script opens a UDP socket, sends a packet and waits a second for the refusal. Hosts rate-limit
  # refusals, so it tries up to four times while `read` times out (exit code above 128).
  # shellcheck disable=SC2016 # bash expands these.
  case $(exec 2>&1; $long_timeout bash --norc -c 'exec 3<>"/dev/udp/$0/$1"
for _ in 1 2 3 4; do echo >&3 || exit; read -rt 1 <&3; [ $? -gt 128 ] || exit; done' "$2" $(($3 + 1))) in
  *'Connection refused'*) emit reaches-udp "yes $1" ;;
  esac
}
