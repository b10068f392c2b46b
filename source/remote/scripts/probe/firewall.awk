# Part of probe.sh: predicts from the host's firewall rules whether weave's traffic is dropped. It sends nothing, but
# simulates iptables for connections between containers (chain FORWARD), and for DNS lookups of containers and
# connections from other peers (chain INPUT). It reports a drop only if all packets of one kind are dropped.
#
# Variables: proc, the path of /proc; range, weave's address range; port, weave's port;
#            dns, the ADDRESS:PORT of weaveDNS, which containers reach over the interface docker_bridge.
# Input:     the output of probe/rules.sh.
# Output:    firewall VERDICT                        on connections between containers
#            firewall-drops-dns LINK PORT VERDICT    if INPUT drops lookups
#            firewall-dns-address ADDRESS            where the dropped lookups were going
#            firewall-drops-link tcp|udp VERDICT     if INPUT drops connections from other peers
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

# Start reading at `judge`, which calls `walk` for each chain, which calls `rule_share` for each rule. They share:
#   link (the network interface), source, destination, protocol, to_port   the simulated packets; "" means any
#   state                                                                  the conntrack state of those packets
#   rules[CHAIN, 1..size[CHAIN]]                                           the rules, as iptables-save prints them
# lib/rules.awk defines is_unfinished and without_texts.

# A share says for how many of these packets a condition or a rule holds. Shares are ordered, and `ALL - share` is the
# share of the opposite condition.
BEGIN { NONE = 0; SOME = 1; ALL = 2 }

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

# Returns the share of a network's addresses that are in a CIDR.
function address_share(cidr, network,  cidr_start, cidr_end, network_start, network_end) {
  # Packets with any address may match every CIDR but loopback.
  if (network == "") return cidr ~ /^127\./ ? NONE : SOME
  cidr_start = range_start(cidr)
  cidr_end = cidr_start + range_size(cidr)
  network_start = range_start(network)
  network_end = network_start + range_size(network)
  if (cidr_start <= network_start && network_end <= cidr_end) return ALL
  if (cidr_start < network_end && network_start < cidr_end) return SOME
  return NONE
}

# Returns the share of the packets that `-i NAME` or `-o NAME` matches. A `+` at the end is a wildcard.
# Without a `link`, the packets come from other hosts.
function link_share(name,  is_prefix) {
  if (link == "") return name == "lo" || name == "weave" || name == docker_bridge ? NONE : SOME
  if (name == link) return ALL
  is_prefix = sub(/\+$/, "", name)
  return is_prefix && substr(link, 1, length(name)) == name ? ALL : NONE
}

# Returns the share of the packets that a list of ports matches, such as `53,6783:6784`.
function port_share(list,  item, count, end, last) {
  for (count = split(list, item, ","); count > 0; count--) {
    last = split(item[count], end, ":")
    if (to_port >= end[1] + 0 && to_port <= end[last] + 0) return ALL
  }
  return NONE
}

# Returns the share of the packets that a list of conntrack states matches.
function state_share(states) {
  # If the host has a NOTRACK rule, only some of the packets may have their usual state.
  if (states ~ state) return has_notrack ? SOME : ALL
  return states ~ /UNTRACKED/ ? SOME : NONE
}

# Returns the share of the packets that one condition matches, such as `-p tcp`. An unknown one may match some.
function condition_share(option, value) {
  if (option ~ /^-[io]$/) return link_share(value)
  if (option == "-s") return address_share(value, source)
  if (option == "-d") return address_share(value, destination)
  if (option == "-p" && protocol != "") return value == protocol ? ALL : NONE
  if (option ~ /^--dports?$/ && protocol != "") return port_share(value)
  if (option ~ /^--(ct)?state$/) return state_share(value)
  if (option == "--physdev-is-bridged") return ALL
  return SOME
}

# Returns the share of the packets that a rule matches: the smallest of its conditions.
# Sets `target`, such as DROP, and `is_goto` for `-g`.
# For traffic between containers, `-A FORWARD -i weave -j DROP` gives ALL, with `-p tcp` SOME, and with `-i eth0` NONE.
function rule_share(rule,  word, count, at, smallest, share) {
  smallest = ALL
  target = is_goto = ""
  count = split(rule, word)
  for (at = 3; at <= count && target == ""; at++) {
    if (word[at] == "-j" || word[at] == "-g") {
      is_goto = word[at] == "-g"
      target = word[at + 1]
    } else if (word[at] == "--comment") {
      # Skip the comment, and overwrite it, so that a comment `!` doesn't negate the next condition.
      word[++at] = "text"
    } else if (word[at] ~ /^-/ && word[at] != "-m") {
      share = condition_share(word[at], word[at + 1])
      if (word[at - 1] == "!") share = ALL - share
      if (share < smallest) smallest = share
    }
  }
  return smallest
}

# Returns the verdict of a chain, or "" if the packets come back from it. `arriving` is the share that gets there.
# A rule that matches all packets decides. One that matches only some sets `some_pass` or `some_drop`, which turns a
# later opposite verdict into `depends`.
function walk(chain, arriving, depth,  at, matched, verdict, jump, leaves) {
  for (at = 1; at <= size[chain] && depth < 16; at++) {
    matched = rule_share(rules[chain, at])
    if (matched == NONE) continue
    if (arriving < matched) matched = arriving
    # Walking another chain overwrites `target` and `is_goto`.
    jump = target
    leaves = jump == "RETURN" || is_goto
    if (jump ~ /^(ACCEPT|NFQUEUE)$/) {
      # With NFQUEUE a program decides, so any packet may pass.
      if (matched == ALL && jump == "ACCEPT") return some_drop ? "depends" : "accepts"
      some_pass = 1
    } else if (jump ~ /^(DROP|REJECT)$/) {
      if (matched == ALL) return some_pass ? "depends" : "rule " chain " " at " " jump
      some_drop = 1
    } else if (jump in size) {
      verdict = walk(jump, matched, depth + 1)
      if (verdict != "") return verdict
    }
    # After RETURN or a goto, only the packets that didn't match go on in this chain.
    if (leaves && matched == ALL) break
    if (leaves) arriving = SOME
  }
  return ""
}

# Returns the verdict of a built-in chain for packets on the interface `on_link`, from the network `from` to the network
# `to`. `by_protocol` and `port_number` are optional, and narrow the packets to one destination port.
function judge(chain, on_link, from, to, by_protocol, port_number,  verdict) {
  link = on_link
  source = from
  destination = to
  protocol = by_protocol
  to_port = port_number + 0
  some_pass = some_drop = 0
  verdict = walk(chain, ALL, 0)
  if (verdict != "") return verdict
  # No rule has decided, so the chain's policy does.
  if (policy[":" chain] == "DROP") return some_pass ? "depends" : "policy"
  return some_drop ? "depends" : "accepts"
}

function drops_all(verdict) { return verdict ~ /^(rule|policy)/ }
function report_drop(what, verdict) { if (drops_all(verdict)) print "= firewall-drops-" what, verdict }

# The rest of the file reads the input. Each line passes through five stages, and END then runs the simulation.
#   filter   the firewall that the line belongs to: "iptables" (the host's default), "iptables-legacy", "iptables-nft",
#            "firewalld" or "nftables FAMILY TABLE". So `filter ~ /^ip/` means any kind of iptables.
#   table    the iptables table that the line belongs to, such as "nat" or "filter"
#   digest   the command that prints the checksum of all lines piped to it
BEGIN { state = "NEW"; filter = "iptables"; digest = "echo = firewall-digest $(cksum)" }

# Stage 1: join a rule that spans lines, and track the current firewall and table.
unfinished != "" { $0 = unfinished " " $0; unfinished = "" }
is_unfinished($0) { unfinished = $0; next }

# rules.sh prints `@ known` after a complete iptables-save, `@ failed PROGRAM` after an error, and a heading such as
# `@ iptables-legacy` or `@ nftables inet firewalld` before the rules of each further firewall.
# `other` is the kind of iptables, legacy or nft, that is not the host's default.
$0 == "@ known" { is_whole = 1; next }
$1 == "@" && $2 == "failed" { unjudged["unread " $3] = 1; next }
$1 == "@" && $2 ~ /^iptables-/ { other = $2 }
$1 == "@" { filter = $4 == "firewalld" ? $4 : substr($0, 3); next }
# A line such as `*filter` begins a table.
/^\*/ { table = substr($1, 2) }
# Stage 2: skip lines that change in normal operation, to keep the checksum stable. These are comments, and what Docker
# edits when a container starts: NAT, its own chains, and its PREROUTING rule for the container's address.
/^#/ { next }
table == "nat" && filter ~ /^ip/ { next }
/^(:|-A )DOCKER/ && !/^(:|-A )DOCKER-USER / { next }
/^-A PREROUTING -d [0-9.]*\/32 ! -i (lo|docker|br-)/ { next }
# Also skip the rules by which an encrypting weave drops its unencrypted packets. They change with each new link.
/^(:|-A )WEAVE-IPSEC-/ { next }
/^-A OUTPUT ! -p (esp|50) -m policy --dir out --pol none -m mark --mark 0x20000\/0x20000 -j DROP$/ { next }

# Stage 3: feed the checksum. First remove the packet counters from a policy line such as `:FORWARD DROP [12:720]`.
/^:/ { $3 = "" }
# From iptables, take the rules and DROP policies, except jumps to WEAVE-IPSEC. From nftables, take every line.
/^-A|^:.* DROP/ && !/^-A (IN|OUT)PUT -j WEAVE-IPSEC-/ || filter !~ /^ip/ { print | digest }
# Remove comments, whose words could be mistaken for options. Keep the one that identifies weave's own rule below.
/^-A/ && !/Weave Net control port/ { $0 = without_texts($0) }

# Stage 4: note three facts for later.
# Weave has put its rules into the non-default iptables. `other_has` is the suffix of the line `firewall-other`.
filter == other && /^-A FORWARD .*-o weave .*-j (WEAVE-|ACCEPT)/ && !/-i weave -o weave/ { other_has = " weave" }
# firewalld manages iptables: INPUT_direct is one of its chains.
filter == "iptables" && /^-A INPUT .*-j INPUT_direct$/ { has_firewalld = 1 }
# Some packets bypass connection tracking.
/ -j (NOTRACK|CT --notrack)/ { has_notrack = 1 }

# Stage 5: store what `judge` simulates: the table "filter" of the default iptables, without the chain OUTPUT.
filter == "iptables" && table == "filter" && $1 != ":OUTPUT" && $2 != "OUTPUT" {
  if (/^:/) policy[$1] = $2
  if ($1 == "-A") rules[$2, ++size[$2]] = without_texts($0)
  next
}
# All other rules are not simulated, so a DROP or REJECT among them marks its firewall as "unjudged". The second pattern
# exempts weave's own rules, which only protect its ports and block traffic from docker0 to the weave bridge.
tolower($0) ~ /[ \t](drop|reject)([ ;]|$)/ && !/ -i docker0 .*(--dport 678[34]|-o weave) -j DROP|Weave Net control port/ { unjudged[filter] = 1 }

END {
  if (!is_whole || unfinished != "") { print "! firewall failed iptables-save"; exit }
  # Without this setting, packets that stay on a bridge never meet iptables.
  getline is_filtered < (proc "/sys/net/bridge/bridge-nf-call-iptables")
  print is_filtered | digest
  verdict = is_filtered == 1 ? judge("FORWARD", "weave", range, range) : "accepts"
  print "= firewall", verdict

  # Lookups of containers, and links from other peers.
  if (split(dns, server, ":") == 2) {
    dns_verdict = judge("INPUT", docker_bridge, "", server[1], "udp", server[2])
    report_drop("dns " docker_bridge " " server[2], dns_verdict)
    if (drops_all(dns_verdict)) print "= firewall-dns-address", server[1]
  }
  report_drop("link tcp", judge("INPUT", "", "", "", "tcp", port))
  report_drop("link udp", judge("INPUT", "", "", "", "udp", port))

  # The later packets of a connection must pass, too.
  state = "ESTABLISHED"
  if (verdict == "accepts" && is_filtered == 1 && judge("FORWARD", "weave", range, range) != "accepts") verdict = "depends"
  if (verdict == "depends" || dns_verdict == "depends") unjudged["iptables"] = 1
  for (filter in unjudged) print "= firewall-unjudged", filter
  if (size["ufw-before-input"]) print "= firewall-ufw yes"
  if (has_firewalld) print "= firewall-firewalld yes"
  if (other != "") print "= firewall-other", other other_has
  fflush()
  close(digest)
}
