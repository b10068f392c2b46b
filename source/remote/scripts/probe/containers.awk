# Part of bridge.awk, whose input and variables it shares: what keeps containers off the network, or from their name
# server.
#
# Variables: router and router_pid, the name and the process of weave's container; has_plugin, whether weave runs its
#            Docker plugin.
# Output:    unattached-container ID NAME STATE    STATE is running, starting, created or stopped
#            docker-fault stale-socket | no-network | no-data ROUTER
#            dns-listeners ADDRESS...              where the host has UDP port 53 open, in the notation of /proc/net/udp
#                                                  The list begins with `-`, so that it is never empty.
#
# From bridge-input.awk come `plugin_networks`, the set of Docker's networks that use weave's plugin, and
# `known["networks"]`, whether that set is complete. `proc` is the path of /proc, and first_line is in bridge-proc.awk.
# Awk has no local variables, so functions declare them as extra parameters, after two blanks.

# Whether a container is part of weave: the router, or one of its data containers.
function is_weaves_own(name) { return name == router || name == router "db" || index(name, router "volumes-") == 1 }

# Prints a container that is not on the weave network.
function print_unattached(id, name, state) {
  # Stopped containers may be thousands. Docker lists the newest first.
  if (!is_weaves_own(name) && ++unattached[state] <= 200) print "= unattached-container", id, name, state
}

# Whether the current line of `docker ps` has a network of weave's plugin.
# The network `weave` counts even while it is missing.
# The last field of the line is `on=NETWORK,NETWORK,...`.
function is_on_plugin_network(  count, network) {
  for (count = split(substr($NF, 4), network, ","); count > 0; count--)
    if (network[count] == "weave" || network[count] in plugin_networks) return 1
  return 0
}

# Reads a line of `docker ps` about a container that doesn't run.
# The line is `ID NAMES "COMMAND" STATUS on=NETWORKS`.
# bridge.awk prints the `stopped_` tables and `maybe_failed` at its end.
function read_stopped(name,  is_created, uses_plugin, uses_proxy) {
  if (name == router "db") has_data_container = 1
  is_created = $0 ~ /" Created[^"]*$/
  uses_plugin = is_on_plugin_network()
  stopped_id[++stopped_total] = $1
  stopped_name[$1] = name
  stopped_state[$1] = is_created && uses_plugin ? "created" : "stopped"
  # Weave's proxy puts /w/w before the command.
  uses_proxy = $3 ~ /^"\/w\/w/
  if (uses_proxy && length(stopped_of_proxy) < 13 * MAX_IDS) stopped_of_proxy = stopped_of_proxy " " $1
  # Note up to 50 containers on weave whose start may have failed.
  if (!uses_plugin && !uses_proxy) return
  # After a failed start, a container is either still `Created`, or has the exit code 126, 127, 128 or 255.
  if (!is_created && $0 !~ /" Exited \((12[678]|255)\)/) return
  if (++maybe_failed_count <= 50) maybe_failed = maybe_failed " " $1
}

# Whether weave's container has a socket of Docker that was deleted since. The kernel marks the source of such a mount.
function has_stale_socket(  file, line, field, is_stale) {
  file = proc "/" router_pid "/mountinfo"
  while ((getline line < file) > 0) {
    split(line, field)
    if (field[4] ~ /\.sock\/\/deleted$/) is_stale = 1
  }
  close(file)
  return is_stale
}

# Prints what weave lacks in Docker: a working socket, the plugin's network, or its data container.
function print_docker_faults() {
  if (has_stale_socket()) print "= docker-fault stale-socket"
  if (has_plugin && known["networks"] && !("weave" in plugin_networks)) print "= docker-fault no-network"
  if (!has_data_container) print "= docker-fault no-data", router
}

# Returns the addresses in a socket table of /proc that listen on port 53, which is 0035 in hex.
function dns_listeners(file,  line, field, list) {
  while ((getline line < file) > 0) {
    split(line, field)
    if (sub(/:0035$/, "", field[2]) && length(list) < 2000) list = list " " field[2]
  }
  close(file)
  return list
}

function print_dns_listeners() {
  if (first_line(proc "/net/udp") != "") print "= dns-listeners -" dns_listeners(proc "/net/udp") dns_listeners(proc "/net/udp6")
  else print "! container-details unreadable /proc/net/udp"
}
