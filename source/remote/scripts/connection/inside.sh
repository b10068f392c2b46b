# Asks one question in the network namespace of a container. It sends no payload to any port.
#
# Arguments: the pid of the container, then one of the requests on the left.
# Output:    the lines on the right, or else `missing TOOL` or `failed PROGRAM TEXT`.
#
#   lookup NAME            lookup RESULT SERVER SOURCE ADDRESS...
#                            RESULT is found, missing, failed or silent.
#   reach PORT ADDRESS...  to ADDRESS RESULT ARP SOURCE
#                            RESULT is pinged, open, refused, lost, or no-large if only small packets get through.
#                            ARP is yes or no. With `-` as PORT it pings, and tries TCP only if that fails.
#   loss PORT ADDRESS...   loss ADDRESS LOST/SENT [LOST/SENT]
#                            Counts pings, then TCP connections. Only for neighbours: addresses not behind a router.
#   listeners              listeners ADDRESS:PORT...
#                            In the notation of /proc/net/tcp.
#   burst FUNCTION ARG...  No output. Calls ping_once, connect or query ten times at once, for a packet trace.
#
# SOURCE is the address from which the container sends. A field without a value is `-`.
#
# Exit code: 0, or 1 if a program fails.

# Defines `must NAME COMMAND...`, which sets $said to the command's output, or ends the script by `program_failed`.
# Also defines `is_unanswered OUTPUT`: whether nslookup has sent its query and got no answer.
. ./lib/program-failed.sh

etc=/proc/$1/root/etc request=$2
# The timeout of one try, the number of tries, and the factor that stretches time limits on a slow host.
seconds=2 tries=2 slowness=${slowness:-1}
shift 2
set -f

# needs PROGRAM: ends the script with `missing PROGRAM` unless it is installed.
needs() { command -v "$1" >/dev/null || { echo "missing $1"; exit 0; }; }

# source_for ADDRESS: prints the address from which packets go there, or `-`.
source_for() { ip route get "$1" 2>/dev/null | awk '{ for (i = 1; i < NF; i++) if ($i == "src") s = $(i + 1) } END { print s ? s : "-" }'; }

# ping_once ADDRESS [BYTES]: whether a ping is answered. BYTES includes the 28 of the IP and ICMP headers.
ping_once() {
  reply=$(busybox ping -c 1 -W "$slowness" -s $((${2:-84} - 28)) "$1" 2>&1) && return
  # If ping has printed its header, it works and the packet was lost.
  case $reply in *'PING '*) return 1 ;; esac
  program_failed ping "$reply"
}
ping_thrice() { ping_once "$@" || ping_once "$@" || ping_once "$@"; }

# link_to ADDRESS: prints the link on which the address is a neighbour, or fails.
link_to() {
  route=$(ip route get "$1" 2>/dev/null)
  case $route in '' | local* | *' via '*) return 1 ;; esac
  route=${route#* dev }
  echo "${route%% *}"
}

# loses_large ADDRESS: whether a neighbour answers small pings, but none of the link's MTU.
# With weave's sleeve transport that MTU is 65535, so 1500 is tested instead.
loses_large() {
  link=$(link_to "$1") || return
  mtu=$(ip -o link show "$link" | sed -n 's/.* mtu \([0-9]*\) .*/\1/p') || return
  [ -n "$mtu" ] || return
  ping_once "$1" || return
  if ping_thrice "$1" $((mtu == 65535 ? 1500 : mtu)); then return 1; fi
  # Make sure that the neighbour has not just gone away.
  ping_once "$1"
}

# query SERVER NAME: prints nslookup's answer about the IPv4 addresses of a name.
query() { nslookup -type=a "-timeout=$((seconds * slowness))" "-retry=$tries" "$2." "$1" 2>&1; }

# connect ADDRESS PORT: tries a TCP connection, and prints open, refused, lost or unknown.
# curl looks at telnet options only when it is connected, so an unknown one makes it hang up at once.
connect() {
  reply=$(curl -q -gsv --noproxy '*' -m $((seconds * tries * slowness)) -t HANG=UP -w 'took %{time_connect}' "telnet://$1:$2" 2>&1 </dev/null)

  # Match curl's exit code and connect time together, such as "48 0.0012":
  #   code 48 (unknown option), or a time with a digit 1-9   it has connected
  #   code 7 (could not connect) or 28 (timed out)           refused or lost, as curl's message says
  case "$? ${reply##*took }" in
  '48 '* | *' '*[1-9]*) echo open ;;
  '7 '* | '28 '*) case $reply in *'Connection refused'*) echo refused ;; *) echo lost ;; esac ;;
  *) echo unknown ;;
  esac
}

# answers_arp ADDRESS: no IP filter sees ARP, so an answer proves the path. Prints `-` for an address behind a router.
answers_arp() {
  link=$(link_to "$1") || { echo -; return; }
  case $(busybox arping -f -c 2 -w $((2 * slowness)) -I "$link" "$1" 2>&1) in
  *'reply from'*) echo yes ;;
  *'Received 0'*) echo no ;;
  *) echo - ;;
  esac
}

# reach ADDRESS PORT: tests one address, and prints its `to` line.
reach() {
  if [ "$2" != - ]; then result=$(connect "$1" "$2")
  elif ping_thrice "$1"; then result=pinged
  # Pings may be filtered, so try TCP on the discard port: even a refusal is an answer.
  else result=$(connect "$1" 9); fi
  if [ "$result" = unknown ]; then program_failed curl; fi
  # Match "RESULT PORT". After "pinged -" or, say, "open 80", small packets get through, so try large ones, too.
  case "$result $2" in 'pinged -' | 'open '[0-9]*) if loses_large "$1"; then result=no-large; fi ;; esac
  case $result in lost | refused) arp=$(answers_arp "$1") ;; *) arp=- ;; esac
  echo "to $1 $result $arp $(source_for "$1")"
}

# count_lost LANES ROUNDS COMMAND...: runs the command LANES * ROUNDS times, and prints `LOST/SENT`, such as `7/60`.
# A lost packet takes a second to notice, so the lanes run in parallel.
count_lost() {
  lanes=$1 rounds=$2
  shift 2
  # Start a background job for each lane. It counts down its own copy of $rounds, and prints `ok` or `lost` each time.
  while [ $((lanes -= 1)) -ge 0 ]; do
    while [ $((rounds -= 1)) -ge 0 ]; do if "$@"; then echo ok; else echo lost; fi; done &
  done | awk '$0 == "lost" { lost++ } $0 == "lost" || $0 == "ok" { sent++ } END { printf "%d/%d\n", lost, sent }'
}

# connects_at_once ADDRESS PORT: whether TCP connects within a second, which is when it would repeat a lost packet.
connects_at_once() {
  took=$(curl -q -gs --noproxy '*' -m 1 -t HANG=UP -w '%{time_connect}' "telnet://$1:$2" 2>/dev/null </dev/null)
  # As in `connect`, code 48 or a time above zero means connected. Here the time must also be 0.x, as in "48 0.0012".
  case "$? $took" in '48 0'* | *' 0'*[1-9]*) ;; *) return 1 ;; esac
}

# measure_loss ADDRESS PORT: prints the `loss` line of a neighbour. A firewall may limit pings alone, so TCP must
# confirm their loss.
measure_loss() {
  link_to "$1" >/dev/null || return
  pings=$(count_lost 20 3 ping_once "$1") connections=

  # Match "PORT LOST/SENT". TCP is tried for a partial loss, such as "80 7/60". The three patterns skip it if there is
  # no port ("- 7/60"), hardly any loss ("80 0/60", "80 1/60"), or total loss ("80 60/60").
  case "$2 $pings" in '- '* | *' '[01]/* | *' 60/60') ;; *) connections=$(count_lost 4 10 connects_at_once "$1" "$2") ;; esac
  echo "loss $1 $pings $connections"
}

# read_file NAME: prints a file of the container's /etc. The container controls it, so it may be endless, or a pipe.
read_file() { if [ -f "$etc/$1" ]; then head -c 1000000 "$etc/$1"; fi; }

# candidates NAME: prints the names that a resolver tries, in its order. With `search weave.local` in resolv.conf:
#   db     db.weave.local, then db         (fewer dots than `ndots`, which defaults to 1)
#   db.eu  db.eu, then db.eu.weave.local
#   db.    only db
candidates() {
  # sed turns the host name `web.weave.local` into `domain weave.local`, a default that resolv.conf may override.
  # In awk, domains[1] is the word `search` or `domain`, so 2 to 7 are the six domains that count.
  { read_file hostname | sed -n 's/^[^.]*\./domain /p'; read_file resolv.conf; } | awk -v name="$1" '
    $1 == "search" || $1 == "domain" { count = split($0, domains) }
    $1 == "options" && match($0, /ndots:[0-9]+/) { ndots = substr($0, RSTART + 6, RLENGTH - 6) }
    END {
      if (sub(/\.$/, "", name)) { print name; exit }
      is_first = split(name, labels, ".") > (ndots == "" ? 1 : ndots + 0)
      if (is_first) print name
      for (i = 2; i <= count && i <= 7; i++) { sub(/\.$/, "", domains[i]); if (domains[i] != "") print name "." domains[i] }
      if (!is_first) print name
    }'
}

# look_up NAME: resolves a name as the container would, by /etc/hosts and then DNS, and prints the `lookup` line.
# If a server is silent or fails, the next one is asked. If none has the name, the first one's result is printed.
look_up() {
  # $found has a blank before each IPv4 address, so the line reads `lookup found - - 10.32.0.5`: no SERVER, no SOURCE.
  found=$(read_file hosts | awk -v name="$1" '{ sub(/#.*/, "") } $1 ~ /^[0-9.]+$/ { for (i = 2; i <= NF; i++) if (tolower($i) == name) printf " %s", $1 }')
  if [ -n "$found" ]; then echo "lookup found - -$found"; return; fi
  needs nslookup
  # Like a resolver, use only the first three name servers.
  servers=$(read_file resolv.conf | awk '$1 == "nameserver" && $2 ~ /^[0-9a-fA-F.:]+$/ && count++ < 3 { print $2 }')
  first_result=
  for server in ${servers:-127.0.0.1}; do
    result=missing
    for name in $(candidates "$1"); do
      reply=$(query "$server" "$name")
      found=$(echo "$reply" | awk '$1 == "Name:" { named = 1 } named && $1 == "Address:" { printf " %s", $2 }')
      if [ -n "$found" ]; then echo "lookup found $server -$found"; return; fi
      case $reply in
      *NXDOMAIN* | *'No answer'*) ;;
      *"can't find"*) result=failed ;;
      *) is_unanswered "$reply" || program_failed nslookup "$reply"; result=silent; break ;;
      esac
    done
    # Docker's own resolver passes a lookup on by the default route, for which 192.0.2.1 stands.
    # Asking for a route sends nothing.
    case $server in 127.*) via=192.0.2.1 ;; *) via=$server ;; esac
    first_result=${first_result:-$result $server $(source_for "$via")}
    if [ $result = missing ]; then break; fi
  done
  echo "lookup $first_result"
}

# Each `must` tries a program first, since a broken one would look like a broken network.
must awk awk 'BEGIN { }'
case $request in
lookup) must head head -c 1 /dev/null; must sed sed -n p /dev/null; look_up "$1" ;;
reach)
  needs curl
  must ip ip -o link show lo
  port=$1
  shift
  for address; do reach "$address" "$port" & done ;;
loss)
  port=$1
  shift
  for address; do measure_loss "$address" "$port" & done ;;
listeners)
  must cat cat /proc/net/tcp

  # In these tables, the state 0A means "listening".
  echo "listeners$({ echo "$said"; cat /proc/net/tcp6 2>/dev/null; } | awk '$4 == "0A" { printf " %s", $2 }')" ;;
burst)
  seconds=1 tries=1
  for _ in 1 2 3 4 5 6 7 8 9 10; do "$@" >/dev/null & done ;;
esac
wait
