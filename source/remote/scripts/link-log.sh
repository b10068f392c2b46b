# Reads from weave's log which peer was linked at which address. Changes nothing.
#
# Arguments: unit, how many lines of the log to read, and the name of weave's container if it has another than `weave`.
# Output:    between a first and a last line, `= link TIME IP:PORT NAME(NICKNAME)` for the first and the last mention
#            of each peer at each address.
# Exit code: 0. If Docker fails, runs out of time or leaves out the end of the log, the last line is missing.
#
# shellcheck disable=SC2086 # $timeout is split into words on purpose.

unit=$1 lines=$2 container=${3:-weave}

export LC_ALL=C
exec 2>/dev/null </dev/null

# Defines `export_settings UNIT FILE`, which exports the unit's variables, such as DOCKER_HOST.
. ./lib/export-settings.sh
. ./lib/docker.sh

# The console sets $slowness for a slow host.
timeout=
if command -v timeout >/dev/null; then timeout="timeout $((4 * ${slowness:-1}))"; fi

export_settings "$unit" ''
printf '\n%s\n' 'weave-console-links 1'
read_log() { gated $timeout docker logs -t --tail "$1" "$container" 2>&1; }
# From 27.4, Docker stops at a damaged entry and reports success. So the log must reach the time of its newest line.
# A line is `TIME INFO: DATE TIME ->[IP:PORT|NAME(NICKNAME)]: TEXT`. Other peers can write into TEXT, so only the start
# of a line counts.
{ read_log 1 && echo begin && read_log "$lines" && echo complete; } | awk '
  !hasBegun { hasBegun = $0 == "begin"; if (/^[0-9]+-/) awaited = $1; next }
  /^[0-9]+-/ && $1 >= awaited { awaited = "" }
  { isComplete = $0 == "complete" }
  match($0, /^[^ ]+ [A-Z]+: [0-9\/]+ [0-9:.]+ ->\[[^ |]+\|[0-9a-f:]+\(/) {
    address = substr($5, 4, index($5, "|") - 4)
    peer = substr($0, index($0, "|") + 1, 300)
    if (!index(peer, ")]: ")) next
    peer = substr(peer, 1, index(peer, ")]: "))
    ip = address; sub(/:[0-9]+$/, "", ip)
    key = ip " " peer
    last[key] = $1 " " address " " peer
    if (!(key in first)) { first[key] = last[key]; keys[++count] = key }
  }
  END {
    for (at = count > 500 ? count - 499 : 1; at <= count; at++) print "= link " first[keys[at]] "\n= link " last[keys[at]]
    if (isComplete && awaited == "") print "weave-console-links 1 end"
  }'
