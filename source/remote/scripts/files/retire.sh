# Deletes the environment file of a host that has left, if it is still what the console has seen, and all backups.
#
# Arguments: the file, then the other files by which weave starts.
# Input:     the sha256 that the file must have on one line, or `missing` to delete only backups.
# Output and exit codes: see lib/edit.sh.

file=$1
id= mode= backup_kind=

. ./lib/edit.sh
. ./lib/backups.sh

exec </dev/null
find_backups "$@"
if [ "$base" != missing ]; then
  # Refuses unless the file's sha256 is $base, from the input. Sets $real, the file after symlinks.
  check_file
  rm -f -- "$real" 2>/dev/null || refuse 65 read-only "$real"
fi
delete_backup() { rm -f -- "$1" 2>/dev/null || refuse 70 backup-stays "$1"; }
each_backup delete_backup
