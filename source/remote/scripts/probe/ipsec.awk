# Part of probe.sh: judges, for each link that weave calls encrypted, the rules on which that rests over fast datapath.
# The kernel encrypts only the packets that these rules mark, and weave doesn't notice when they are gone.
#
# Variables: port, the UDP port of fast datapath; is_from_weave, 1 if the rules were listed in weave's container.
# Input:     weave's /status/connections, a line `@ iptables`, and then the output of probe/rules.sh.
# Output:    `STATE IP:PORT` for each link, with a state of host/facts/ipsec.ts. Or `elsewhere`, if the rules are not
#            whole, but weave may write to a kind of iptables that the input lacks.
#
# rule_share comes with firewall-simulate.awk, and is_unfinished and without_texts with lib/rules.awk.

function address_after(option,  at) {
  for (at = 3; at < NF; at++) if ($at == option) return substr($(at + 1), 1, index($(at + 1), "/") - 1)
}

# Whether a rule above the jump to weave's chain accepts all VXLAN to this address.
function is_bypassed(tool, ip,  at) {
  destination = ip
  for (at = 1; at <= early_count[tool]; at++) if (rule_share(early[tool, at]) == ALL) return 1
  return 0
}

# Whether the packets of a link get to its rule in a chain. Both kinds of iptables apply, but each only as a whole.
function applies(chain, ip,  tool) {
  for (tool in tools) {
    if (!((tool, chain) in is_entered) || !((tool, chain, ip) in has_rule)) continue
    if (chain == GUARD || (tool, chain "-MARK") in sets_mark) return tool
  }
  return ""
}

function link_state(ip, transport,  tool) {
  tool = applies(OUT, ip)
  if (tool == "") return transport == "sleeve" && is_prepared ? "unset" : "unmarked"
  if (is_bypassed(tool, ip)) return "bypassed"
  if (applies(GUARD, ip) == "") return "unguarded"
  return applies(IN, ip) == "" ? "unrecognized" : "whole"
}

BEGIN { OUT = "mangle WEAVE-IPSEC-OUT"; IN = "mangle WEAVE-IPSEC-IN"; GUARD = "filter WEAVE-IPSEC-IN"; protocol = "udp"; to_port = port + 0 }

unfinished != "" { $0 = unfinished " " $0; unfinished = "" }
is_unfinished($0) { unfinished = $0; next }

$1 == "@" && $2 == "known" { listed["iptables"] = 1 }
$1 == "@" && $2 ~ /^iptables/ { tool = $2; tools[tool] = 1 }
tool == "" && $2 ~ /^[0-9.]+:[0-9]+$/ && $3 " " $4 == "established encrypted" { links[++link_count] = $2; transports[link_count] = $5 }
/^\*/ { table = substr($1, 2); listed[tool] = 1 }
/^:WEAVE/ { has_weave_chain = 1 }
$1 != "-A" { next }

{ $0 = without_texts($0) }
$2 == "OUTPUT" && table == "mangle" && $NF ~ /^(ACCEPT|RETURN)$/ && !((tool, OUT) in is_entered) { early[tool, ++early_count[tool]] = $0 }
/^-A (INPUT -j WEAVE-IPSEC-IN|OUTPUT -j WEAVE-IPSEC-OUT) *$/ { is_entered[tool, table " " $4] = 1 }
/^-A WEAVE-IPSEC-(IN|OUT)-MARK -j MARK / { sets_mark[tool, table " " $2] = 1 }
/^-A WEAVE-IPSEC-OUT .*-j WEAVE-IPSEC-OUT-MARK/ { has_rule[tool, table " " $2, address_after("-d")] = 1 }
/^-A WEAVE-IPSEC-IN .*-j (WEAVE-IPSEC-IN-MARK|DROP)/ { has_rule[tool, table " " $2, address_after("-s")] = 1 }

END {
  for (tool in tools) {
    # Weave writes these two at its start, and those of a link when it comes up.
    if ((tool, OUT) in is_entered && (tool, OUT "-MARK") in sets_mark) is_prepared = 1
    if (!(tool in listed)) has_unlisted = 1
  }
  if (link_count && !is_prepared && (has_unlisted || !has_weave_chain) && !is_from_weave) { print "elsewhere"; exit }
  for (at = 1; at <= link_count; at++) print link_state(substr(links[at], 1, index(links[at], ":") - 1), transports[at]), links[at]
}
