# Part of traffic/trace.sh: turns the kernel's trace, and the counters of iptables, into one line for each rule that has
# dropped packets.
#
# There are two sources. The trace of nftables names each rule that a test packet meets (report_trace). The counters
# only show which DROP and REJECT rules have matched any packet since the last report (report_counters).
#
# Variables: host    the prefix of commands that run on the host
#            modern  the name of the host's iptables program for nf_tables
#            ends    the addresses of the containers under test, with commas
#            asker   the address from which they send DNS lookups, or `-`
#            peers   the addresses of the other weave hosts, with commas
# Input:     the output of `nft -a monitor trace`, mixed with `@ start METHOD TOOL...` (whose counters to read),
#            `@ report` and `@ end`.
# Output:    for the start `method METHOD`, and `counts` if it reads counters. For a report, with `-` for none:
#              drop PACKETS COUNT TOOL FAMILY TABLE CHAIN ENTRY HOOK SIGNS FILE RULE
#                PACKETS  ping, tcp, lookup or link (between weave's routers); `?` for a counter, which can't tell
#                ENTRY    the chain by which the packets have entered the table, or DOCKER-USER if they have passed it
#                SIGNS    who manages the table, such as `ufw,docker,`; for firewalld's own table, its active zones
#                FILE     the file that defines the table, with `%20` for a blank
#                RULE     `policy`, or the rule's text
#            Each answer ends with `done`. It has `failed PROGRAM` if counters can't be read.
#
# lib/rules.awk defines is_unfinished and without_texts.

# Runs a command on the host, fills the array `list` with its lines, and returns their number.
# As usual in awk, the parameters after two blanks are local variables.
function read_lines(command, list,  line, count) {
  command = host command " 2>/dev/null"
  while ((command | getline line) > 0) {
    if (count && is_unfinished(list[count])) list[count] = list[count] " " line
    else list[++count] = line
  }
  close(command)
  return count
}

# Whether the name of a table or chain is safe to use in a command.
function is_name(text) { return text ~ /^[A-Za-z0-9_][A-Za-z0-9_.\/+-]*$/ }
function is_listed(items, item) { return index("," items ",", "," item ",") > 0 }
function or_none(text) { return text == "" ? "-" : text }

# Recognizes the manager of a table by a typical rule: `ufw,` for `-A ufw-before-input ...`. Returns "" for other rules.
function sign_of(line) {
  line = without_texts(line)
  if (line ~ /-A (IN|OUT)PUT -j WEAVE-IPSEC-/) return "ipsec,"
  if (line ~ /-A ufw-before-input /) return "ufw,"
  if (line ~ /-A INPUT .*-j INPUT_direct/) return "firewalld,"
  return line ~ /-A FORWARD .*-j DOCKER-USER/ ? "docker," : ""
}

# Appends the sign of a rule to the list `signs`, unless it is empty or listed already: `ufw,` may become `ufw,docker,`.
function add_sign(signs, line) { return index(signs, sign_of(line)) ? signs : signs sign_of(line) }

# Prints the `drop` line for a rule whose counter has risen. To find ENTRY and HOOK, `top` climbs from the rule's chain
# through `parent` up to the built-in chain, for example from DOCKER-USER to FORWARD.
# The global `jumps_followed`, which report_counters resets, guards against an endless loop.
function print_counted_drop(tool, table, chain, rule, dropped, signs, parent,  top, entry) {
  for (top = chain; (table, top) in parent && jumps_followed++ < 1000; top = parent[table, top])
    if (top == "DOCKER-USER") entry = top
  if (entry == "") entry = top
  print "drop ?", dropped, tool, "ip", table, chain, entry, tolower(top), or_none(signs), "-", rule
}

# Reads the packet counters from `TOOL-save -c`, and prints each dropping rule whose counter has risen since the last
# call. With `is_first` it only records the counters. KEY is a rule's table, chain, text, and a number for duplicates.
#   counter[TOOL, KEY]    the rule's packet count at the last call (global)
#   drops[KEY]            how many packets the rule has dropped since then
#   parent[TABLE, CHAIN]  the chain from which packets have jumped to CHAIN since then
#   signs[TABLE]          the SIGNS field for the table
function report_counters(tool, is_first,  line, count, at, table, word, rule, key, seen, total, rise, parent, drops, signs, chain) {
  split("", parent)
  count = read_lines(tool "-save -c 2>/dev/null; echo $?", line)
  # The last line is the exit code. 127, not installed, is an error only for the host's default iptables.
  if (line[count] != "0" && (line[count] != "127" || tool == "iptables")) print "failed", tool "-save"
  for (at = 1; at <= count; at++) {
    if (line[at] ~ /^\*/) table = substr(line[at], 2)
    split(line[at], word)
    # 1. Parse a policy, `:FORWARD DROP [12:720]`, or a rule, `[12:720] -A FORWARD ...`. Here `total` is 12 packets.
    if (line[at] ~ /^:/ && word[2] == "DROP") {
      chain = substr(word[1], 2)
      rule = "policy"
      total = substr(word[3], 2) + 0
    } else if (word[2] == "-A") {
      chain = word[3]
      rule = substr(line[at], length(word[1]) + 2)
      total = substr(word[1], 2) + 0
    } else continue
    signs[table] = add_sign(signs[table], rule)
    # 2. Compare the rule's counter with that of the last call. `seen` numbers identical rules.
    key = table SUBSEP chain SUBSEP rule
    # These are two statements, since busybox before 1.34 takes `SUBSEP (...)` for a function call.
    seen[key]++
    key = key SUBSEP seen[key]
    rise = total - counter[tool, key]
    counter[tool, key] = total
    if (rise <= 0 || is_first) continue
    # 3. The counter has risen: the rule has either dropped packets, or may have sent them on by `-j` or `-g CHAIN`.
    if (line[at] ~ /^:| -j (DROP|REJECT)( --reject-with [a-z-]*)?$/) drops[key] = rise
    else if (match(line[at], / -[jg] [^ ]*$/)) parent[table, substr(line[at], RSTART + 4)] = chain
  }

  # 4. Print the drops, now that all jumps and signs are known. word[1] to word[3] are table, chain and rule.
  jumps_followed = 0
  for (key in drops) {
    split(key, word, SUBSEP)
    print_counted_drop(tool, word[1], word[2], word[3], drops[key], signs[word[1]], parent)
  }
}

# Returns the position of a rule in a chain of iptables, or 0. It lists the whole table, since nft's
# command line doesn't take every chain name that iptables allows.
function position_of(table, chain, handle,  line, count, at, is_inside, position) {
  count = read_lines("nft -a list table ip " table, line)
  for (at = 1; at <= count; at++) {
    if (line[at] ~ /^\tchain /) is_inside = index(line[at], "\tchain " chain " {") == 1
    # Count the chain's rules up to the one with this handle, which is nft's id of a rule.
    else if (is_inside && line[at] ~ / # handle [0-9]+$/) {
      position++
      if (line[at] ~ " " handle "$") return position
    }
  }
  return 0
}

# Returns the file that defines a table of nftables. The backups of editors and package managers define nothing.
function file_of(table,  file, count, at) {
  count = read_lines("grep -rlsE '^[^#]*table +([a-z]+ +)?" table "( |$)' /etc/nftables.conf /etc/sysconfig/nftables.conf /etc/nftables /etc/nftables.d", file)
  # Stop at the first file that is no backup. If there is none, `at` ends past the list, where file[at] is "".
  for (at = 1; at <= count; at++) if (file[at] !~ /([~#]|\.(bak|old|orig|sw[op]|rpm[a-z]+|dpkg-[a-z]+))$/) break
  gsub(/ /, "%20", file[at])
  return file[at]
}

# Prints a drop of the trace. The trace shows all rules in nft's syntax. For a rule made by iptables, this prints
# instead the rule at the same position in `iptables -S`.
# `base` is the base chain that the packet was passing, and `handle` is nft's id of the rule, or 0 for a policy.
function report_trace(packets, family, table, chain, base, entry, handle, rule,  line, count, at, position, signs, hook) {
  # Case 1: the base chain has a name that iptables uses, so look the rule up in iptables.
  if (family == "ip" && base ~ /^(PREROUTING|INPUT|FORWARD|OUTPUT|POSTROUTING)$/) {
    position = position_of(table, chain, handle)
    count = read_lines(modern " -t " table " -S", line)
    for (at = 1; at <= count; at++) {
      signs = add_sign(signs, line[at])
      # Count down through the rules of this chain, and take the text of the one at `position`.
      if (index(line[at], "-A " chain " ") != 1) continue
      position--
      if (position == 0) rule = line[at]
    }
    # If iptables lists nothing, the table is not one of its own after all.
    if (count) {
      print "drop", packets, 1, modern, family, table, chain, entry, tolower(base), or_none(signs), "-", rule
      return
    }
  }

  # Case 2: a rule of nftables itself. Find the hook of its base chain: `input` in `type filter hook input ...`.
  count = read_lines("nft -t list chain " family " " table " " base, line)
  for (at = 1; at <= count && hook == ""; at++) if (match(line[at], / hook [a-z]+/)) hook = substr(line[at], RSTART + 6, RLENGTH - 6)
  # For firewalld, SIGNS are the active zones: the first word of each line that is not indented.
  count = table == "firewalld" ? read_lines("firewall-cmd --get-active-zones", line) : 0
  for (at = 1; at <= count; at++) if (match(line[at], /^[^ ]+/)) signs = signs substr(line[at], 1, RLENGTH) ","
  print "drop", packets, 1, "nft", family, table, chain, entry, or_none(hook), or_none(signs), or_none(file_of(table)), rule
}

# Returns the kind of the packet in this line of the trace; "" if somebody else traces it.
function packets_of(  at, of_ends, of_peers) {
  # The trace may omit the addresses of ARP, so go by the interface. ARP counts as `ping` on one of weave's (vethw...)
  # or if no lookups are tested. Otherwise it is on Docker's bridge, and counts as `lookup`.
  if (index($0, " arp operation ")) return asker == "-" || $0 ~ /if "vethw(ctest|e|l)/ ? "ping" : "lookup"
  # Count the known addresses among the fields after `packet:`.
  for (at = 8; at <= NF; at++) {
    if ($at == asker) return "lookup"
    if (is_listed(ends, $at)) of_ends++
    if (is_listed(peers, $at)) of_peers++
  }
  # A packet between two containers under test is `tcp` or `ping`. One from or to another host is weave's `link`.
  if (of_ends > 1) return $0 ~ / tcp sport / ? "tcp" : "ping"
  return of_peers ? "link" : ""
}

# The main program starts by joining broken lines: a traced rule spans several if its comment has a line break.
# Until `(verdict ...)` ends the rule, its text is held in `unfinished`, and put in front of the next line.
unfinished != "" && !/^(trace id |@ (report|end)$)/ { $0 = unfinished " " $0 }
{ unfinished = "" }
$1 == "trace" && $7 == "rule" && !/\(verdict [^ ]+( [^ ]+)?\) *$/ { unfinished = $0; next }

# The lines of the trace, with awk's field numbers:
#   $1    $2 $3 $4     $5    $6    $7
#   trace id ID FAMILY TABLE CHAIN packet: ...                         a packet enters a base chain, such as FORWARD
#   trace id ID FAMILY TABLE CHAIN rule TEXT # handle N (verdict ...)  a rule matches it
#   trace id ID FAMILY TABLE CHAIN policy VERDICT                      the chain's policy decides
# Remember each packet's kind and base chain by its trace id, $3. Collect the rules that drop it in `traced`,
# whose key holds the first seven arguments of report_trace.
$1 == "trace" && $7 == "packet:" { packets[$3] = packets_of(); base[$3] = entry[$3] = $6; next }
$1 == "trace" && packets[$3] != "" && is_name($5) && is_name(base[$3]) {
  if ($6 == "DOCKER-USER") entry[$3] = $6
  if ($7 == "policy" && $8 == "drop") { handle = 0; rule = "policy" }
  else if ($7 == "rule" && match($0, / # handle [0-9]+ \(verdict drop\) *$/)) {
    handle = substr($0, RSTART + length(" # handle ")) + 0
    rule_start = index($0, " rule ") + length(" rule ")
    rule = substr($0, rule_start, RSTART - rule_start)
    sub(/counter packets [0-9]+ bytes [0-9]+/, "counter", rule)
  } else next
  traced[packets[$3], $4, $5, $6, base[$3], entry[$3], handle] = rule
}

# All that follows is for the requests of trace.sh.
$1 != "@" { next }
$2 == "end" { exit }
$2 == "start" {
  print "method", $3
  for (at = 4; at <= NF; at++) { tools[$at] = 1; print "counts" }
}

# Answer a start or a report, and forget the reported drops.
{
  is_start = $2 == "start"
  for (tool in tools) report_counters(tool, is_start)
  for (key in traced) {
    split(key, part, SUBSEP)
    report_trace(part[1], part[2], part[3], part[4], part[5], part[6], part[7], traced[key])
  }
  split("", traced)
  print "done"
  fflush()
}
