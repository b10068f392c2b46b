# Part of bridge.awk: finds the container and the weave addresses of a process, by reading /proc.
# This needs neither Docker nor weave, so it works while they are stopped.
#
# Needs the variable `proc`, the path of /proc, hex.awk, and add_to_list and short_id from bridge-input.awk.
# Parameters after two blanks are local variables.

# Returns the first line of a file, or "".
function first_line(file,  line) {
  line = ""
  getline line < file
  close(file)
  return line
}

# Returns the prefix length of a network of this size. It loops, since some builds of busybox have no logarithms.
function prefix_length(addresses_in_it,  bits) {
  for (bits = 32; addresses_in_it > 1; bits--) addresses_in_it /= 2
  return bits
}

# Returns the id of the container of a process: the last 64 hex digits in the path of its control group.
function container_of(pid,  file, line, count, part, id) {
  file = proc "/" pid "/cgroup"
  while ((getline line < file) > 0)
    for (count = split(line, part, /[^0-9a-f]+/); count > 0; count--)
      if (length(part[count]) == 64) { id = short_id(part[count]); break }
  close(file)
  return id
}

# Returns the weave addresses of the container with this process, such as `10.32.0.7/12`. Inside a container, weave's
# link is `ethwe`. /proc lists addresses without their links, so they are matched against the routes of `ethwe`.
function addresses_of(pid,  file, line, field, count, start, size, is_reversed, address, octet, number, at, list) {
  # Store the network of each route without a gateway in start[] and size[].
  # Fields: 1 link, 2 destination, 3 gateway, 8 mask.
  file = proc "/" pid "/net/route"
  while ((getline line < file) > 0) {
    split(line, field)
    if (field[1] !~ /^ethwe/ || field[3] != "00000000" || field[8] !~ /^FF|FF$/) continue
    # The mask shows the byte order: a /12 is 0000F0FF on a little-endian host. 2^32 minus the mask is the size.
    is_reversed = field[8] ~ /FF$/
    start[++count] = hex_address(field[2], is_reversed)
    size[count] = 4294967296 - hex_address(field[8], is_reversed)
  }
  close(file)

  # Find the local addresses in these networks. The file has a line `|-- ADDRESS`, and then `/32 host LOCAL`.
  file = proc "/" pid "/net/fib_trie"
  while (count && (getline line < file) > 0) {
    split(line, field)
    if (field[1] == "|--") address = field[2]
    if (field[1] != "/32" || field[3] != "LOCAL") continue
    split(address, octet, ".")
    number = ((octet[1] * 256 + octet[2]) * 256 + octet[3]) * 256 + octet[4]
    for (at = 1; at <= count; at++) if (number >= start[at] && number < start[at] + size[at])
      list = add_to_list(list, address "/" prefix_length(size[at]))
  }
  close(file)
  return list
}
