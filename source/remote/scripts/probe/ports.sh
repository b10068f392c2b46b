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
  if grep -qsE '^ *[0-9]+: 0{32}:' "$root/proc/net/tcp6" "$root/proc/net/udp6"; then emit_single_stack; fi
}

# Prints the ports whose socket for all IPv6 addresses takes no IPv4. The tables of /proc don't tell, but ss does.
emit_single_stack() {
  has ss || { emit_unknown single-stack no-tool ss; return; }
  if must_not_load inet_diag tcp_diag udp_diag; then emit_unknown single-stack would-load "$module"; return; fi
  sockets=$($timeout ss -6lntue) || { emit_unknown single-stack failed ss; return; }
  # Example: `tcp` in field 1, `[::]:6783` in field 5 and `v6only:1` become `= single-stack 6783/tcp`.
  # Without its modules, ss silently reads /proc, and prints no `v6only`.
  printf '%s\n' "$sockets" | awk '
    $5 !~ /^(\*|\[::\]|::)[%:]/ { next }
    !/v6only:/ { is_unanswered = 1 }
    /v6only:1/ && sub(/.*:/, "", $5) && ++count <= 2000 { print "= single-stack", $5 "/" $1 }
    END { exit is_unanswered }' || emit_unknown single-stack no-diag
}
