# One end of a traffic test. It runs in a network namespace without a name, which it links to weave's bridge and to
# Docker's, as a container is. The namespace vanishes with its links when this script ends, however it ends. Weave and
# Docker are asked for nothing.
#
# Arguments: the number of the test, weave's control address, Docker's bridge, the URL path of weave's answer about
#            weaveDNS.
# Start:     prints `used TEXT` with the addresses that weave has given out, `docker ADDRESS/LENGTH` of Docker's bridge,
#            `dns PORT` with the address of weaveDNS if that is not the bridge's, and `tcp` if it can test TCP. Or it
#            ends with `taken` (another test has this number), `no-bridge`, `awsvpc` or `failed PROGRAM TEXT`. It prints
#            `used-unknown` if weave doesn't tell its addresses.
# Input:     `join tcp|icmp ADDRESS/LENGTH [ADDRESS/LENGTH]` takes these addresses on weave and on Docker's bridge.
#            `test TARGET...` prints `to ADDRESS RESULT MILLISECONDS [ping-only]` for each address, and `lookup RESULT`
#            for `dns`.
#            `send ping|large|tcp|lookup TARGET...` sends ten packets to each, for a trace. An empty line is a
#            keep-alive.
#            The start and each answer end with `done`. The script ends with its input, or after 20 s without a line,
#            since a cut SSH connection doesn't end the input.
#            All times are multiplied by $slowness, so that a starved host doesn't look like lost packets.
# Exit code: 0, or 1 if a program fails.

# Defines `must NAME COMMAND...`, which sets $said to the command's output, or ends the script by `program_failed`.
. ./lib/program-failed.sh

# $from is the command prefix for DNS lookups: `on_host`, or `env` (run it here) once `join` has set up a route.
number=$1 control=$2 docker_bridge=$3 dns_path=$4 protocol=tcp from=on_host slowness=${slowness:-1}

# on_host COMMAND...: runs a command in the host's network namespace.
# Before busybox 1.33, nsenter takes the options of the command for its own unless `--` comes first.
on_host() { busybox nsenter -t 1 -n -- "$@"; }
ask_weave() { on_host curl -q -gsf --noproxy '*' -m $((2 * slowness)) "http://$control$1"; }

# thrice COMMAND...: tries a command up to three times. The first packet may wait for ARP, and weave's sleeve answers
# the first large one with the MTU of the path.
thrice() { "$@" || "$@" || "$@"; }

# at_once COMMAND...: runs a command ten times in parallel.
at_once() { for _ in 1 2 3 4 5 6 7 8 9 10; do "$@" & done; wait; }

# ping_once ADDRESS BYTES: prints the round trip time, or fails. The size is that of the whole packet.
ping_once() {
  reply=$(busybox ping -c 1 -W "$slowness" -s $(($2 - 28)) "$1" 2>/dev/null) || return
  reply=${reply##*time=}
  echo "${reply%% *}"
}

# download ADDRESS BYTES: asks the other end for this many bytes over TCP, and succeeds if all arrive.
download() {
  [ "$protocol" = tcp ] && reply=$(curl -q -s --noproxy '*' --connect-timeout "$slowness" -m $((2 * slowness)) "http://$1/$2") && [ ${#reply} = "$2" ]
}
download_often() { for _ in 1 2 3 4 5 6 7 8 9 10; do download "$1" 1 || return; done; }

# test_address ADDRESS: prints `ok`, `none`, `lossy`, `no-large` or `no-tcp`, and the shortest round trip time or `-`.
# `ping-only` follows if TCP passes the same trial that the pings have failed.
test_address() {
  # Try TCP and a small ping side by side. $has_ping and $has_tcp are exit codes, so 0 means that it works.
  thrice download "$1" 1 &
  thrice ping_once "$1" 84 >/dev/null
  has_ping=$?
  wait $!
  has_tcp=$?
  [ $has_ping = 0 ] || { echo "none - $([ $has_tcp != 0 ] || echo ping-only)"; return; }
  # shellcheck disable=SC2046 # One word for each answer.
  set -- "$1" $(at_once ping_once "$1" 84 | sort -n)

  # The arguments are now the address and the sorted times. Nine or fewer mean that at least two of ten pings were
  # lost.
  if [ $# -le 9 ]; then echo "lossy ${2:--} $(download_often "$1" && echo ping-only)"
  elif ! thrice ping_once "$1" "$large" >/dev/null; then echo "no-large $2 $(download "$1" $((large * 2)) && echo ping-only)"
  elif [ "$protocol" = tcp ] && [ $has_tcp != 0 ]; then echo "no-tcp $2"
  else echo "ok $2"; fi
}

# look_up TRIES: asks for a name that weaveDNS has, or else for one that it must deny.
look_up() { $from nslookup -type=a "-timeout=$slowness" "-retry=$1" "-port=$dns_port" "$name" "$dns_server" 2>&1; }

# Prints `ok`, `off`, `silent`, `wrong` or `unknown`.
test_dns() {
  [ -z "$dns_state" ] || { echo "$dns_state"; return; }
  reply=$(look_up 2)
  case $reply in
  *"$expected"*) echo ok ;;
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

# add_link NAME INDEX NAME-ON-HOST BRIDGE: sets $mtu. Fails if there is no such bridge.
# Weave recognises a container's link by the index of the far end of a bridge port.
# In a new namespace that index would be 2, and `weave ps` would take the second interface of every container for a
# weave link. So these ends get an index that none has.
add_link() {
  show_link "$4" ip -o -d link show || return
  bridge=$said
  mtu=${bridge#* mtu }
  mtu=${mtu%% *}
  if ! error=$(ip link add "$1" index "$2" mtu "$mtu" type veth peer name "$3" mtu "$mtu" netns /proc/1/ns/net 2>&1); then
    case $error in *'File exists'*) echo taken; exit 0 ;; esac
    program_failed ip "$error"
  fi
  # Without a bridge, `weave` is the datapath itself.
  case $bridge in
  *' openvswitch '*) must weaveutil on_host weaveutil add-datapath-interface "$4" "$3"; must ip on_host ip link set "$3" up ;;
  *) must ip on_host ip link set "$3" master "$4" up ;;
  esac
  must ip ip link set "$1" up
}

# join PROTOCOL WEAVE-ADDRESS [DOCKER-ADDRESS]: gives the links their addresses and routes.
# All other endpoints are reached directly on the link, even those of another subnet.
join() {
  protocol=$1
  ip addr add "$2" dev ethwe && ip route add default dev ethwe || exit 1
  [ -z "$3" ] || { ip addr add "$3" dev eth0 && ip route add "$dns_server" via "${gateway%/*}" dev eth0 && from='env'; }
}

# Starts an HTTP server on port 80 that answers `GET /BYTES` with that many zeros.
serve() {
  # shellcheck disable=SC2016 # The shell that answers expands these.
  busybox nc -ll -p 80 -e sh -c "limit=$((3 * slowness)); "'read -r -t $limit _ size _; while read -r -t $limit line && [ ${#line} -gt 1 ]; do :; done
case $size in /[1-9] | /[1-9][0-9][0-9][0-9] | /[1-9][0-9][0-9][0-9][0-9]) printf "HTTP/1.0 200 OK\r\nContent-Length: %s\r\n\r\n%0${size#/}d" "${size#/}" 0 ;; esac' >/dev/null 2>&1 &
}

# Tries the programs of the test on loopback, where no packet gets lost.
# One that is broken would look like a broken network.
try_programs() {
  must ip ip link set lo up
  must ping thrice busybox ping -c 1 -W "$slowness" -s 56 127.0.0.1
  must sort sort -n /dev/null
  serve
  for pause in 0.1 0.2 0.5 "$slowness" "$slowness" 0; do
    ! download 127.0.0.1 1 || return 0
    sleep "$pause"
  done
  must curl curl -q -V
  program_failed nc
}

set -f
# The kernel would remove the links, too, but only a moment later.
trap '{ ip link del ethwe; ip link del eth0; } 2>/dev/null' EXIT
[ "$(ask_weave /ipinfo/tracker)" != awsvpc ] || { echo awsvpc; exit 0; }
add_link ethwe 2000000000 "vethwctest$number" weave || { echo no-bridge; exit 0; }
# The size of a large test packet: the bridge's MTU, or 1500 with weave's sleeve transport, whose bridge has 65535.
large=$((mtu == 65535 ? 1500 : mtu))
try_programs
# Weave needs finished TCP checksums, and turns their offloading off for containers.
# No tool in its image does that for us, but a rule can fill them in. It exists only in this namespace.
! iptables -w -t mangle -A OUTPUT -p tcp -j CHECKSUM --checksum-fill 2>/dev/null || echo tcp
# A weave that gives out no addresses refuses this question, for which curl has the code 22.
if owned=$(ask_weave /ip) || [ $? = 22 ]; then
  # Print one line for each object of the JSON answer.
  IFS='}'
  for owner in $owned; do echo "used $owner"; done
  unset IFS
else echo used-unknown; fi

# Prepare the test of weaveDNS: its address, a name to ask for, and a link to Docker's bridge. $dns_state is empty if
# it can be tested, and otherwise already the result.
dns_state=unknown
# shellcheck disable=SC2086 # The server, the domain, and some names.
if command -v nslookup >/dev/null && about=$(ask_weave "$dns_path") && dns_state=off && set -- $about && [ $# -ge 2 ]; then
  # $1 is weaveDNS's ADDRESS:PORT, $2 its domain, and $3 one of its names, if it has any.
  dns_state='' dns_server=${1%:*} dns_port=${1##*:} name=$3
  # Expect an address for that name. Without one, ask for a made-up name and expect NXDOMAIN.
  case $name in [A-Za-z0-9]*."$2") expected=Name: ;; *) name=weave-console-test.$2 expected=NXDOMAIN ;; esac
  gateway=
  # The fourth word of ip's line is the bridge's ADDRESS/LENGTH.
  show_link "$docker_bridge" ip -o -4 addr show dev && set -- $said && gateway=$4
  case $dns_server in '' | 0.0.0.0) dns_server=${gateway%/*} ;; esac
  # Without Docker's bridge, or if weaveDNS listens only on loopback for a forwarder, the host asks in place of a
  # container.
  case ${dns_server:=127.0.0.1} in 127.*) gateway= ;; esac
  [ -z "$gateway" ] || { add_link eth0 2000000001 "vethwcdns$number" "$docker_bridge" && echo "docker $gateway"; }
  if [ "$dns_server" = "${gateway%/*}" ]; then echo "dns $dns_port"; else echo "dns $dns_port $dns_server"; fi
fi
echo 'done'

# Answer the console's requests.
# shellcheck disable=SC2086,SC3045 # One word for each argument. The shell of busybox has `read -t`.
while read -r -t $((20 * slowness)) request first more; do
  case $request in
  '') continue ;;
  join) join "$first" $more ;;
  test) (
    for target in $first $more; do
      if [ "$target" = dns ]; then echo "lookup $(test_dns)"; else echo "to $target $(test_address "$target")"; fi &
    done
    wait
  ) ;;
  send) (
    # The trace can see ARP only if it is sent now, and not after the pause of an attempt that has begun.
    ip neigh flush nud incomplete
    for target in $more; do
      case $first in
      ping) at_once ping_once "$target" 84 ;;
      large) at_once ping_once "$target" "$large" ;;
      tcp) at_once download "$target" 1 ;;
      lookup) at_once look_up 1 ;;
      esac &
    done
    wait
  ) >/dev/null ;;
  esac
  echo 'done'
done
