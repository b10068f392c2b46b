# Writes the part of a change's saved state that this host keeps beside the lock record, if that record is ours.
#
# Arguments:  state folder.
# Input:      the start of our record, the lines of the file, and `end`.
# Exit codes: 0 if the file was written; otherwise it is as before.

state=$1

. ./lib/keep.sh

IFS= read -r prefix && [ -n "$prefix" ] || exit 1
input=$(cat)
[ "$(printf '%s\n' "$input" | tail -n 1)" = end ] && IFS= read -r record <"$state/lock.json" || exit 1
case $record in "$prefix"*) ;; *) exit 1 ;; esac
keep applications "$(printf '%s\n' "$input" | sed '$d')"
