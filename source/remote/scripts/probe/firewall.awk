# Part of probe.sh: predicts from the host's firewall rules whether weave's traffic is dropped. It sends nothing, but
# simulates iptables for connections between containers (chain FORWARD), and for DNS lookups of containers and
# connections from other peers (chain INPUT). It reports a drop only if all packets of one kind are dropped.
#
# Variables: proc, the path of /proc; range, weave's address range; port, weave's port;
#            dns, the ADDRESS:PORT of weaveDNS, which containers reach over the interface docker_bridge.
# Input:     the output of probe/rules.sh.
# Output:    no-docker-rules                         as the first line, if a table of iptables lacks Docker's rules
#            firewall VERDICT                        on connections between containers
#            firewall-drops-dns LINK PORT VERDICT    if INPUT drops lookups
#            firewall-dns-address ADDRESS            where the dropped lookups were going
#            firewall-drops-link tcp|udp VERDICT     if INPUT drops connections from other peers
#            firewall-unjudged KIND [FAMILY TABLE]   for each filter that may drop packets of containers
#            firewall-unjudged unread PROGRAM        if the program has failed to list its rules
#            firewall-other TOOL [weave]             if the host has tables of both kinds of iptables; with `weave` if
#                                                    weave's rules are in those that it doesn't use
#            firewall-needs weave|added              beside firewall-other, if FORWARD would drop all packets of containers
#                                                    without the rule of a weave, or without copies that somebody added
#            firewall-firewalld yes                  if firewalld uses iptables
#            firewall-misprints yes                  if the host's iptables-save omits parts of weave's rules
#            firewall-ufw yes
#            firewall-digest CHECKSUM                of all rules. The rules themselves stay on the host.
#
# VERDICT is `accepts`, `depends` (on the port, say), `policy` (no rule accepts, and the policy is DROP),
# or `rule CHAIN NUMBER TARGET`.

# This file reads the rules and prints the results. `simulate` comes with firewall-simulate.awk, and is_unfinished and
# without_texts with lib/rules.awk.

function drops_all(verdict) { return verdict ~ /^(rule|policy)/ }
# A site may name Docker's bridges freely. So a link counts unless it, or the address on it, is known to be something else.
function may_be_docker_bridge(link_name, address) {
  if (link_name ~ /^(eth|en|wl|bond|team|vlan|wg|tun|tailscale|weave)/) return 0
  return address_share(address, range == "" ? "10.32.0.0/12" : range) == NONE
}
function report_drop(what, verdict) { if (drops_all(verdict)) print "= firewall-drops-" what, verdict }
# Takes up to `count` rules out of a chain that accept all packets between containers. Returns whether FORWARD then drops them.
function drops_without(chain, count,  at) {
  for (at = rule_count[chain]; at > 0 && count > 0; at--)
    if (rules[chain, at] == "-A " chain " -i weave -o weave -j ACCEPT") { rules[chain, at] = ""; count-- }
  return drops_all(simulate("FORWARD", "weave", range, range))
}

# A weave that writes to the other kind of iptables won't renew its rules in this one. This spoils `rules`, so it comes last.
function report_needed_rule() {
  state = "NEW"
  rule_count["WEAVE-EXPOSE"] = 0
  if (has_weave_rules && drops_without("FORWARD", 1)) print "= firewall-needs weave"
  else if (drops_without("FORWARD", 99) || drops_without("DOCKER-USER", 99)) print "= firewall-needs added"
}

# Each line of the input passes through five stages, and END then runs the simulation.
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
$0 == "@ known" { is_input_complete = 1; next }
$0 == "@ misprints" { is_misprinted[filter] = 1; next }
$1 == "@" && $2 == "failed" { unjudged["unread " $3] = 1; next }
$1 == "@" && $2 ~ /^iptables-/ { other = $2 }
$1 == "@" { filter = $4 == "firewalld" ? $4 : substr($0, 3); next }
# A line such as `*filter` begins a table.
/^\*/ { table = substr($1, 2) }

/^-A .* -j DOCKER/ { has_docker_rules[table] = 1 }
# With its backend nftables, Docker has a table of its own. That concerns only Docker's bridges.
filter ~ / docker-bridges$/ { has_docker_rules["filter"] = has_docker_rules["nat"] = 1; next }

# Stage 2: skip lines that change in normal operation, to keep the checksum stable. These are comments, and what Docker
# edits when a container starts: NAT, its own chains, and its PREROUTING rule for the container's address.
/^#/ { next }
table == "nat" && filter ~ /^ip/ { next }
/^(:|-A )DOCKER/ && !/^(:|-A )DOCKER-USER / { next }
/^-A PREROUTING -d [0-9.]*\/32 ! -i (lo|docker|br-)/ { next }
table == "raw" && /^-A PREROUTING -d [0-9.]*\/32 ! -i [^ ]* -j DROP$/ && may_be_docker_bridge($7, $4) { next }
# Also skip the rules by which an encrypting weave drops its unencrypted packets. They change with each new link.
/^(:|-A )WEAVE-IPSEC-/ { next }
/^-A OUTPUT ! -p (esp|50) -m policy --dir out --pol none -m mark --mark 0x20000\/0x20000 -j DROP$/ { next }

# Stage 3: feed the checksum. First remove the packet counters from a policy line such as `:FORWARD DROP [12:720]`.
/^:/ { $3 = "" }
# From iptables, take the rules and DROP policies, except jumps to WEAVE-IPSEC. From nftables, take every line.
/^-A|^:.* DROP/ && !/^-A (IN|OUT)PUT -j WEAVE-IPSEC-/ || filter !~ /^ip/ { print | digest }
# Remove comments, whose words could be mistaken for options. Keep the one that identifies weave's own rule below.
/^-A/ && !/Weave Net control port/ { $0 = without_texts($0) }

# Stage 4: note some facts for later.
# Weave has put its rules into the non-default iptables. `other_has` is the suffix of the line `firewall-other`.
filter == other && /^-A FORWARD .*-o weave .*-j (WEAVE-|ACCEPT)/ && !/-i weave -o weave/ { other_has = " weave" }
# This or an earlier weave has put its rules into the default iptables.
filter == "iptables" && /^-A FORWARD .*-j WEAVE-EXPOSE$/ { has_weave_rules = 1 }
# firewalld manages iptables: INPUT_direct is one of its chains.
filter == "iptables" && /^-A INPUT .*-j INPUT_direct$/ { has_firewalld = 1 }
# Some packets bypass connection tracking.
/ -j (NOTRACK|CT --notrack)/ { has_notrack = 1 }

# Stage 5: store what `simulate` simulates: the table "filter" of the default iptables, without the chain OUTPUT.
filter == "iptables" && table == "filter" && $1 != ":OUTPUT" && $2 != "OUTPUT" {
  if (/^:/) policy[$1] = $2
  if ($1 == "-A") rules[$2, ++rule_count[$2]] = without_texts($0)
  next
}
# All other rules are not simulated, so a DROP or REJECT among them marks its firewall as "unjudged". The second pattern
# exempts weave's own rules, which only protect its ports and block traffic from docker0 to the weave bridge.
tolower($0) ~ /[ \t](drop|reject)([ ;]|$)/ && !/ -i docker0 .*(--dport 678[34]|-o weave) -j DROP|Weave Net control port/ { unjudged[filter] = 1 }

END {
  if (!is_input_complete && is_misprinted["iptables"]) { print "! firewall misprints"; exit }
  if (!is_input_complete || unfinished != "") { print "! firewall failed iptables-save"; exit }
  if (!has_docker_rules["filter"] || !has_docker_rules["nat"]) print "no-docker-rules"
  # Without this setting, packets that stay on a bridge never meet iptables.
  getline is_bridge_filtered < (proc "/sys/net/bridge/bridge-nf-call-iptables")
  print is_bridge_filtered | digest
  verdict = is_bridge_filtered == 1 ? simulate("FORWARD", "weave", range, range) : "accepts"
  print "= firewall", verdict

  # Lookups of containers, and links from other peers.
  if (split(dns, server, ":") == 2) {
    dns_verdict = simulate("INPUT", docker_bridge, "", server[1], "udp", server[2])
    report_drop("dns " docker_bridge " " server[2], dns_verdict)
    if (drops_all(dns_verdict)) print "= firewall-dns-address", server[1]
  }
  report_drop("link tcp", simulate("INPUT", "", "", "", "tcp", port))
  report_drop("link udp", simulate("INPUT", "", "", "", "udp", port))

  # The later packets of a connection must pass, too.
  state = "ESTABLISHED"
  if (verdict == "accepts" && is_bridge_filtered == 1 && simulate("FORWARD", "weave", range, range) != "accepts") verdict = "depends"
  if (verdict == "depends" || dns_verdict == "depends") unjudged["iptables"] = 1
  for (filter in unjudged) print "= firewall-unjudged", filter
  if (rule_count["ufw-before-input"]) print "= firewall-ufw yes"
  if (is_misprinted["iptables"]) print "= firewall-misprints yes"
  if (has_firewalld) print "= firewall-firewalld yes"
  if (other != "") print "= firewall-other", other other_has
  if (other != "" && is_bridge_filtered == 1 && !drops_all(verdict)) report_needed_rule()
  fflush()
  close(digest)
}
