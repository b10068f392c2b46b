# Takes over the addresses of a dead peer. Weave would also do that to a live peer, so this first checks that weave
# doesn't see it.
#
# Two hosts must never take over the same addresses. So a change first writes a tombstone (a mark) for the dead peer,
# which names the one host that may run `weave rmpeer`.
#
# Arguments:  those of lib/weave-setup.sh, then: state folder, name of the dead peer, id of the change, address of this
#             host.
# Output:     weave's.
# Exit code:  78 if rmpeer didn't run, because weave may see the peer or the tombstones forbid it. Otherwise weave's.

# Takes the first four arguments, exports the unit's variables, and sets $weave (the script) and $container (its name).
. ./lib/weave-setup.sh

state=$1 name=$2 run=$3 on=$4

# This prints a line `NAME(NICKNAME)` for each known peer, and indented lines for links. While weave isn't ready (503),
# for example if the dead peer owned all addresses, it prints them on stderr and exits with 1.
peers=$(run_weave status peers </dev/null 2>&1)
# A peer's name has the form of a MAC address. Without any, the output is no list of peers.
case $peers in *??:??:??:??:??:??'('*) ;; *) refuse 78 peers-unknown ;; esac

# Refuse if a line begins with the name of the peer.
case "
$peers" in *"
$name("*) refuse 78 peer-alive "$name" ;; esac

# Set our tombstone, which must name this host, to `begun`.
# This sets $file and its content $old, and defines `save`, which replaces that by $text, and `fail`, which exits.
. ./lib/tombstones.sh
[ -e "$file" ] || refuse 78 mark-missing "$name"
# awk exits with 12 if it has found our tombstone, 10 if that is missing, and 11 on a conflict. The codes start at 10,
# since awk and the shell use 1 and 2 for errors.
# It is a conflict if our tombstone names another host, or if another change has begun to remove the same peer.
# Fields: 1 peer name, 5 change id, 6 host that runs rmpeer, 7 `marked` or `begun`.
text=$(print_lines "$old" | awk -v name="$name" -v run="$run" -v on="$on" '
$1 == name && $5 == run { if ($6 == on) ours = 1; else clash = 1; $7 = "begun" }
$1 == name && $5 != run && $7 != "marked" { clash = 1 }
{ print }
END { exit clash ? 11 : ours ? 12 : 10 }')
case $? in
12) ;;
10) refuse 78 mark-missing "$name" ;;
11) refuse 78 mark-conflict "$name" ;;
*) fail ;;
esac
save

run_weave rmpeer "$name"
code=$?
# The console takes 78 (this script) and 73 (lock/fence.sh) to mean "rmpeer didn't run". It has run, so report 1.
case $code in 73 | 78) exit 1 ;; esac
exit "$code"
