# Reads and replaces the file of tombstones, $state/reclaimed. Each line is a mark that a dead peer is being removed:
#
#   PEER-NAME ADDRESS NICKNAME UNIX-TIME CHANGE-ID ADDRESS-THAT-RUNS-RMPEER marked|begun
#
# Needs:      $state.
# Sets:       $old, the content of the file.
# Exit code:  78 if the file can't be written, or the marks don't allow to go on. The file is then unchanged.

. ./lib/flush.sh
. ./lib/reason.sh

exec </dev/null
umask 077
file=$state/reclaimed new=$state/.reclaimed.new

# Removes the unfinished new file, and exits.
fail() { rm -f -- "$new"; refuse 78 marks-unwritten "$file"; }

# print_lines TEXT: prints the text with a line end, or nothing if it is empty.
print_lines() { [ -z "$1" ] || printf '%s\n' "$1"; }

# Replaces the file by $text, in one rename.
# The new file is read back first, since a write to a full disk may look successful.
save() {
  print_lines "$text" 2>/dev/null >"$new"
  [ -f "$new" ] && [ "$(cat -- "$new")" = "$text" ] || fail
  flush "$new"
  mv -f -- "$new" "$file" || fail
  flush "$file"
}

old=
[ ! -e "$file" ] || old=$(cat -- "$file") || fail
