# Starts `weave prime` in the background, and waits 5 s for it. It can block for hours, and nobody can take over the
# cluster's lock while a command runs.
#
# Arguments:  those of lib/weave-setup.sh.
# Output:     weave's, or the reason `prime-waits`.
# Exit codes: 0   weave is primed, or still waits for more peers
#             69  Docker doesn't run, and weave wasn't asked
#             70  there is no temporary folder, and weave wasn't asked
#             otherwise weave's

# Takes the first four arguments, exports the unit's variables, and defines `exec_weave`.
. ./lib/weave-setup.sh

# The output goes to deleted files, so there is nothing to clean up later.
folder=$(umask 077; mktemp -d) || exit 70
# shellcheck disable=SC2094 # weave writes to 3 and 5, and this script reads that from 4 and 6.
exec 3>"$folder/out" 4<"$folder/out" 5>"$folder/err" 6<"$folder/err"
rm -r "$folder"

# Detach weave from the SSH session, so that it goes on waiting after this script has ended.
(
  trap '' HUP
  exec_weave prime >&3 2>&5 3>&- 5>&-
) </dev/null >/dev/null 2>&1 4<&- 6<&- &
client=$!

for _ in 1 2 3 4 5; do
  sleep 1
  # Signal 0 only tests whether it still runs.
  kill -0 "$client" 2>/dev/null && continue
  # The exit code comes from `wait`, not from a file: on a full disk a missing code would look as if weave still waited.
  wait "$client"
  code=$?
  cat <&4
  cat <&6 >&2
  # 125 is the exit code of a failed `docker run`. Tell if that is because Docker is down.
  [ "$code" != 125 ] || gated docker version >/dev/null 2>&1 || explain docker-down
  exit "$code"
done
explain prime-waits
