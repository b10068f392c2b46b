# Part of firewall.awk: simulates what the rules of iptables do with one kind of packets.
#
# iptables tries the rules of a chain in order. The first ACCEPT, DROP or REJECT that matches decides. A rule may also
# jump to another chain. If no rule decides, the policy of the built-in chain does.
#
# The simulation follows a whole set of packets at once, such as "all from one container to another". So a rule matches
# NONE, SOME or ALL of them, which is called its "share". For that set, in a chain FORWARD with the policy ACCEPT:
#   -A FORWARD -i eth0 -j DROP           matches NONE, and the verdict is `accepts`
#   -A FORWARD -i weave -p tcp -j DROP   matches SOME, and the verdict is `depends`
#   -A FORWARD -i weave -j DROP          matches ALL, and the verdict is `rule FORWARD 1 DROP`
#
# Start reading at `simulate`, at the end. It calls walk_chain for each chain, which calls rule_share for each rule.
# `simulate` describes the packets in these globals, where "" means any:
#   link (the network interface), source, destination, protocol, to_port
# firewall.awk provides these:
#   rules[CHAIN, 1..rule_count[CHAIN]]  the rules, as iptables-save prints them
#   policy[":" CHAIN]                   the policy of a built-in chain
#   state                               the packets' state in connection tracking (conntrack): NEW or ESTABLISHED
#   has_notrack                         whether some rule exempts packets from connection tracking
#   docker_bridge                       the name of Docker's bridge
# Parameters after two blanks are local variables.

# Shares are ordered, and `ALL - share` is the share of the opposite condition.
BEGIN { NONE = 0; SOME = 1; ALL = 2 }

# Returns the address of a CIDR as a number.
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
function walk_chain(chain, arriving, depth,  at, matched, verdict, jump, leaves) {
  for (at = 1; at <= rule_count[chain] && depth < 16; at++) {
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
    } else if (jump in rule_count) {
      verdict = walk_chain(jump, matched, depth + 1)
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
function simulate(chain, on_link, from, to, by_protocol, port_number,  verdict) {
  link = on_link
  source = from
  destination = to
  protocol = by_protocol
  to_port = port_number + 0
  some_pass = some_drop = 0
  verdict = walk_chain(chain, ALL, 0)
  if (verdict != "") return verdict
  # No rule has decided, so the chain's policy does.
  if (policy[":" chain] == "DROP") return some_pass ? "depends" : "policy"
  return some_drop ? "depends" : "accepts"
}
