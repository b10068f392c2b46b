# Enables and starts the unit on a host of a new cluster. A unit that runs `weave prime` or `weave expose` waits for a
# quorum, so this doesn't wait for the end of a start that is under way.
#
# Arguments:         those of systemctl. The unit is the last.
# Output, exit code: those of systemctl, or the reason `start-goes-on`.

. ./lib/is-timeout.sh
. ./lib/reason.sh

exec </dev/null
for unit do :; done
systemctl reset-failed -- "$unit" 2>/dev/null
command -v timeout >/dev/null || exec systemctl "$@"
while :; do
  timeout 8 systemctl "$@"
  code=$?
  is_timeout $code || exit $code
  # The job outlives its client.
  case $(systemctl show -p ActiveState -- "$unit") in *=activating) explain start-goes-on; exit 0 ;; esac
done
