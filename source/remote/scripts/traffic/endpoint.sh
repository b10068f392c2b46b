# One end of a traffic test. It runs in a network namespace without a name, which it links to weave's bridge and to
# Docker's, as a container is. The namespace vanishes with its links when this script ends, however it ends. Weave and
# Docker are asked for nothing.
#
# Arguments: the number of the test, weave's control address, Docker's bridge, the URL path of weave's answer about
#            weaveDNS.
#
# At its start it prints these facts, and then `done`:
#   tcp                    it can test TCP
#   used TEXT              TEXT has addresses that weave has given out; `used-unknown` if weave doesn't tell them
#   docker ADDRESS/LENGTH  the address of Docker's bridge, if lookups go over it
#   dns PORT [ADDRESS]     where weaveDNS listens; without ADDRESS, on Docker's bridge
# Or it ends with one of these lines:
#   taken                  another test has this number
#   no-bridge              weave's bridge is missing
#   awsvpc                 weave runs in its AWS VPC mode
#   failed PROGRAM TEXT    a program doesn't work
#
# Then it reads one request a line, and ends each answer with `done`:
#   join tcp|icmp ADDRESS/LENGTH [ADDRESS/LENGTH]
#       Takes the first address on weave, and the second on Docker's bridge. With `icmp`, tests leave out TCP.
#   test TARGET...
#       Prints `to ADDRESS RESULT MILLISECONDS [ping-only]` for an address, and `lookup RESULT` for the target `dns`.
#   send ping|large|tcp|lookup TARGET...
#       Sends ten packets to each target, so that trace.sh can see which firewall rule drops them.
# An empty line is a keep-alive. The script ends with its input, or after 20 s without a line, since a cut SSH
# connection doesn't end the input.
#
# Exit code: 0, or 1 if a program fails.

# Defines `must NAME COMMAND...`, which sets $said to the command's output, or ends the script by `program_failed`.
# Also defines `is_unanswered`.
. ./lib/program-failed.sh

number=$1 control=$2 docker_bridge=$3 dns_path=$4
# The factor for all time limits, so that a starved host doesn't look like lost packets.
slowness=${slowness:-1}
# `tcp`, or `icmp` if `join` turns the TCP tests off.
protocol=tcp
# The command prefix for DNS lookups: `on_host`, or `env` (run it here) once `join` has set up a route.
lookup_prefix=on_host
# The sizes of test packets in bytes. The large one is set when the MTU of weave's bridge is known.
small=84 large=''

# prepare_dns sets the following. $dns_result is `unknown` or `off` if weaveDNS can't be tested, and otherwise empty.
dns_result=unknown
# Where to ask, for which name, and a text that the right answer contains.
dns_server='' dns_port='' dns_name='' dns_expected=''
# The ADDRESS/LENGTH of Docker's bridge, if lookups go over it.
gateway=''

# on_host COMMAND...: runs a command in the host's network namespace.
# Before busybox 1.33, nsenter takes the options of the command for its own unless `--` comes first.
# That of weave 2.5 can't parse `-t`.
on_host() { busybox nsenter -n/proc/1/ns/net -- "$@"; }
ask_weave() { on_host curl -q -gsf --noproxy '*' -m $((2 * slowness)) "http://$control$1"; }

# end_with WORD: prints why this host can take no part in the test, and ends the script.
end_with() { echo "$1"; exit 0; }

# thrice COMMAND...: tries a command up to three times. The first packet may wait for ARP.
thrice() { "$@" || "$@" || "$@"; }

# at_once COMMAND...: runs a command ten times in parallel.
at_once() { for _ in 1 2 3 4 5 6 7 8 9 10; do "$@" & done; wait; }

# exec_ping ADDRESS BYTES: replaces its subshell by one ping. BYTES includes the 28 of the IP and ICMP headers.
exec_ping() { exec busybox ping -c 1 -W "$slowness" -s $(($2 - 28)) "$1" 2>/dev/null; }
answers_ping() (exec_ping "$@" >/dev/null)

# download ADDRESS BYTES: asks the other end for this many bytes over TCP, and succeeds if all arrive.
download() {
  [ "$protocol" = tcp ] || return
  reply=$(curl -q -s --noproxy '*' --connect-timeout "$slowness" -m $((2 * slowness)) "http://$1/$2") || return
  [ ${#reply} = "$2" ]
}
download_ten_times() { for _ in 1 2 3 4 5 6 7 8 9 10; do download "$1" 1 || return; done; }

# ping_ten_times ADDRESS: sets $answered to the number of answers, and $fastest to the shortest round trip time or `-`.
ping_ten_times() {
  # shellcheck disable=SC2046 # One word for each answer.
  set -- $(for word in $(at_once exec_ping "$1" "$small"); do
    case $word in (time=*) echo "${word#*=}" ;; esac
  done | sort -n)
  answered=$# fastest=${1:--}
}

# test_address ADDRESS: prints `ok`, `none`, `lossy`, `no-large` or `no-tcp`, and the shortest round trip time or `-`.
# `ping-only` follows if only pings have the fault: TCP passes the same trial.
test_address() {
  address=$1
  # TCP is tried beside the pings: the server takes few connections at once, and one that it drops waits for a second.
  thrice download "$address" 1 &
  tcp_trial=$!
  if ! thrice answers_ping "$address" "$small"; then
    if wait $tcp_trial; then echo 'none - ping-only'; else echo 'none - '; fi
    return
  fi

  # Sleeve, weave's slower transport, refuses the first large packet with the MTU of the path. Nobody waits for that one.
  exec_ping "$address" "$large" >/dev/null &
  ping_ten_times "$address"
  if wait $tcp_trial; then has_tcp=yes; else has_tcp=no; fi
  # One lost ping is tolerated.
  if [ "$answered" -lt 9 ]; then
    echo "lossy $fastest $(download_ten_times "$address" && echo ping-only)"
  elif ! thrice answers_ping "$address" "$large"; then
    echo "no-large $fastest $(download "$address" $((large * 2)) && echo ping-only)"
  elif [ "$protocol" = tcp ] && [ $has_tcp = no ]; then
    echo "no-tcp $fastest"
  else
    echo "ok $fastest"
  fi
}

# look_up TRIES: asks weaveDNS for $dns_name, and prints all that nslookup says.
look_up() {
  $lookup_prefix nslookup -type=a "-timeout=$slowness" "-retry=$1" "-port=$dns_port" "$dns_name" "$dns_server" 2>&1
}

# Prints `ok`, `off`, `silent`, `wrong` or `unknown`.
test_dns() {
  if [ -n "$dns_result" ]; then
    echo "$dns_result"
    return
  fi
  reply=$(look_up 2)
  case $reply in
  *"$dns_expected"*) echo ok ;;
  *Name:* | *"can't find"*) echo wrong ;;
  *) if is_unanswered "$reply"; then echo silent; else echo unknown; fi ;;
  esac
}

# show_link NAME COMMAND...: sets $said to what a command on the host says of one of its links.
# Fails if there is no such link.
show_link() {
  link=$1
  shift
  said=$(on_host "$@" "$link" 2>&1) && return
  # Tell a missing link from a broken tool: if the list of all links has it, the command itself has failed.
  error=$said
  must nsenter on_host true
  must ip on_host ip -o link show
  case $said in *": $link: "* | *": $link@"*) program_failed ip "$error" ;; esac
  return 1
}

# add_link NAME INDEX NAME-ON-HOST BRIDGE: links this namespace to a bridge of the host by a veth pair, and sets $mtu to
# the bridge's. Fails if there is no such bridge.
# INDEX is the interface index of our end, and must be one that no container has. Weave recognises a container's link
# by that index. By default it would be 2, and `weave ps` would take the second interface of every container for a
# weave link.
add_link() {
  our_end=$1 index=$2 host_end=$3 bridge=$4
  show_link "$bridge" ip -o -d link show || return
  bridge_details=$said
  mtu=${bridge_details#* mtu }
  mtu=${mtu%% *}
  if ! error=$(ip link add "$our_end" index "$index" mtu "$mtu" type veth \
    peer name "$host_end" mtu "$mtu" netns /proc/1/ns/net 2>&1); then
    case $error in *'File exists'*) end_with taken ;; esac
    program_failed ip "$error"
  fi
  case $bridge_details in
  *' openvswitch '*)
    # With --no-bridged-fastdp, the link `weave` is no Linux bridge but a datapath of Open vSwitch.
    must weaveutil on_host weaveutil add-datapath-interface "$bridge" "$host_end"
    must ip on_host ip link set "$host_end" up ;;
  *) must ip on_host ip link set "$host_end" master "$bridge" up ;;
  esac
  must ip ip link set "$our_end" up
}

# join PROTOCOL WEAVE-ADDRESS [DOCKER-ADDRESS]: gives the links their addresses and routes.
# All other endpoints are reached directly on the link, even those of another subnet.
join() {
  protocol=$1 weave_address=$2 docker_address=$3
  ip addr add "$weave_address" dev ethwe || exit 1
  ip route add default dev ethwe || exit 1
  if [ -z "$docker_address" ]; then return 0; fi
  # If one of these fails, lookups are still sent from the host.
  ip addr add "$docker_address" dev eth0 || return
  ip route add "$dns_server" via "${gateway%/*}" dev eth0 || return
  lookup_prefix='env'
}

# Starts an HTTP server on port 80 that answers `GET /BYTES` with that many zeros.
# For each connection, a shell reads the request, skips the headers, and answers if BYTES has 1, 4 or 5 digits.
serve() {
  # shellcheck disable=SC2016 # The shell that answers expands these.
  respond='read -r -t $limit _ path _
    while read -r -t $limit header && [ ${#header} -gt 1 ]; do :; done
    case $path in /[1-9] | /[1-9][0-9][0-9][0-9] | /[1-9][0-9][0-9][0-9][0-9])
      bytes=${path#/}
      printf "HTTP/1.0 200 OK\r\nContent-Length: %s\r\n\r\n%0${bytes}d" "$bytes" 0 ;;
    esac'
  busybox nc -ll -p 80 -e sh -c "limit=$((3 * slowness)); $respond" >/dev/null 2>&1 &
}

# Tries the programs of the test on loopback, where no packet gets lost, and leaves the HTTP server running.
# One that is broken would look like a broken network.
try_programs() {
  must ip ip link set lo up
  must ping thrice busybox ping -c 1 -W "$slowness" -s 56 127.0.0.1
  must sort sort -n /dev/null
  serve
  for pause in 0.1 0.2 0.5 "$slowness" "$slowness" 0; do
    if download 127.0.0.1 1; then return 0; fi
    sleep "$pause"
  done
  # The server has never answered. If curl works, the fault is nc's.
  must curl curl -q -V
  program_failed nc
}

# Prints a `used` line for each object of weave's JSON list of the addresses that it has given out.
print_used_addresses() {
  owned=$(ask_weave /ip)
  case $? in
  # A weave that gives out no addresses refuses the question, for which curl has the code 22.
  0 | 22)
    IFS='}'
    for owner in $owned; do echo "used $owner"; done
    unset IFS ;;
  *) echo used-unknown ;;
  esac
}

# Sets $gateway, if Docker's bridge exists.
find_gateway() {
  show_link "$docker_bridge" ip -o -4 addr show dev || return
  # shellcheck disable=SC2086 # The words are `INDEX: NAME inet ADDRESS/LENGTH ...`.
  set -- $said
  gateway=$4
}

# Prepares the test of weaveDNS: finds its address and a name to ask for, and adds a link to Docker's bridge.
prepare_dns() {
  command -v nslookup >/dev/null || return
  about_dns=$(ask_weave "$dns_path") || return
  # shellcheck disable=SC2086 # The words are `ADDRESS:PORT DOMAIN [NAME...]`.
  set -- $about_dns
  if [ $# -lt 2 ]; then
    dns_result=off
    return
  fi
  dns_result='' dns_server=${1%:*} dns_port=${1##*:} domain=$2
  shift 2

  # Expect an address for a name that weaveDNS has. Without one, ask for a made-up name and expect NXDOMAIN.
  # Weave also takes names that no resolver can ask for, such as one with an umlaut.
  dns_name=weave-console-test.$domain dns_expected=NXDOMAIN
  for listed_name; do
    case $listed_name in
    *[!A-Za-z0-9._-]*) ;;
    [A-Za-z0-9]*."$domain") dns_name=$listed_name dns_expected=Name:; break ;;
    esac
  done

  # If weaveDNS listens on all addresses, ask at that of Docker's bridge, or else on loopback.
  find_gateway
  case $dns_server in '' | 0.0.0.0) dns_server=${gateway%/*} ;; esac
  dns_server=${dns_server:-127.0.0.1}
  # Only the host reaches its loopback, so it then asks in place of a container.
  case $dns_server in 127.*) gateway= ;; esac
  if [ -n "$gateway" ]; then
    add_link eth0 2000000001 "vethwcdns$number" "$docker_bridge" && echo "docker $gateway"
  fi
  if [ "$dns_server" = "${gateway%/*}" ]; then echo "dns $dns_port"; else echo "dns $dns_port $dns_server"; fi
}

# test_targets TARGET...: tests all in parallel. It is a subshell, so that `wait` doesn't wait for the HTTP server.
test_targets() (
  for target; do
    if [ "$target" = dns ]; then echo "lookup $(test_dns)"; else echo "to $target $(test_address "$target")"; fi &
  done
  wait
)

# send_packets KIND TARGET...: sends ten packets to each target. It is a subshell for the same reason.
send_packets() (
  kind=$1
  shift
  # Forget unanswered ARP requests. The kernel would repeat them only after a pause, too late for the trace.
  ip neigh flush nud incomplete
  for target; do
    case $kind in
    ping) at_once exec_ping "$target" "$small" ;;
    large) at_once exec_ping "$target" "$large" ;;
    tcp) at_once download "$target" 1 ;;
    lookup) at_once look_up 1 ;;
    esac &
  done
  wait
)

set -f
# The kernel would remove the links, too, but only a moment later.
trap '{ ip link del ethwe; ip link del eth0; } 2>/dev/null' EXIT
if [ "$(ask_weave /ipinfo/tracker)" = awsvpc ]; then end_with awsvpc; fi
add_link ethwe 2000000000 "vethwctest$number" weave || end_with no-bridge
# A large packet fills the bridge's MTU. With sleeve that is 65535, so Ethernet's 1500 is tested instead.
large=$((mtu == 65535 ? 1500 : mtu))
try_programs
# Weave needs finished TCP checksums, and turns their offloading off for containers.
# No tool in its image does that for us, but a rule can fill them in. It exists only in this namespace.
if iptables -w -t mangle -A OUTPUT -p tcp -j CHECKSUM --checksum-fill 2>/dev/null; then echo tcp; fi
print_used_addresses
prepare_dns
echo 'done'

# Answer the console's requests.
# shellcheck disable=SC2086,SC3045 # One word for each argument. The shell of busybox has `read -t`.
while read -r -t $((20 * slowness)) request first more; do
  case $request in
  '') continue ;;
  join) join "$first" $more ;;
  test) test_targets $first $more ;;
  send) send_packets "$first" $more >/dev/null ;;
  esac
  echo 'done'
done
