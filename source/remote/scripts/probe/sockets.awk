# Part of sockets.sh: counts the open connections of each container by their other end.
#
# Input:  `ID PID NETWORK-MODE` for each running container. Needs the variable `proc`, and hex.awk.
# Output: `= socket ID in|out tcp|udp PORT ADDRESS COUNT`. PORT is that of the listening end, and ADDRESS the other end.
# Parameters after two blanks are local variables.

BEGIN { MAX_ROWS = 5000 }

# Stores the networks that a process reaches without a gateway. Clients from elsewhere may be countless, and use no weave.
function read_networks(pid,  file, line, field) {
  networks = 0
  file = proc "/" pid "/net/route"
  while ((getline line < file) > 0) {
    split(line, field)
    if (field[3] != "00000000" || field[8] !~ /^FF|FF$/ || field[8] == "FFFFFFFF") continue
    # The mask shows the byte order of the processor.
    is_reversed = field[8] ~ /FF$/
    start[++networks] = hex_address(field[2], is_reversed)
    size[networks] = 4294967296 - hex_address(field[8], is_reversed)
  }
  close(file)
}

# Returns an address of a socket in dotted form, or "" if it is in none of those networks.
function neighbour(hex,  number, at) {
  # An IPv6 socket has an IPv4 address in its last eight digits.
  if (length(hex) == 32 && hex ~ /^0000000000000000(FFFF0000|0000FFFF)/) hex = substr(hex, 25)
  if (length(hex) != 8) return ""
  if (!(hex in number_of)) number_of[hex] = hex_address(hex, is_reversed)
  number = number_of[hex]
  for (at = 1; at <= networks; at++) if (number >= start[at] && number < start[at] + size[at])
    return int(number / 16777216) "." int(number / 65536) % 256 "." int(number / 256) % 256 "." number % 256
  return ""
}

# Reads a table of sockets. Its fields 2 and 3 are both ends as ADDRESS:PORT, and 4 is the state: 01 is connected, and
# 0A and 07 wait for others.
function read_sockets(file, protocol,  line, field, own, other, address) {
  while ((getline line < file) > 0) {
    split(line, field)
    if (split(field[2], own, ":") != 2 || split(field[3], other, ":") != 2) continue
    if (field[4] == (protocol == "tcp" ? "0A" : "07")) listens[protocol, own[2]] = 1
    else if (field[4] == "01" && (address = neighbour(other[1])) != "") open[++opened] = protocol " " own[2] " " other[2] " " address
  }
  close(file)
}

function count_sockets(id,  at, word, is_incoming, port, row) {
  for (at = 1; at <= opened; at++) {
    split(open[at], word, " ")
    # A server may stop listening once it has a client. Linux gives clients the ports from 8000 in hex.
    is_incoming = ((word[1], word[2]) in listens) || (word[2] ~ /^[0-7]/ && word[3] ~ /^[89A-F]/)
    port = word[is_incoming ? 2 : 3]
    row = id (is_incoming ? " in " : " out ") word[1] " " (hex_byte(port, 0) * 256 + hex_byte(port, 1)) " " word[4]
    if (!count[row]++) rows[++row_count] = row
  }
}

# The others share the sockets of the host, or of another container.
$2 > 0 && $3 != "host" && $3 !~ /^container:/ {
  read_networks($2)
  if (!networks) next
  opened = 0
  split("", listens)
  read_sockets(proc "/" $2 "/net/tcp", "tcp")
  read_sockets(proc "/" $2 "/net/tcp6", "tcp")
  read_sockets(proc "/" $2 "/net/udp", "udp")
  read_sockets(proc "/" $2 "/net/udp6", "udp")
  count_sockets(substr($1, 1, 12))
}

END {
  # The clients of a host matter most, so they come first.
  for (at = 1; at <= row_count; at++) if (rows[at] ~ / in / && ++printed <= MAX_ROWS) print "= socket", rows[at], count[rows[at]]
  for (at = 1; at <= row_count; at++) if (rows[at] ~ / out / && ++printed <= MAX_ROWS) print "= socket", rows[at], count[rows[at]]
  print "= sockets-known", (printed > MAX_ROWS ? "partly" : "yes")
}
