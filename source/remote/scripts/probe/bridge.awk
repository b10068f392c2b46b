# Part of probe.sh: joins the host's links (network interfaces), Docker's containers and weave's names into one line
# for each container on weave.
#
# Weave names the host's end of a container's link `vethweplPID`, and its Docker plugin names it `vethwlENDPOINT`.
# With the PID, /proc gives the container's id and addresses, even while weave is stopped.
# The rules in the middle of this file read the input into tables. END, at the bottom, prints the tables.
#
# Variables: proc, the path of /proc; wants_no_bridge, whether weave runs with --no-bridged-fastdp;
#            router, the name of weave's container.
# Input:     sections that begin with `@ NAME`, as list_links_and_containers prints them. `@ NAME-known` follows a
#            complete one.
# Output:    `! FIELD REASON` for an unknown fact, and these facts, each after `= `. `-` is none, and `?` not known.
#              bridge STATE MTU, bridge-kind KIND        weave's bridge: see bridge_kind
#              router-link NAME FAULT, vxlan-down NAME   faults of weave's own network interfaces
#              conntrack COUNT MAX                       how full the connection tracking table is
#              sleeve-since PEER TIME [recent]           the connection to PEER has fallen back from fast datapath
#                                                        (fastdp) to the slower transport, sleeve
#              container-mac NAME MAC,...                only during such a fallback
#              attached-container ID NAME METHOD LINK POLICY ADDRESS,... NAME,... REMOVED-NAME,...
#                                                        LINK is `ok` or `FAULT:NAME`
#              unlinked-container ID NAME ADDRESS,...    it runs and has no link, although weave has an address for it
#              other-containers ID...                    they run without weave
#              stopped-containers ID...
#              unlisted-containers COUNT                 the attached ones beyond the first 1024
#              foreign-name OWNER ADDRESS NAME           a name that this peer has added for an address that is not on
#                                                        this host
#              dns-entry OWNER ADDRESS NAME              for a change: every name of this peer, and `host-name ID NAME`
#              exposed ADDRESS,...                       the host's own addresses, by `weave expose`
#              exposed-names NAME,...
#              new-containers ID...                      the attached ones that have started within a minute
#              unallocated-containers ID...              those of them with an address that weave has not allocated for
#                                                        them
#            containers.awk adds more facts. These lines are requests, which bridge.sh answers:
#              ask-link, ask-name, ask-unlinked          check a faulty link, a foreign name or a missing link again
#              ask-name-servers, ask-failures            report the name servers or the failures of these containers
#              ask-later                                 give a new container time to attach

# The tables. ID is a container's short id, and lists are separated by commas.
#   begun[SECTION], known[SECTION]  the section has started; it was read completely
#   running[1..total], name_of[ID]  the ids of the running containers, and their names
#   link[ID]                        `ok`, or `FAULT:NAME` such as `down:vethwepl4711`
#   endpoint_link[ENDPOINT]         the same for the plugin's links, by the start of Docker's endpoint id
#   addresses[ID], allocated[ID]    the addresses that the container has; those that weave has allocated for it
#   names[ID], removed_names[ID]    its names in weaveDNS
#   entries["OWNER ADDRESS NAME"]   the address of each name in weaveDNS
#   by_plugin, by_proxy             sets of ids: how the container was attached
#   is_new, is_starting             sets of ids: up for less than a minute; for less than 5 s
#   is_held                         the set of addresses that a container has, or that weave has allocated here
#   policy[ID]                      Docker's restart policy, also of stopped containers
# containers.awk defines print_unattached, print_docker_faults, print_dns_listeners, and read_stopped, which fills the
# `stopped_` tables and `maybe_failed`.

# A bridge has at most 1024 ports. The limits keep the output small enough, whatever a host says.
BEGIN {
  MAX_PORTS = 1024
  MAX_DNS_ENTRIES = 4 * MAX_PORTS
  MAX_IDS = 10 * MAX_PORTS
}

# --- General helpers ---

# Returns the first line of a file, or "". As usual in awk, the parameters after two blanks are local variables.
function first_line(file,  line) {
  line = ""
  getline line < file
  close(file)
  return line
}

# Returns a comma-separated list with one more item, unless it has that item already or is too long.
function add(list, item) {
  if (list == "") return item
  if (length(list) > 500 || index("," list ",", "," item ",")) return list
  return list "," item
}

function short_id(id) { return substr(id, 1, 12) }
function or_else(text, instead) { return text == "" ? instead : text }

# Returns the value of a hex digit, which is its position in the string. 0 is not found, which gives 0.
function hex_digit(digit) { return index("123456789ABCDEF", digit) }

# Returns the byte with the index `at` of a hex string, counted from 0.
function hex_byte(hex, at) { return hex_digit(substr(hex, at * 2 + 1, 1)) * 16 + hex_digit(substr(hex, at * 2 + 2, 1)) }

# Returns an IPv4 address in hex as a number. /proc/PID/net/route has addresses in the byte order of the processor.
function hex_address(hex, is_reversed,  at, sum) {
  for (at = 0; at < 4; at++) sum = sum * 256 + hex_byte(hex, is_reversed ? 3 - at : at)
  return sum
}

# Returns the prefix length of a network of this size. It loops, since some builds of busybox have no logarithms.
function prefix_length(addresses_in_it,  bits) {
  for (bits = 32; addresses_in_it > 1; bits--) addresses_in_it /= 2
  return bits
}

# --- Looking up a process in /proc ---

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
      list = add(list, address "/" prefix_length(size[at]))
  }
  close(file)
  return list
}

# --- Parsers for single input lines, which the rules call ---

function link_state(name, fault) { return fault == "" ? "ok" : fault ":" name }

# Reads a line of `ip -o link show`: `9: vethwepl4711@if8: <BROADCAST,UP> mtu 1376 qdisc noqueue master weave ...`.
# A link's fault is `down`, `off-bridge`, or empty. Sets `bridge` (`up` or `down`) and `mtu` at weave's bridge.
function read_link(  name, fault, pid, id) {
  name = $2
  sub(/[@:].*/, "", name)
  fault = $3 ~ /[<,]UP[,>]/ ? "" : "down"
  # Weave's own links: the bridge, the datapath and its VXLAN port.
  if (name == "weave") { bridge = or_else(fault, "up"); mtu = $5 }
  if (name == "datapath") has_datapath = 1
  if (name ~ /^vxlan-[0-9]+$/ && $0 ~ / master (weave|datapath) /) {
    has_vxlan = 1
    if (fault != "") print "= vxlan-down", name
  }
  # The links of containers, and that to the router, must be ports of the bridge.
  if (name ~ /^vethw(epl|l|e-bridge)/ && $0 !~ / master weave /) fault = "off-bridge"
  if (name ~ /^vethwe-(bridge|pcap|datapath)$/ && fault != "") print "= router-link", name, fault
  if (name == "vethwe-bridge") has_router_link = 1

  # The links of containers: those made by the plugin, then those made by weave itself.
  if (name ~ /^vethwl/) endpoint_link[substr(name, length("vethwl") + 1)] = link_state(name, fault)
  if (name !~ /^vethwepl[0-9]+$/) return
  pid = substr(name, length("vethwepl") + 1)
  id = container_of(pid)
  if (id == "") return
  link[id] = link_state(name, fault)
  addresses[id] = addresses_of(pid)
}

# Reads a line `CONTAINER ENDPOINT ADDRESS` about a container on a network of weave's plugin.
function read_endpoint(  id, size, prefix) {
  id = short_id($1)
  by_plugin[id] = 1
  addresses[id] = add(addresses[id], $3)
  # How many digits of the endpoint the link's name has depends on weave's release.
  for (size = 5; size <= 9; size++) {
    prefix = substr($2, 1, size)
    if (prefix in endpoint_link) link[id] = endpoint_link[prefix]
  }
}

# Reads `{"owned":[{"containerid":"ID","addrs":["ADDRESS",...]},...]}`.
function read_allocations(  word, count, at, id) {
  # Split at the quotes, a key is followed by `:` and then by its value.
  count = split($0, word, "\"")
  for (at = 1; at <= count; at++)
    if (word[at] == "containerid") id = short_id(word[at + 2])
    else if (word[at] ~ /^[0-9.]+\/[0-9]+$/) { allocated[id] = add(allocated[id], word[at]); hold(word[at]) }
}

# Adds a list of addresses to `is_held`, without their prefix lengths.
function hold(list,  item, count) {
  for (count = split(list, item, ","); count > 0; count--) {
    sub(/\/.*/, "", item[count])
    is_held[item[count]] = 1
  }
}

# --- Printing a container and the DNS entries, for END ---

# Whether a container has an address that weave has not allocated for it.
function has_unallocated(id,  item, count) {
  if (id in by_plugin || !known["allocated"]) return 0
  for (count = split(addresses[id], item, ","); count > 0; count--) {
    # Compare without the prefix length: search the list for `,10.32.0.7/`.
    sub(/\/.*/, "/", item[count])
    if (!(id in allocated) || !index("," allocated[id], "," item[count])) return 1
  }
  return 0
}

# Prints an attached container. A new one with a faulty link may still be attaching, so bridge.sh looks at it again.
function print_container(id,  method, is_doubtful, kind) {
  # Collect the ids for the lines that END prints.
  attached_ids = attached_ids " " id
  if (id in is_new) new_ids = new_ids " " id
  if (id in is_new && has_unallocated(id)) unallocated = unallocated " " id
  if (id in by_plugin) method = "plugin"
  else if (id in by_proxy) method = "proxy"
  else method = "attach"
  # A state with a colon is `FAULT:NAME`. The line then begins as a request instead of a fact, if the container is new.
  is_doubtful = (id in is_new) && link[id] ~ /:/
  kind = is_doubtful ? "ask-link " link[id] : "= attached-container"
  print kind, id, name_of[id], method, or_else(link[id], "?"), or_else(policy[id], "?"),
    or_else(addresses[id], "-"), known["names"] ? or_else(names[id], "-") : "?", or_else(removed_names[id], "-")
}

# Prints this peer's names in weaveDNS, and their count, which tells whether the list is whole.
function print_dns_entries(  entry, word, count, owner) {
  for (entry in entries) {
    if (++count > MAX_DNS_ENTRIES) continue
    split(entry, word, " ")
    # The owner is a container's id, or a word such as `weave:expose`.
    owner = word[1]
    if (owner ~ /^[0-9a-f]+$/) owner = short_id(owner)
    print "= dns-entry", owner, word[2], word[3]
  }
  print "= dns-entries", count + 0
}

# --- The rules: read each input section into the tables ---

{ sub(/\r$/, "") }

# A section begins, or is confirmed as complete.
$1 == "@" {
  section = $2
  begun[$2] = 1
  if (sub(/-known$/, "", $2)) known[$2] = 1
  next
}
section == "links" { read_link() }

# A name in weaveDNS: `OWNER TOMBSTONE NAME ADDRESS`. TOMBSTONE is 0 unless the name was removed.
section == "names" && NF == 4 && $3 ~ /^[^,]+\.$/ {
  id = short_id($1)
  sub(/\.$/, "", $3)
  if ($2 == 0) { names[id] = add(names[id], $3); entries[$1 " " $4 " " $3] = $4 }
  else removed_names[id] = add(removed_names[id], $3)
}

# A line of weave's log: `TIME ... ->[PEER(NICKNAME)] using sleeve|fastdp`. The last one about a peer counts.
# The section `recent-transports` repeats the lines of the last few seconds.
section ~ /transports$/ && match($0, /->\[[^(]+/) {
  peer = substr($0, RSTART + 3, RLENGTH - 3)
  if ($NF != "sleeve") sleeve_since[peer] = ""
  else if (section == "transports") sleeve_since[peer] = $1
  else sleeve_since[peer] = $1 " recent"
}

# Details of containers and networks. A line is `CONTAINER HOST-NAME` in host-names, `CONTAINER LINK MAC ...` in macs,
# `ID MAC ADDRESS...` in weave-ps, and `CONTAINER POLICY` in policies.
section == "host-names" && NF == 2 && (short_id($1) in names) { print "= host-name", short_id($1), $2 }
section == "macs" && NF >= 3 { macs[short_id($1)] = add(macs[short_id($1)], $3) }
section == "allocated" { read_allocations() }
section == "networks" { plugin_networks[$1] = 1 }
section == "endpoints" && NF == 3 { read_endpoint() }
section == "weave-ps" && $1 ~ /^[0-9a-f]+$/ { for (at = 3; at <= NF; at++) addresses[$1] = add(addresses[$1], $at) }
section == "policies" { policy[short_id($1)] = or_else($2, "no") }

# A line of `docker ps -a`: id, names, quoted command, status and networks.
section == "running" && $1 ~ /^[0-9a-f]+$/ {
  listed_name = $1
  # A container with legacy links has further names, with a slash.
  for (count = split($2, word, ","); count > 0; count--) if (word[count] !~ /\//) listed_name = word[count]
  if ($0 ~ /" (Created|Exited|Dead|Removal)[^"]*$/) { read_stopped(listed_name); next }
  running[++total] = $1
  name_of[$1] = listed_name
  if (listed_name == router) router_id = $1

  # The status follows the closing quote. Weave's proxy puts /w/w before the command.
  if ($0 ~ /" Up [^"]*second[^"]*$/) is_new[$1] = 1
  if ($3 ~ /^"\/w\/w/) by_proxy[$1] = 1
  if ($0 ~ /" Up (Less than a second|[1-4] seconds?)/) is_starting[$1] = 1
}

# --- Printing the report ---

# Returns `bridged_fastdp` (a bridge and a datapath), `fastdp` (a datapath alone), or "" (a plain bridge).
function bridge_kind() {
  if (has_datapath) return "bridged_fastdp"
  if (has_vxlan || (wants_no_bridge && !has_router_link)) return "fastdp"
  return ""
}

# Prints the bridge, the connections that have fallen back, and the connection tracking table.
function print_network(  kind, peer, count) {
  kind = bridge_kind()
  # With `fastdp`, the link `weave` is only the host's own port of a kernel switch, so it is no fault if it is down.
  if (!known["links"]) print "! bridge failed ip link"
  else if (bridge == "") print "= bridge missing"
  else print "= bridge", (kind == "fastdp" ? "up" : bridge), mtu
  if (kind != "") print "= bridge-kind", kind
  if (bridge != "" && !has_router_link && kind != "fastdp") print "= router-link vethwe-bridge missing"
  for (peer in sleeve_since) if (sleeve_since[peer] != "") print "= sleeve-since", peer, sleeve_since[peer]
  count = first_line(proc "/sys/net/netfilter/nf_conntrack_count")
  if (count != "") print "= conntrack", count, first_line(proc "/sys/net/netfilter/nf_conntrack_max")
}

# Returns why the input doesn't tell which containers are on weave, or "" if it does.
function why_containers_unknown() {
  if (!known["running"]) return "! containers unlisted"
  if (!known["links"]) return "! containers failed ip link"
  if (begun["endpoints"] && !known["endpoints"]) return "! containers failed docker network"
  # If process 1 can't be read, /proc hides other users' processes, and links can't be matched to containers.
  if (total && first_line(proc "/1/cgroup") == "") return "! containers links-hidden"
  return ""
}

# Prints the running containers. Counts them in `attached`, or lists their ids in `others` and `unlinked`.
function print_running(  at, id) {
  for (at = 1; at <= total; at++) {
    id = running[at]
    if (link[id] != "" || addresses[id] != "") {
      hold(addresses[id])
      if (++attached <= MAX_PORTS) print_container(id)
      continue
    }
    if (at <= MAX_IDS) others = others " " id
    print_unattached(id, name_of[id], (id in is_starting) ? "starting" : "running")
    # With an allocated address it has lost its link, unless it has just started and the proxy is about to attach it.
    if (!(id in allocated) || (id in by_proxy && id in is_starting)) continue
    print "= unlinked-container", id, name_of[id], allocated[id]
    unlinked = unlinked " " id
    if (id in is_new) print "ask-later"
  }
}

# Has bridge.sh check each name whose address is not in use here, since its container may just have ended.
function ask_about_foreign_names(  entry, count) {
  for (entry in entries) {
    if (entries[entry] in is_held) continue
    if (++count <= MAX_PORTS) print "ask-name", entry
  }
}

END {
  print_network()
  unknown_line = why_containers_unknown()
  if (unknown_line != "") {
    print unknown_line
    exit
  }
  print "= containers-known yes"
  print_running()

  # Stopped containers have a `policy` but no `name_of`. An id and its blank take 13 characters of the list.
  for (id in policy) if (!(id in name_of) && length(stopped) < 13 * MAX_IDS) stopped = stopped " " id
  # Names and addresses. Those of the host itself have the owner `weave:expose`.
  if (known["allocated"]) ask_about_foreign_names()
  if (begun["host-names"] && known["names"]) print_dns_entries()
  if ("weave:expose" in allocated) print "= exposed", allocated["weave:expose"]
  if (known["macs"]) print "= macs-known yes"
  for (id in macs) if (id in name_of) print "= container-mac", name_of[id], macs[id]
  # The counts and lists that were collected above.
  if (attached > MAX_PORTS) print "= unlisted-containers", attached - MAX_PORTS
  if (others != "") print "= other-containers" others
  if (stopped != "") print "= stopped-containers" stopped
  if ("weave:expose" in names) print "= exposed-names", names["weave:expose"]
  if (new_ids != "") print "= new-containers" new_ids
  if (unallocated != "") print "= unallocated-containers" unallocated
  # The stopped containers that read_stopped, in containers.awk, has collected.
  for (at = 1; at <= stopped_total; at++) {
    id = stopped_id[at]
    print_unattached(id, stopped_name[id], stopped_state[id])
  }
  # Skip these checks if weave has only just started: it needs a moment to open its ports and create its network.
  if (router_id != "" && !(router_id in is_starting)) { print_docker_faults(); print_dns_listeners() }

  # What bridge.sh must still ask Docker.
  if (unlinked != "") print "ask-unlinked" unlinked
  if (attached_ids != "") print "ask-name-servers" attached_ids
  if (maybe_failed != "") print "ask-failures" maybe_failed
}
