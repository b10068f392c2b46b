# Part of probe.sh: says what a reading of the host's rules can tell. It follows a new connection between two containers
# through iptables' chain FORWARD, and a lookup and a new link of weave through INPUT. It names a drop only if that hits
# every such packet.
#
# Variables: proc, the path of /proc; range, weave's address range; port, weave's port;
#            dns, the ADDRESS:PORT of weaveDNS, which containers reach over the link docker_bridge.
# Input:     the output of probe/rules.sh.
# Output:    firewall VERDICT                        on connections between containers
#            firewall-drops-dns LINK PORT VERDICT    if INPUT drops lookups
#            firewall-dns-address ADDRESS            where the dropped lookups were going
#            firewall-drops-link tcp|udp VERDICT     if INPUT drops weave's links
#            firewall-unjudged KIND [FAMILY TABLE]   for each filter that may drop packets of containers
#            firewall-unjudged unread PROGRAM        if the program has failed to list its rules
#            firewall-other TOOL [weave]             if the host has tables of both kinds of iptables; with `weave` if
#                                                    weave's rules are in those that it doesn't use
#            firewall-firewalld yes                  if firewalld uses iptables
#            firewall-ufw yes
#            firewall-digest CHECKSUM                of all rules. The rules themselves stay on the host.
#
# VERDICT is `accepts`, `depends` (on the port, say), `policy` (no rule accepts, and the policy is DROP),
# or `rule CHAIN NUMBER TARGET`.

# `judge` describes the packets to follow in globals, where "" means any: link, source, destination, protocol and
# to_port. `state` is their conntrack state. `walk` then goes through rules[CHAIN, 1..size[CHAIN]].
# lib/rules.awk defines is_unfinished and without_texts.

# Returns the address of a CIDR as a number. As usual in awk, the parameters after two blanks are local variables.
function range_start(cidr,  part) {
  split(cidr, part, /[.\/]/)
  return ((part[1] * 256 + part[2]) * 256 + part[3]) * 256 + part[4]
}

# Returns the number of addresses in a CIDR. It loops, since some builds of busybox have no powers.
function range_size(cidr,  part, count) {
  count = 1
  if (split(cidr, part, "/") == 2) while (part[2]++ < 32) count *= 2
  return count
}

# The next four functions return a share: a condition, and so a rule, holds for all of the packets (2), for some (1),
# or for none (0). This one returns the share of a network's addresses that are in a CIDR.
function covers(cidr, network,  from, start) {
  # A comparison yields 1 (some) or 0 (none). Packets with any address may match every CIDR but loopback.
  if (network == "") return cidr !~ /^127\./
  from = range_start(cidr)
  start = range_start(network)
  if (from <= start && start + range_size(network) <= from + range_size(cidr)) return 2
  return from < start + range_size(network) && start < from + range_size(cidr)
}

# Returns the share of the packets that `-i NAME` or `-o NAME` matches. A `+` at the end is a wildcard.
# Without a `link`, the packets come from other hosts.
function names_link(name) {
  if (link == "") return name != "lo" && name != "weave" && name != docker_bridge
  return name == link || (sub(/\+$/, "", name) && substr(link, 1, length(name)) == name) ? 2 : 0
}

# Returns the share of the packets that a list of ports matches, such as `53,6783:6784`.
function names_port(list,  item, count, end, last) {
  for (count = split(list, item, ","); count > 0; count--) {
    last = split(item[count], end, ":")
    if (to_port >= end[1] + 0 && to_port <= end[last] + 0) return 2
  }
  return 0
}

# Returns the share of the packets that a rule matches. Sets `target`, such as DROP, and `is_goto` for `-g`.
# For traffic between containers, `-A FORWARD -i weave -j DROP` gives 2, with `-p tcp` 1, and with `-i eth0` 0.
function matches(rule,  word, count, at, all, one, is_negated) {
  all = 2
  target = is_goto = ""
  count = split(rule, word)
  for (at = 3; at <= count && target == ""; at++) {
    is_negated = word[at - 1] == "!"
    if (word[at] == "-j" || word[at] == "-g") { is_goto = word[at] == "-g"; target = word[at + 1]; continue }
    if (word[at] !~ /^-/ || word[at] == "-m") continue
    if (word[at] == "--comment") { word[++at] = "text"; continue }
    # `one` is the share of this condition, "some" if it is unknown. The rule's share is the smallest of them.
    if (word[at] ~ /^-[io]$/) one = names_link(word[at + 1])
    else if (word[at] ~ /^-[sd]$/) one = covers(word[at + 1], word[at] == "-s" ? source : destination)
    else if (word[at] == "-p" && protocol != "") one = word[at + 1] == protocol ? 2 : 0
    else if (word[at] ~ /^--dports?$/ && protocol != "") one = names_port(word[at + 1])
    # If the host has a NOTRACK rule, only some of the packets may have their usual state.
    else if (word[at] ~ /^--(ct)?state$/) one = word[at + 1] ~ state ? 2 - has_notrack : word[at + 1] ~ /UNTRACKED/
    else if (word[at] == "--physdev-is-bridged") one = 2
    else one = 1
    if (is_negated) one = 2 - one
    if (one < all) all = one
  }
  return all
}

# Returns the verdict of a chain, or "" if the packets come back from it. `share` is 1 if only some of them get there.
# A rule that matches all packets decides. One that matches only some sets `some_pass` or `some_drop`, which turns a
# later opposite verdict into `depends`. `one` is the share of the packets that reach and match the current rule.
function walk(chain, share, depth,  at, one, verdict, jump, leaves) {
  for (at = 1; at <= size[chain] && depth < 16; at++) {
    if (!(one = matches(rules[chain, at]))) continue
    if (share < one) one = share
    jump = target
    leaves = jump == "RETURN" || is_goto
    if (jump ~ /^(ACCEPT|NFQUEUE)$/) {
      if (one == 2 && jump == "ACCEPT") return some_drop ? "depends" : "accepts"
      some_pass = 1
    } else if (jump ~ /^(DROP|REJECT)$/) {
      if (one == 2) return some_pass ? "depends" : "rule " chain " " at " " jump
      some_drop = 1
    # A jump to another chain.
    } else if (jump in size && (verdict = walk(jump, one, depth + 1)) != "") return verdict
    # After RETURN or a goto, only the packets that didn't match go on in this chain.
    if (leaves && one == 2) break
    if (leaves) share = 1
  }
  return ""
}

# Returns the verdict of a built-in chain on the packets on a link from one network to another; with a protocol, on
# those to a port.
function judge(chain, on, from, to, by, number,  verdict) {
  link = on; source = from; destination = to; protocol = by; to_port = number + 0; some_pass = some_drop = 0
  if ((verdict = walk(chain, 2, 0)) != "") return verdict
  # No rule has decided, so the chain's policy does.
  return policy[":" chain] == "DROP" ? (some_pass ? "depends" : "policy") : some_drop ? "depends" : "accepts"
}

# Prints a verdict if it says that all such packets are dropped.
function report_drop(what, verdict) { if (verdict ~ /^(rule|policy)/) print "= firewall-drops-" what, verdict }

# `filter` is the firewall whose rules are being read. Lines that are piped to `digest` go into the checksum.
BEGIN { state = "NEW"; filter = "iptables"; digest = "echo = firewall-digest $(cksum)" }

# Join a rule that spans lines.
unfinished != "" { $0 = unfinished " " $0; unfinished = "" }
is_unfinished($0) { unfinished = $0; next }

# The `@` lines of rules.sh say whose rules follow, or which program has failed.
$0 == "@ known" { is_whole = 1; next }
$1 == "@" && $2 == "failed" { unjudged["unread " $3] = 1; next }
$1 == "@" && $2 ~ /^iptables-/ { other = $2 }
$1 == "@" { filter = $4 == "firewalld" ? $4 : substr($0, 3); next }
# A line such as `*filter` begins a table.
/^\*/ { table = substr($1, 2) }
# Skip comments, and the rules that Docker changes with each container that starts, to keep the checksum stable.
/^#/ || table == "nat" && filter ~ /^ip/ || /^(:|-A )DOCKER/ && !/^(:|-A )DOCKER-USER / || /^-A PREROUTING -d [0-9.]*\/32 ! -i (lo|docker|br-)/ { next }
# Also skip the rules by which an encrypting weave drops its unencrypted packets. They change with each new link.
/^(:|-A )WEAVE-IPSEC-/ || /^-A OUTPUT ! -p (esp|50) -m policy --dir out --pol none -m mark --mark 0x20000\/0x20000 -j DROP$/ { next }

# Add the rules to the checksum, without the packet counters of the chains.
/^:/ { $3 = "" }
/^-A|^:.* DROP/ && !/^-A (IN|OUT)PUT -j WEAVE-IPSEC-/ || filter !~ /^ip/ { print | digest }
/^-A/ && !/Weave Net control port/ { $0 = without_texts($0) }

# Note the signs of weave's rules in the other iptables, of firewalld, and of untracked connections.
filter == other && /^-A FORWARD .*-o weave .*-j (WEAVE-|ACCEPT)/ && !/-i weave -o weave/ { other_has = " weave" }
filter == "iptables" && /^-A INPUT .*-j INPUT_direct$/ { has_firewalld = 1 }
/ -j (NOTRACK|CT --notrack)/ { has_notrack = 1 }

# Keep the policies and rules of the table `filter` for `judge`.
filter == "iptables" && table == "filter" && $1 != ":OUTPUT" && $2 != "OUTPUT" {
  if (/^:/) policy[$1] = $2
  if ($1 == "-A") rules[$2, ++size[$2]] = without_texts($0)
  next
}
# Any other rule that drops makes its firewall "unjudged". Weave's own rules don't count: they keep containers from its
# ports and from Docker's bridge.
tolower($0) ~ /[ \t](drop|reject)([ ;]|$)/ && !/ -i docker0 .*(--dport 678[34]|-o weave) -j DROP|Weave Net control port/ { unjudged[filter] = 1 }

END {
  if (!is_whole || unfinished != "") { print "! firewall failed iptables-save"; exit }
  # Without this setting, packets that stay on a bridge never meet iptables.
  getline is_filtered < (proc "/sys/net/bridge/bridge-nf-call-iptables")
  print is_filtered | digest
  verdict = is_filtered == 1 ? judge("FORWARD", "weave", range, range) : "accepts"
  print "= firewall", verdict

  # Lookups of containers, and links from other peers.
  if (split(dns, server, ":") == 2) report_drop("dns " docker_bridge " " server[2], lookups = judge("INPUT", docker_bridge, "", server[1], "udp", server[2]))
  if (lookups ~ /^(rule|policy)/) print "= firewall-dns-address", server[1]
  report_drop("link tcp", judge("INPUT", "", "", "", "tcp", port))
  report_drop("link udp", judge("INPUT", "", "", "", "udp", port))

  # The later packets of a connection must pass, too.
  state = "ESTABLISHED"
  if (verdict == "accepts" && is_filtered == 1 && judge("FORWARD", "weave", range, range) != "accepts") verdict = "depends"
  if (verdict == "depends" || lookups == "depends") unjudged["iptables"] = 1
  for (filter in unjudged) print "= firewall-unjudged", filter
  if (size["ufw-before-input"]) print "= firewall-ufw yes"
  if (has_firewalld) print "= firewall-firewalld yes"
  if (other != "") print "= firewall-other", other other_has
  fflush()
  close(digest)
}
