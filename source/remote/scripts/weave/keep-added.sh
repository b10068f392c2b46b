# Saves the added names and exposed addresses on the host, and only then runs the script that stops weave.
#
# Arguments: state folder; then name, text and arguments of the other script, which gets no input.
# Input:     lines `expose CIDR`, `name HOLDER OWNER ADDRESS NAME`, and `sole NAME` if nobody else had that name.
# Exit code: 78 if the file can't be written, and weave was left alone; otherwise that of the other script.

state=$1 name=$2 script=$3
shift 3

. ./lib/reason.sh
. ./lib/added.sh

save_added "$(cat)" || refuse 78 added-unwritten "$state/added"
exec sh -c "$script" "$name" "$@" </dev/null
