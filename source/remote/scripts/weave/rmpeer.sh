# Takes over the addresses of a dead peer. Weave would also do that to a live peer, so this first checks that weave doesn't see it.
#
# Arguments:  those of lib/weave-setup.sh, then: state folder, name of the dead peer, id of the change, address of this host.
# Output:     weave's.
# Exit codes: 74  the tombstone could not be written, and rmpeer didn't run
#             77  weave sees the peer or doesn't say whom it sees, and rmpeer didn't run
#             78  our tombstone is missing or another one is in the way, and rmpeer didn't run
#             otherwise weave's

. ./lib/weave-setup.sh

state=$1 name=$2 run=$3 on=$4

# This prints a line `NAME(NICKNAME)` for each known peer, and indented lines for links. While weave isn't ready (503),
# for example if the dead peer owned all addresses, it prints them on stderr and exits with 1.
peers=$("$weave" status peers </dev/null 2>&1)
case $peers in
*??:??:??:??:??:??'('*) ;;
*)
  echo 'weave status peers does not tell whom weave sees on this host: rmpeer was not run.' >&2
  exit 77
  ;;
esac
case "
$peers" in
*"
$name("*)
  echo "weave on this host sees $name again: it lives, and rmpeer was not run." >&2
  exit 77
  ;;
esac

# Set our tombstone, which must name this host, to `begun`.
suffix=' rmpeer was not run.'
. ./lib/tombstones.sh
[ -e "$file" ] || conflict "is not there"
# The answers are 10 and more, since awk and the shell use 1 and 2 for errors.
text=$(print_lines "$old" | awk -v name="$name" -v run="$run" -v on="$on" '
$1 == name && $5 == run { if ($6 == on) ours = 1; else clash = 1; $7 = "begun" }
$1 == name && $5 != run && $7 != "marked" { clash = 1 }
{ print }
END { exit clash ? 11 : ours ? 12 : 10 }')
case $? in
12) ;;
10) conflict "has no mark of $name by this maintenance" ;;
11) conflict "has another mark of $name, under which rmpeer was run or may have been" ;;
*) fail ;;
esac
save

"$weave" rmpeer "$name"
code=$?
# From here on, no exit code may say that rmpeer didn't run. 73 is that of lock/fence.sh.
case $code in 73 | 74 | 77 | 78) exit 1 ;; esac
exit "$code"
