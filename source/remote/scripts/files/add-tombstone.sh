# Adds a tombstone in the state `marked`. There is one for each peer name and change, so a second call changes nothing.
#
# Arguments:  state folder; name, address and nickname of the dead peer; id of the change; address of the peer that runs
#             rmpeer.
# Exit code:  see lib/tombstones.sh. It refuses if another change may have run rmpeer for this peer, or our own mark
#             names another host

state=$1 name=$2 address=$3 nickname=$4 run=$5 on=$6

. ./lib/tombstones.sh

mkdir -p -- "$state" || fail

# Look at the peer's existing tombstones. awk exits with 10 if ours is there already, 11 on a conflict, and 12 if ours
# can be added. The codes start at 10, since awk and the shell use 1 and 2 for errors.
# $old is the file's content. Fields: 1 peer name, 5 change id, 6 host that runs rmpeer, 7 `marked` or `begun`.
print_lines "$old" | awk -v name="$name" -v run="$run" -v on="$on" '$1 != name { next }
$5 == run { if ($6 == on) ours = 1; else clash = 1; next }
$7 != "marked" { clash = 1 }
END { exit clash ? 11 : ours ? 10 : 12 }'
case $? in
12) ;;
10) exit 0 ;;
11) refuse 78 mark-conflict "$name" ;;
*) fail ;;
esac

# Append our tombstone. `save` replaces the file by $text.
now=$(date +%s)
case $now in '' | *[!0-9]*) now=0 ;; esac
text=$(print_lines "$old" && printf '%s\n' "$name $address $nickname $now $run $on marked")
save
