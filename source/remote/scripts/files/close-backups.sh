# Leaves the backups of earlier changes to root alone. One may have the mode of its file, and a password.
# It never fails: status reports a backup that stays open.
#
# Arguments: the files by which weave starts.

. ./lib/backups.sh

# An edit that was killed may have left a backup that is a hard link of its file.
close_backup() { [ "$1" -ef "${1%.weave-console-*}" ] || { chmod -- 600 "$1"; chown -- 0 "$1"; } || :; }

find_backups "$@"
[ -z "$backups" ] || each_backup close_backup 2>/dev/null
