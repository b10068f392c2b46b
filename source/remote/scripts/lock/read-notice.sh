# Reads, without root, which change a living console is making here. lock/lease.sh writes that. Changes nothing.
#
# Arguments: runtime folder, the most seconds since the last heartbeat.
# Output:    `weave-console-notice KIND SINCE`, or nothing.

notice=$1.notice seconds=$2

[ -s "$notice" ] && [ -f "$notice" ] && [ ! -L "$notice" ] || exit 0
# shellcheck disable=SC2046 # Split into the owners and times of both.
set -- $(stat -c '%u %Y' -- "$1" "$notice")
# Only the owner of the lock may have written it.
[ "$1" = "$3" ] && [ $(($(date +%s) - $4)) -le "$seconds" ] || exit 0
read -r line <"$notice" && printf '\nweave-console-notice %s\n' "$line"
