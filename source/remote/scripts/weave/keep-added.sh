# Saves the added names and exposed addresses on the host, and only then runs the script that stops weave.
#
# Arguments: state folder; then name, text and arguments of the other script, which gets the rest of the input.
# Input:     lines `expose CIDR`, `name HOLDER OWNER ADDRESS NAME`, and `sole NAME` if nobody else had that name.
#            `removed` is like `name`, for a name that stays away, and `unmasquerade` like `expose`.
#            A line `end` comes before any input for the other script.
# Exit code: 78 if the file can't be written, and weave was left alone; otherwise that of the other script.

state=$1 name=$2 script=$3
shift 3

. ./lib/reason.sh
. ./lib/keep.sh

input=$(cat)
keep added "$(printf '%s\n' "$input" | sed '/^end$/,$d')" || refuse 78 added-unwritten "$state/added"
printf '\n%s\n' "$input" | sed '1,/^end$/d' | sh -c "$script" "$name" "$@"
