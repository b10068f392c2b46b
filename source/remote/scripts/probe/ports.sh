# Part of probe.sh: the ports that other programs may have taken from weave. Uses common.sh.

# Prints the ports and addresses on which programs wait for connections or datagrams, in hex.
emit_ports_in_use() {
  [ -r "$root/proc/net/tcp" ] || return
  set --
  for table in tcp tcp6 udp udp6; do
    # Collect awk's arguments: before each file, an assignment of its protocol.
    if [ -r "$root/proc/net/$table" ]; then set -- "$@" "protocol=${table%6}" "$root/proc/net/$table"; fi
  done

  # Field 2 is ADDRESS:PORT, and field 4 the state: 0A for a listening TCP socket, 07 for an unconnected UDP socket.
  # Each socket is printed once, and at most 2000 of a table.
  # Example: `00000000:1A7F` in the tcp table becomes `= port-in-use tcp 1A7F 00000000`.
  awk '$4 == (protocol == "tcp" ? "0A" : "07") && !seen[protocol $2]++ && ++count[FILENAME] <= 2000 && split($2, end, ":") {
    print "= port-in-use", protocol, end[2], end[1] }' "$@" || return
  emit ports-known yes
  # The tables don't tell whether a socket for all IPv6 addresses takes IPv4, too. ss shows `v6only:1` if not.
  # Example: `tcp` in field 1 and `[::]:6783` in field 5 become `= single-stack 6783/tcp`.
  [ ! -r "$root/proc/net/tcp6" ] || would_load "$root/proc" inet_diag tcp_diag udp_diag || $timeout ss -6lntue |
    awk '/v6only:1/ && sub(/^.?::.?:/, "", $5) && ++count <= 2000 { print "= single-stack", $5 "/" $1 }'
}
