# Removes all tombstones of some peers.
#
# Arguments: state folder, peer names.
# Exit code: 78 if the file could not be written.

state=$1
shift

# Sets $file and its content $old, and defines `save`, which replaces the file by $text.
. ./lib/tombstones.sh

[ -e "$file" ] || exit 0

# Keep the lines whose first word is none of the names.
text=$(print_lines "$old" | awk -v names=" $* " 'index(names, " " $1 " ") == 0') || fail
save
