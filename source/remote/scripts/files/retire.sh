# Renames a file to the name of its backup, if it is still what the console has seen.
#
# Arguments: the file, id of the change, and perhaps `hidden`.
# Input:     the sha256 that the file must have (or `missing`) on one line.
# Output and exit codes: see lib/edit.sh.

file=$1 id=$2 mode=
# Any value but `hidden` is ignored: it may be the first argument of a script that the console has appended.
backup_kind=${3-}

. ./lib/edit.sh
. ./lib/flush.sh

exec </dev/null
# Refuses unless the file's sha256 is $base, from the input. Sets $real (after symlinks), its $dir, and $backup.
check_file
[ "$base" != missing ] || exit 0
# Don't overwrite a backup from an earlier step of this change.
[ ! -e "$backup" ] || backup=$backup.retired
mv -- "$real" "$backup" 2>/dev/null || refuse 65 read-only "$real"
flush "$backup" || :
