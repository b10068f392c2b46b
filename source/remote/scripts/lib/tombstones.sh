# Reads and replaces the file of tombstones, $state/reclaimed. Each line is a mark that a dead peer is being removed:
#
#   PEER-NAME ADDRESS NICKNAME UNIX-TIME CHANGE-ID ADDRESS-THAT-RUNS-RMPEER marked|begun
#
# Needs:      $state, and $suffix, which is added to error messages.
# Sets:       $old, the content of the file.
# Exit codes: 74  the file could not be written, and is unchanged
#             78  the marks don't allow to go on, and are unchanged

exec </dev/null
umask 077
file=$state/reclaimed new=$state/.reclaimed.new

# abort CODE PROBLEM: removes the new file, and exits.
abort() {
  rm -f -- "$new"
  printf '%s\n' "$file $2 is what it was.$suffix" >&2
  exit "$1"
}
fail() { abort 74 "could not be written: is the disk full, or read-only? It"; }
conflict() { abort 78 "$1: it"; }

# print_lines TEXT: prints the text with a line end, or nothing if it is empty.
print_lines() { [ -z "$1" ] || printf '%s\n' "$1"; }

# Replaces the file by $text, in one rename. The new file is read back first, since a write to a full disk may look successful.
save() {
  print_lines "$text" 2>/dev/null >"$new"
  [ -f "$new" ] && [ "$(cat -- "$new")" = "$text" ] || fail
  sync -- "$new" 2>/dev/null || sync
  mv -f -- "$new" "$file" || fail
  sync -- "$state" 2>/dev/null || sync
}

old=
[ ! -e "$file" ] || old=$(cat -- "$file") || fail
