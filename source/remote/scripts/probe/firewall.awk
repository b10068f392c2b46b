# Part of probe.sh: follows a new connection between two containers through the FORWARD chain, and a lookup in weaveDNS
# through INPUT.
#
# Variables: proc, the path of /proc; range, weave's address range; test_range, the addresses of the traffic test;
#            dns, the ADDRESS:PORT of weaveDNS, which containers reach over the link docker_bridge.
# Input:     the output of `iptables-save -t filter`, then `end` if it succeeded.
# Output:    `firewall VERDICT`, and `firewall-drops-test yes` if only the packets of the traffic test are dropped. VERDICT is
#            `accepts`, `depends` (on the port, say), `policy` (no rule accepts, and the policy is DROP), or `rule CHAIN NUMBER TARGET`.
#            `firewall-drops-dns LINK PORT` if lookups are dropped. The rules themselves stay on the host.

function range_start(cidr,  part) {
  split(cidr, part, /[.\/]/)
  return ((part[1] * 256 + part[2]) * 256 + part[3]) * 256 + part[4]
}

function range_size(cidr,  part) { return split(cidr, part, "/") == 2 ? 2 ^ (32 - part[2]) : 1 }

# A condition, and so a rule, holds for all of the packets (2), for some (1), or for none (0).
function covers(cidr, network,  from, start) {
  if (network == "") return 1
  from = range_start(cidr)
  start = range_start(network)
  if (from <= start && start + range_size(network) <= from + range_size(cidr)) return 2
  return from < start + range_size(network) && start < from + range_size(cidr)
}

function names_link(name) { return name == link || (sub(/\+$/, "", name) && substr(link, 1, length(name)) == name) ? 2 : 0 }

# Returns for which of the packets that `judge` describes a rule holds. Sets `target` and `is_goto`.
function matches(rule,  word, count, at, all, one, is_negated) {
  all = 2
  target = ""
  count = split(rule, word)
  for (at = 3; at <= count && target == ""; at++) {
    is_negated = word[at - 1] == "!"
    if (word[at] == "-j" || word[at] == "-g") { is_goto = word[at] == "-g"; target = word[at + 1]; continue }
    if (word[at] !~ /^-/ || word[at] == "-m" || word[at] == "--comment") continue
    if (word[at] ~ /^-[io]$/) one = names_link(word[at + 1])
    else if (word[at] ~ /^-[sd]$/) one = covers(word[at + 1], word[at] == "-s" ? source : destination)
    else if (word[at] == "-p" && udp_port != "") one = word[at + 1] == "udp" ? 2 : 0
    else if (word[at] == "--dport" && udp_port != "" && word[at + 1] ~ /^[0-9]+$/) one = word[at + 1] == udp_port ? 2 : 0
    else if (word[at] ~ /^--(ct)?state$/) one = word[at + 1] ~ /NEW/ ? 2 : 0
    else if (word[at] == "--physdev-is-bridged") one = 2
    else one = 1
    if (is_negated) one = 2 - one
    if (one < all) all = one
  }
  return all
}

# Returns the verdict of a chain, or "" if the packets come back from it. `share` is 1 if only some of them get there.
function walk(chain, share, depth,  at, one, verdict, jump, leaves) {
  for (at = 1; at <= size[chain] && depth < 16; at++) {
    if (!(one = matches(rules[chain, at]))) continue
    if (share < one) one = share
    jump = target
    leaves = jump == "RETURN" || is_goto
    if (jump ~ /^(ACCEPT|NFQUEUE)$/) {
      if (one == 2 && jump == "ACCEPT") return "accepts"
      some_pass = 1
    } else if (jump ~ /^(DROP|REJECT)$/) {
      if (one == 2) return some_pass ? "depends" : "rule " chain " " at " " jump
    } else if (jump in size && (verdict = walk(jump, one, depth + 1)) != "") return verdict
    if (leaves && one == 2) break
    if (leaves) share = 1
  }
  return ""
}

# Returns the verdict of a built-in chain on the packets on a link from one network to another; with a port, only on UDP to it.
function judge(chain, on, from, to, port,  verdict) {
  link = on; source = from; destination = to; udp_port = port; some_pass = 0
  verdict = walk(chain, 2, 0)
  return verdict != "" ? verdict : policy[":" chain] != "DROP" ? "accepts" : some_pass ? "depends" : "policy"
}

/^:/ { policy[$1] = $2 }
$1 == "-A" { gsub(/"([^"\\]|\\.)*"/, "text"); rules[$2, ++size[$2]] = $0 }
$0 == "end" { is_whole = 1 }

END {
  if (!is_whole) { print "! firewall failed iptables-save"; exit }
  # Without this setting, packets that stay on a bridge never meet iptables.
  getline is_filtered < (proc "/sys/net/bridge/bridge-nf-call-iptables")
  verdict = is_filtered == 1 ? judge("FORWARD", "weave", range, range) : "accepts"
  print "= firewall", verdict
  if (is_filtered == 1 && verdict ~ /^(accepts|depends)$/ && judge("FORWARD", "weave", test_range, test_range) ~ /^(rule|policy)/)
    print "= firewall-drops-test yes"
  if (split(dns, server, ":") == 2 && judge("INPUT", docker_bridge, "", server[1], server[2]) ~ /^(rule|policy)/)
    print "= firewall-drops-dns", docker_bridge, server[2]
}
