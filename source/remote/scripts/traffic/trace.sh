# Finds the firewall rules that drop the packets of a traffic test. It runs in a container, started by start-trace.sh.
# Where the host has nft, temporary tables mark the packets for the kernel's trace. They accept and drop nothing, and
# vanish when the nft process ends. Otherwise the script reads the counters of iptables.
#
# Arguments: $1 ends        the addresses of the containers under test
#            $2 tcp_port    their TCP port
#            $3 asker       the source address of their DNS lookups
#            $4 dns_port    the port of weaveDNS
#            $5 peers       the addresses of the other peers
#            $6 weave_port  weave's port
#            Lists have commas, and `-` is none.
# Input:     any word asks for the drops since the last answer, and an empty line is a keep-alive. The script ends with
#            its input, or after 20 s without a line. $slowness multiplies all times.
# Output:    `resolver LINK NETWORK` and that of traffic/trace.awk, or `failed PROGRAM TEXT`.
# Exit code: 0, or 1 if a program fails.

# Defines `must NAME COMMAND...`, which ends the script with `failed NAME ...` if the command fails.
. ./lib/program-failed.sh

rules_awk=$(cat ./lib/rules.awk)
trace_awk=$(cat ./traffic/trace.awk)
ends=$1 tcp_port=$2 asker=$3 dns_port=$4 peers=$5 weave_port=$6 slowness=${slowness:-1}
# The command prefix that leaves weave's container for the host's file system and network.
# The busybox of weave 2.5 can't parse `nsenter -t`.
host='busybox nsenter -m/proc/1/ns/mnt -n/proc/1/ns/net --'
table=weave_console_$(tr -d - </proc/sys/kernel/random/uuid | cut -c 1-8)
exec 2>/dev/null

# mark LIST MATCH: prints a rule that traces the matching packets, unless LIST, the addresses in MATCH, is `-`.
mark() { if [ "$1" != - ]; then printf '%s meta nftrace set 1; ' "$2"; fi; }

# mark_link saddr|daddr: prints the rules for weave's own packets from or to other peers. These may be many, so only
# some of them are traced.
mark_link() {
  for match in "meta l4proto { tcp, udp } th dport $weave_port-$((weave_port + 1))" 'ip protocol esp'; do
    mark "$peers" "ip $1 { $peers } $match limit rate 20/second"
  done
}

# Prints the rules for the test's pings, TCP packets and lookups as they arrive.
mark_arriving() {
  for match in 'ip protocol icmp' "tcp dport $tcp_port" "tcp sport $tcp_port"; do
    mark "$ends" "ip saddr { $ends } ip daddr { $ends } $match"
  done
  mark "$asker" "ip saddr $asker udp dport $dns_port"
}

# Prints the rules for the answers that the host itself sends. A TCP reset may come from a rule, and is then no answer.
mark_answers() {
  for match in 'icmp type echo-reply' "tcp sport $tcp_port tcp flags & rst == 0"; do
    mark "$ends" "ip saddr { $ends } ip daddr { $ends } $match"
  done
  mark "$asker" "ip daddr $asker udp sport $dns_port"
}

# mark_arp saddr|daddr: prints the rules for ARP from or to the test's addresses.
mark_arp() {
  mark "$ends" "arp $1 ip { $ends }"
  mark "$asker" "arp $1 ip $asker"
}

# add_table FAMILY ARRIVING LEAVING: prints the nft command that creates a table with these two sets of rules.
# `flags owner` ties the table to the nft process. The priority -500 puts its chains before the usual filters.
add_table() {
  echo "add table $1 $table { flags owner; chain arriving { type filter hook prerouting priority -500; $2 }; chain leaving { type filter hook output priority -500; $3 }; }"
}

# Prints the trace from now on. Fails where nft or the kernel is too old for a table that has an owner.
start_trace() {
  # nft writes a line in pieces, and a request must not get between them. So awk passes on whole lines.
  $host nft -a monitor trace | busybox awk '{ print; fflush() }' &
  monitor=$!
  {
    add_table bridge "$(mark_arriving; mark_arp saddr)" "$(mark_arp daddr)"
    add_table inet "$(mark_arriving; mark_link saddr)" "$(mark_answers; mark_link daddr)"
    # Keep nft's input open: the tables last only as long as it runs.
    exec sleep $((600 * slowness))
  } | $host nft -i >/dev/null &

  # Wait for the table, in steps of 0.2 s times $slowness. The shell has no fractions, so it joins seconds and tenths.
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    sleep "$((slowness / 5)).$((slowness % 5 * 2))"
    # A monitor that has died would show no drop.
    if $host nft list table inet "$table" >/dev/null; then kill -0 "$monitor"; return; fi
  done
  return 1
}

# shellcheck disable=SC2086 # The prefix has several words.
must nsenter $host true

# Find the names of the two kinds of iptables. The trace doesn't see legacy tables, so their counters are read.
case $($host iptables -V) in
*nf_tables*) modern=iptables legacy=iptables-legacy ;;
*) modern=iptables-nft legacy=iptables ;;
esac
# $counted is the legacy iptables program if its counters must be read, and otherwise empty.
counted=
# This file is empty or missing unless legacy tables are loaded.
if read -r _ </proc/net/ip_tables_names; then counted=$legacy; fi

# Print the link and network by which the host reaches the address that looks names up.
if [ "$asker" != - ]; then
  $host ip -o route show match "$asker" | awk '$1 != "default" && $2 == "dev" { print "resolver", $3, $1 }'
fi

# Feed the trace and the console's requests to trace.awk. Lines with `@` are its commands: `start METHOD PROGRAM...`
# names the programs whose counters it reads, `report` prints the drops, and `end` exits.
# Every answer ends with the line `done`, so that line is also printed if awk fails.
{
  if $host nft -v >/dev/null && start_trace; then
    echo "@ start trace $counted"
  else
    echo "@ start counters $counted $modern"
  fi
  # shellcheck disable=SC3045 # The shell of busybox has `read -t`.
  while read -r -t $((20 * slowness)) request; do
    if [ -n "$request" ]; then echo '@ report'; fi
  done
  echo '@ end'
} | {
  busybox awk -v host="$host " -v modern="$modern" -v ends="$ends" -v asker="$asker" -v peers="$peers" "$rules_awk
$trace_awk" ||
    { echo failed awk; echo 'done'; }
}
