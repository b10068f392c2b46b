# Part of probe.sh: removes known secrets from an error. A program may quote a part of one, or escape its punctuation,
# so each run of four or more letters and digits goes, too. A word that errors have anyway goes only beside its
# neighbour in the secret: a gap in a well-known sentence would betray it.
#
# Input:  the error on the first line, then the secrets.
# Output: the error.

function remove_text(secret,  at, done) {
  while (at = index(error, secret)) {
    done = done substr(error, 1, at - 1) "\001"
    error = substr(error, at + length(secret))
  }
  error = done error
}

function is_usual(word) {
  return tolower(word) ~ /^(weave(db|r)?|docker|daemon|container|network|router?|bridge|peers?|host|port|address|data(base)?|file|open|error|invalid|unable|version|client|driver|memory|size)$/
}

# Removes two pieces that follow each other. The punctuation between them may be escaped, as in `%2D` or `\x2d`.
function remove_pair(first, second) {
  if (first != "" && second != "") gsub("(" first "|\001)([^A-Za-z0-9][ux]?[0-9A-Fa-f]*)+" second, "\001", error)
}

NR == 1 {
  # The level and the time of weave's log quote nothing.
  if (match($0, /^[A-Z]+: [0-9\/]+ [0-9:.]+ /)) shown = substr($0, 1, RLENGTH)
  error = substr($0, length(shown) + 1)
  next
}
$0 != "" { secrets[++count] = $0; remove_text($0) }

END {
  for (i = 1; i <= count; i++) {
    pieces = split(secrets[i], piece, /[^A-Za-z0-9]+/)
    for (j = 1; j < pieces; j++) if (is_usual(piece[j]) || is_usual(piece[j + 1])) remove_pair(piece[j], piece[j + 1])
    for (j = 1; j <= pieces; j++) if (length(piece[j]) >= 4 && !is_usual(piece[j])) remove_text(piece[j])
  }
  # What is left of a word with a secret may be a short piece of it. Some versions of mawk miss a match that begins
  # with an empty `[^ =]*`, so each side has its own pattern.
  gsub(/[^ =]+\001/, "\001", error)
  gsub(/\001[^ ]*/, "(removed)", error)
  print shown error
}
