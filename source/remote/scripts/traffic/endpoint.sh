# One end of a traffic test. It runs in a network namespace without a name, which it links to weave's bridge as a container would.
# The namespace has no route but that of its own subnet, and it vanishes with its link when this script ends, however it ends.
#
# Arguments: weave's control address, the name of the link on the host, the own address with its prefix length, the URL path of
#            weave's answer about weaveDNS.
# Input:     `test ADDRESS...` tests these other ends, `dns` looks up a name, `skip-tcp` leaves TCP out, and an empty line is a keep-alive.
#            It ends with its input, or after 20 s without a line, since a cut SSH connection doesn't end the input.
# Output:    first `up tcp`, `up icmp` (it can't test TCP), `taken` (another test has a link of this name) or `no-bridge`.
#            For `test` a line `to ADDRESS RESULT [MILLISECONDS]` for each address, and then `tested`. For `dns` a line `dns RESULT`.
# Exit code: 0, or 1 if the link can't be made.

control=$1 link=$2 address=$3 dns_path=$4 skips_tcp=

on_host() { busybox nsenter -t 1 -n "$@"; }

# ping_once ADDRESS BYTES: prints the round trip time, or fails. The size is that of the whole packet.
ping_once() {
  reply=$(busybox ping -c 1 -W 1 -s $(($2 - 28)) "$1" 2>/dev/null) || return
  reply=${reply##*time=}
  echo "${reply%% *}"
}

# thrice COMMAND...: the first packet may wait for ARP, and weave's sleeve answers the first large one with the MTU of the path.
thrice() { "$@" || "$@" || "$@"; }

# Nothing listens at the other end, so a refusal (7) proves that TCP passes in both directions.
answers_tcp() { curl -q -s --noproxy '*' -m 1 "http://$1:9/"; [ $? = 7 ]; }

# test_endpoint ADDRESS: prints `ok`, `none`, `lossy`, `no-large` or `no-tcp`, and the shortest round trip time.
test_endpoint() {
  thrice ping_once "$1" 84 >/dev/null || { echo none; return; }
  times=$(for _ in 1 2 3 4 5 6 7 8 9 10; do ping_once "$1" 84 & done | sort -n)
  # shellcheck disable=SC2086 # One word for each answer.
  set -- "$1" $times
  if [ $# -le 9 ]; then echo "lossy $2"
  elif ! thrice ping_once "$1" "$large" >/dev/null; then echo "no-large $2"
  elif [ -z "$skips_tcp" ] && ! thrice answers_tcp "$1"; then echo "no-tcp $2"
  else echo "ok $2"; fi
}

# Looks up a name that weaveDNS has, or else one that it must deny. Prints `ok`, `off`, `silent`, `wrong` or `unknown`.
test_dns() {
  command -v nslookup >/dev/null && about=$(on_host curl -q -gsf --noproxy '*' -m 2 "http://$control$dns_path") ||
    { echo unknown; return; }
  # shellcheck disable=SC2086 # The server, the domain, and some names.
  set -- $about
  [ $# -ge 2 ] || { echo off; return; }
  server=${1%:*}
  case $server in '' | 0.0.0.0) server=127.0.0.1 ;; esac
  name=$3
  case $name in [A-Za-z0-9]*."$2") expected=Name: ;; *) name=weave-console-test.$2 expected=NXDOMAIN ;; esac
  reply=$(on_host nslookup -type=a -timeout=1 -retry=2 "-port=${1##*:}" "$name" "$server" 2>&1)
  case $reply in
  *"$expected"*) echo ok ;;
  *Name:* | *"can't find"*) echo wrong ;;
  *) echo silent ;;
  esac
}

set -f
bridge=$(on_host ip -o link show weave 2>/dev/null) || { echo no-bridge; exit 0; }
mtu=${bridge#* mtu }
mtu=${mtu%% *}
# A bridge for sleeve has the largest MTU there is, and weave learns that of the path.
large=$((mtu == 65535 ? 1500 : mtu))

# Weave recognises a container's link by the index of the far end of a bridge port. In a new namespace that index would be 2, and
# `weave ps` would take the second interface of every container for a weave link. So this end gets an index that none has.
if ! error=$(ip link add eth0 index 2000000000 mtu "$mtu" type veth peer name "$link" mtu "$mtu" netns 1 2>&1); then
  case $error in *'File exists'*) echo taken; exit 0 ;; esac
  echo "$error" >&2
  exit 1
fi
trap 'ip link del eth0' EXIT
on_host ip link set "$link" master weave up && ip addr add "$address" dev eth0 && ip link set eth0 up || exit 1
# Weave needs finished TCP checksums, and turns their offloading off for containers. No tool in its image does that for us, but
# a rule can fill them in. It exists only in this namespace.
if iptables -w -t mangle -A OUTPUT -p tcp -j CHECKSUM --checksum-fill 2>/dev/null; then echo 'up tcp'; else echo 'up icmp'; fi

# shellcheck disable=SC3045 # The shell of busybox has `read -t`.
while read -r -t 20 request others; do
  case $request in
  skip-tcp) skips_tcp=yes ;;
  dns) echo "dns $(test_dns)" & ;;
  test)
    for other in $others; do echo "to $other $(test_endpoint "$other")" & done
    wait
    echo tested ;;
  esac
done
