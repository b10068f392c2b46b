# Removes the lock record, if it is the expected one.
#
# Arguments: state folder, kind of the expected record.
# Input:     one line each: the value that goes with the kind, a line for `lock.log` (or empty).
# Output and exit codes: see lib/lock-record.sh.

state=$1 record=$1/lock.json kind=$2

# Defines `compare`, and `end WORD CODE`, which prints the result and exits.
. ./lib/lock-record.sh

command -v flock >/dev/null || end no-flock 69
IFS= read -r value && IFS= read -r note || end guarded 75
[ -e "$state" ] || end differs 73
# Exits unless the record matches $kind and $value, and keeps other writers out until this script ends.
compare
[ -z "$note" ] || printf "%s\n" "$note" >>"$state/lock.log"
rm -f -- "$record" || end failed 74
end swapped 0
