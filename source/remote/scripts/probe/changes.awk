# Sums up lock.log, with a line for each of the last 100 changes of members or files, in the order of the log:
#
#   ID KIND OUTCOME TARGET NEW-HOSTS ADDRESSES PEER-NAME
#
# Lists have commas, and `-` stands for nothing. A force unlock has the id of the change that it ends.
# Quotes in the text of a note are escaped, so that no text can pass for a field.

function field(name,    value) {
  if (!match($0, "\"" name "\":(\"[^\" ]+\"|[[][^] ]+)")) return "-"
  value = substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
  gsub(/["[]/, "", value)
  return value
}

# A note that was only half written has no line end, so the next one follows it on the same line.
{ while (torn = index(substr($0, 2), "{\"did\":")) $0 = substr($0, torn + 1) }

/^[{].*[}]$/ {
  id = field("id")
  procedure = field("procedure")
  if (procedure == "break-lock") { outcome[id] = "given-up"; next }
  if (procedure ~ /^(restart|upgrade|prime|wipe)/) next
  if (!(id in kind)) {
    order[++count] = id
    kind[id] = procedure
    hosts[id] = field("target") " " field("newHosts") " " field("addresses") " " field("peerName")
  }
  outcome[id] = field("outcome")
}

END {
  for (at = count > 100 ? count - 99 : 1; at <= count; at++) {
    id = order[at]
    print id, kind[id], outcome[id], hosts[id]
  }
}
