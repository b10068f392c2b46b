# Part of probe.sh: removes known secrets from an error. A program may quote a part of one, or escape its punctuation,
# so each run of four or more letters and digits goes, too.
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

NR == 1 { error = $0; next }
$0 != "" { secrets[++count] = $0; remove_text($0) }

END {
  for (i = 1; i <= count; i++) {
    pieces = split(secrets[i], piece, /[^A-Za-z0-9]+/)
    for (j = 1; j <= pieces; j++) if (length(piece[j]) >= 4) remove_text(piece[j])
  }
  # What is left of a word with a secret may be a short piece of it.
  gsub(/[^ =]*\001[^ ]*/, "(removed)", error)
  print error
}
