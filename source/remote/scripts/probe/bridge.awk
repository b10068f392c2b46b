# Part of probe.sh: reports the state of weave's bridge, and one line for each container on weave. The bridge is the
# virtual switch on this host, to which each container is attached by a link (a network interface).
#
# This file prints the report: start reading at END, at the bottom. bridge.sh puts three more files before it:
#   bridge-input.awk  reads the input into tables such as `link` and `addresses`, and describes them
#   bridge-proc.awk   looks up processes in /proc
#   containers.awk    print_unattached, print_docker_faults and print_dns_listeners; fills the `stopped_` tables and
#                     `maybe_failed`
# Parameters after two blanks are local variables.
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
#              possible-sidecar ID                       one of those, whose network namespace could not be read
#              stopped-containers ID...
#              stopped-proxy-containers ID...            those of them that weave's proxy has created
#              reset-proof-containers ID...              for a change: they mount the proxy's /w as a volume
#              dns-upstream - ADDRESS...                 the servers to which weaveDNS forwards
#              unlisted-containers COUNT                 the attached ones beyond the first 1024
#              foreign-name OWNER ADDRESS NAME           a name that this peer has added for an address that is not on
#                                                        this host
#              dns-entry OWNER ADDRESS NAME              for a change: every name of this peer, and `host-name ID NAME`
#              host-name-removed ID SECONDS              for a change: when weave has last removed that name
#              exposed ADDRESS,...                       the host's own addresses, by `weave expose`
#              exposed-names NAME,...
#              unlisted-names yes, odd-dns-entry yes     some name is in no NAME,... list, or in no dns-entry
#              new-containers ID...                      the attached ones that have started within a minute
#              unallocated-containers ID...              those of them with an address that weave has not allocated for
#                                                        them
#            containers.awk adds more facts. These lines are requests, which bridge.sh answers:
#              ask-link, ask-name, ask-unlinked          check a faulty link, a foreign name or a missing link again
#              ask-name-servers, ask-failures            report the name servers or the failures of these containers
#              ask-later                                 give a new container time to attach
#            The line `has-data-container` spares bridge.sh's caller a second listing of the containers.

# A bridge has at most 1024 ports. The limits keep the output small enough, whatever a host says.
BEGIN {
  MAX_PORTS = 1024
  MAX_DNS_ENTRIES = 20 * MAX_PORTS
  MAX_NAME_BYTES = 100000
  MAX_IDS = 10 * MAX_PORTS
}

# --- Printing a container and the DNS entries, for END ---

# Whether a container has an address that weave has not allocated for it.
function has_unallocated(id,  item, count) {
  if (id in by_plugin || id in is_sidecar || !known["allocated"]) return 0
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
  else if (id in is_sidecar) method = "sidecar"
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
  if (has_odd_name) print "= odd-dns-entry yes"
}

# --- Printing the report ---

# Returns `bridged_fastdp` (a bridge and a datapath), `fastdp` (a datapath alone), or "" (a plain bridge).
function bridge_kind() {
  if (has_datapath) return "bridged_fastdp"
  if (has_vxlan || (wants_no_bridge && !has_router_link)) return "fastdp"
  return ""
}

# Prints how full the connection tracking table is. A host that is itself a container may not see its limit.
function print_conntrack(  prefix, count, max) {
  prefix = proc "/sys/net/netfilter/nf_conntrack_"
  count = first_line(prefix "count")
  max = first_line(prefix "max")
  if (max == "") print "! conntrack missing nf_conntrack_max"
  else if (count == "") print "! conntrack empty nf_conntrack_count"
  else print "= conntrack", count, max
}

# Prints the bridge, and the connections that have fallen back.
function print_network(  kind, peer) {
  kind = bridge_kind()
  # With `fastdp`, the link `weave` is only the host's own port of a kernel switch, so it is no fault if it is down.
  if (!known["links"]) print "! bridge failed ip link"
  else if (bridge == "") print "= bridge missing"
  else print "= bridge", (kind == "fastdp" ? "up" : bridge), mtu
  if (kind != "") print "= bridge-kind", kind
  if (bridge != "" && !has_router_link && kind != "fastdp") print "= router-link vethwe-bridge missing"
  for (peer in sleeve_since) if (sleeve_since[peer] != "") print "= sleeve-since", peer, sleeve_since[peer]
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

# Fills the set `is_sidecar` with the containers that use the link of another, and gives them its addresses.
function find_sidecars(  at, id, linked_in) {
  for (id in namespace_of) if (link[id] != "") linked_in[namespace_of[id]] = id
  for (at = 1; at <= total; at++) {
    id = running[at]
    if (link[id] != "") continue
    if (!(id in namespace_of)) { if (id in lacks_network) is_sidecar[id] = 1 }
    else if (namespace_of[id] in linked_in) {
      addresses[id] = addresses[linked_in[namespace_of[id]]]
      is_sidecar[id] = 1
    } else if (id in lacks_network) {
      # If its partner has ended, it keeps the link and the address. A restarted partner has that address, too.
      addresses[id] = addresses_of(pid_of[id])
      linked_in[namespace_of[id]] = id
    }
  }
}

# Prints the running containers. Counts them in `attached`, or lists their ids in `others` and `unlinked`.
function print_running(  at, id) {
  for (at = 1; at <= total; at++) {
    id = running[at]
    if (link[id] != "" || addresses[id] != "") {
      mark_in_use(addresses[id])
      if (++attached <= MAX_PORTS) print_container(id)
      continue
    }
    if (at <= MAX_IDS) others = others " " id
    if (at <= MAX_IDS && (id in lacks_network) && !(id in namespace_of)) print "= possible-sidecar", id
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
    if (entries[entry] in is_in_use) continue
    if (++count <= MAX_PORTS) print "ask-name", entry
  }
}

END {
  print_network()
  print_conntrack()
  unknown_line = why_containers_unknown()
  if (unknown_line != "") {
    print unknown_line
    exit
  }
  print "= containers-known yes"
  find_sidecars()
  print_running()

  # Stopped containers have a `policy` but no `name_of`. An id and its blank take 13 characters of the list.
  for (id in policy) if (!(id in name_of) && length(stopped) < 13 * MAX_IDS) stopped = stopped " " id
  # Names and addresses. Those of the host itself have the owner `weave:expose`.
  if (begun["names"] && !known["allocated"]) print "! names failed curl"
  if (known["allocated"]) ask_about_foreign_names()
  if (begun["host-names"] && known["names"]) print_dns_entries()
  if ("weave:expose" in allocated) print "= exposed", allocated["weave:expose"]
  if (known["macs"]) print "= macs-known yes"
  for (id in macs) if (id in name_of) print "= container-mac", name_of[id], macs[id]
  # The counts and lists that were collected above.
  if (attached > MAX_PORTS) print "= unlisted-containers", attached - MAX_PORTS
  if (others != "") print "= other-containers" others
  if (stopped != "") print "= stopped-containers" stopped
  if (stopped_of_proxy != "") print "= stopped-proxy-containers" stopped_of_proxy
  if (reset_proof != "") print "= reset-proof-containers" reset_proof
  if (has_unlisted_names) print "= unlisted-names yes"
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

  if (has_data_container) print "has-data-container"
  # What bridge.sh must still ask Docker.
  if (unlinked != "") print "ask-unlinked" unlinked
  if (attached_ids != "") print "ask-name-servers" attached_ids
  if (maybe_failed != "") print "ask-failures" maybe_failed
}
