# Part of bridge.awk: reads the output of `ip link`, Docker and weave into tables, which bridge.awk then prints.
#
# The input has sections. Each begins with `@ NAME`, and `@ NAME-known` follows if its command has succeeded:
#   @ links
#   9: vethwepl4711@if8: <BROADCAST,UP> mtu 1376 qdisc noqueue master weave ...
#   @ links-known
#
# A container is attached by a pair of virtual network interfaces (links), whose host end is a port of the bridge
# `weave`. Weave names that end `vethweplPID`, and its Docker plugin names it `vethwlENDPOINT`. So the example is the
# healthy link of the container with the process 4711.
#
# Start reading at "The rules". container_of and addresses_of come with bridge-proc.awk, and read_stopped with
# containers.awk. Parameters after two blanks are local variables.

# The tables. ID is a container's short id, and lists are separated by commas.
#   begun[SECTION], known[SECTION]  the section has started; it was read completely
#   running[1..total], name_of[ID]  the ids of the running containers, and their names
#   link[ID]                        `ok`, or `FAULT:NAME` such as `down:vethwepl4711`
#   endpoint_link[ENDPOINT]         the same for the plugin's links, by the start of Docker's endpoint id
#   addresses[ID], allocated[ID]    the addresses that the container has; those that weave has allocated for it
#   names[ID], removed_names[ID]    its names in weaveDNS
#   removed_at[ID, NAME]            when a name was last removed, in seconds since 1970
#   entries["OWNER ADDRESS NAME"]   the address of each name in weaveDNS
#   by_plugin, by_proxy             sets of ids: how the container was attached
#   lacks_network                   the set of ids that have no network in Docker
#   namespace_of[ID], pid_of[ID]    its network namespace and process; read only if some container lacks a network
#   is_new, is_starting             sets of ids: up for less than a minute; for less than 5 s
#   is_in_use                       the set of addresses that a container has, or that weave has allocated here
#   policy[ID]                      Docker's restart policy, also of stopped containers

# --- General helpers ---

# Returns a comma-separated list with one more item, unless it has that item already or is too long.
function add_to_list(list, item) {
  if (list == "") return item
  if (length(list) > 500 || index("," list ",", "," item ",")) return list
  return list "," item
}

# Adds a name to those of a container, or notes that the list is not whole. A list can't hold a name with a comma.
function add_name(id, name) {
  if ((id, name) in is_listed) return
  is_listed[id, name] = 1
  # Each container keeps its first name, however many the others have.
  if (name ~ /,/ || (id in names) && (name_bytes += length(name)) > MAX_NAME_BYTES) has_unlisted_names = 1
  else if (id in names) names[id] = names[id] "," name
  else names[id] = name
}

function short_id(id) { return substr(id, 1, 12) }
function or_else(text, instead) { return text == "" ? instead : text }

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
  addresses[id] = add_to_list(addresses[id], $3)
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
    else if (word[at] ~ /^[0-9.]+\/[0-9]+$/) { allocated[id] = add_to_list(allocated[id], word[at]); mark_in_use(word[at]) }
}

# Adds a list of addresses to `is_in_use`, without their prefix lengths.
function mark_in_use(list,  item, count) {
  for (count = split(list, item, ","); count > 0; count--) {
    sub(/\/.*/, "", item[count])
    is_in_use[item[count]] = 1
  }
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
section == "gaps" { print }
section == "links" { read_link() }

# The servers to which weaveDNS forwards: `upstream [ADDRESS...]`.
section == "names" && /^upstream \[.*\]$/ { print "= dns-upstream -", substr($0, 11, length($0) - 11); next }
# A name in weaveDNS: `OWNER TOMBSTONE NAME ADDRESS`. TOMBSTONE is 0 unless the name was removed.
section == "names" && NF == 4 && $3 ~ /.\.$/ {
  id = short_id($1)
  sub(/\.$/, "", $3)
  if ($2 == 0) { add_name(id, $3); entries[$1 " " $4 " " $3] = $4 }
  else if ($3 !~ /,/) {
    removed_names[id] = add_to_list(removed_names[id], $3)
    if ($2 > removed_at[id, tolower($3)]) removed_at[id, tolower($3)] = $2
  }
}
# A name with a blank.
section == "names" && NF > 4 && $2 == 0 { has_odd_name = 1 }

# A line of weave's log: `TIME ... ->[PEER(NICKNAME)] using sleeve|fastdp`. The last one about a peer counts.
# The section `recent-transports` repeats the lines of the last few seconds.
section ~ /transports$/ && match($0, /->\[[^(]+/) {
  peer = substr($0, RSTART + 3, RLENGTH - 3)
  if ($NF != "sleeve") sleeve_since[peer] = ""
  else if (section == "transports") sleeve_since[peer] = $1
  else sleeve_since[peer] = $1 " recent"
}

# Details of containers and networks. A line is `CONTAINER HOST-NAME` in host-names, `CONTAINER LINK MAC ...` in macs,
# `ID MAC ADDRESS...` in weave-ps, and `CONTAINER POLICY [w=TYPE]` in policies, with the type of its mount at /w.
section == "host-names" && NF == 2 && ((short_id($1) in names) || $2 ~ /\../) {
  id = short_id($1)
  print "= host-name", id, $2
  sub(/\.+$/, "", $2)
  if ((id, tolower($2)) in removed_at) print "= host-name-removed", id, removed_at[id, tolower($2)]
}
section == "macs" && NF >= 3 { macs[short_id($1)] = add_to_list(macs[short_id($1)], $3) }
section == "allocated" { read_allocations() }
section == "networks" { plugin_networks[$1] = 1 }
section == "endpoints" && NF == 3 { read_endpoint() }
section == "weave-ps" && $1 ~ /^[0-9a-f]+$/ { for (at = 3; at <= NF; at++) addresses[$1] = add_to_list(addresses[$1], $at) }
section == "policies" {
  if ($NF == "w=volume" && length(reset_proof) < 13 * MAX_IDS) reset_proof = reset_proof " " short_id($1)
  sub(/ w=.*/, "")
  policy[short_id($1)] = or_else($2, "no")
}

# A line is `CONTAINER PID` in processes, and `INODE /proc/PID/net/dev` in namespaces.
section == "processes" { container_with[proc "/" $2 "/net/dev"] = short_id($1); pid_of[short_id($1)] = $2 }
section == "namespaces" && ($2 in container_with) { namespace_of[container_with[$2]] = $1 }

# A line of `docker ps -a`: id, names, quoted command, status and networks.
section == "running" && $1 ~ /^[0-9a-f]+$/ {
  listed_name = $1
  # A container with legacy links has further names, with a slash.
  for (count = split($2, word, ","); count > 0; count--) if (word[count] !~ /\//) listed_name = word[count]
  if ($0 ~ /" (Created|Exited|Dead|Removal)[^"]*$/) { read_stopped(listed_name); next }
  running[++total] = $1
  name_of[$1] = listed_name
  if (listed_name == router) router_id = $1
  if ($NF == "on=") lacks_network[$1] = 1

  # The status follows the closing quote. Weave's proxy puts /w/w before the command.
  if ($0 ~ /" Up [^"]*second[^"]*$/) is_new[$1] = 1
  if ($3 ~ /^"\/w\/w/) by_proxy[$1] = 1
  if ($0 ~ /" Up (Less than a second|[1-4] seconds?)/) is_starting[$1] = 1
}
