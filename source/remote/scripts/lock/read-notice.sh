# Reads, without root, which change a living console is making here, or that one is unfinished. lock/lease.sh writes
# that. Changes nothing.
#
# Arguments: runtime folder, the most seconds since the last heartbeat, state folder.
# Output:    `weave-console-notice KIND SINCE`, `weave-console-notice unfinished`, or nothing.

notice=$1.notice seconds=$2 state=$3

[ -s "$notice" ] && [ -f "$notice" ] && [ ! -L "$notice" ] || exit 0
# shellcheck disable=SC2046 # Split into the owners and times of both.
set -- $(stat -c '%u %Y' -- "$1" "$notice")
# Only the owner of the lock may have written it.
[ "$1" = "$3" ] && read -r line <"$notice" || exit 0
if [ "$line" = unfinished ]; then
  # The record can't be seen, but its removal would have changed its folder.
  [ -d "$state" ] && [ ! "$state" -nt "$notice" ] || exit 0
else
  [ $(($(date +%s) - $4)) -le "$seconds" ] || exit 0
fi
printf '\nweave-console-notice %s\n' "$line"
