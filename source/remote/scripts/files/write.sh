# Replaces or creates a file, if it is still what the console has seen.
#
# Arguments: the file, id of the change, the mode (see lib/write.sh), and perhaps `hidden`.
# Input:     the sha256 that the file must have (or `missing`), and the number of bytes, each on a line. Then the
#            content.
# Output and exit codes: see lib/edit.sh.

file=$1 id=$2 mode=$3
# `hidden` makes the backup a dotfile. Any other value is ignored: it may be the first argument of a script that the
# console has appended.
backup_kind=${4-}

. ./lib/write.sh

write_file
