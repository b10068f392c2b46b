# Runs `weave reset --force`, but only if weave is stopped. A running weave would give away its old addresses.
#
# Arguments:  those of lib/weave-setup.sh, then `reset --force`.
# Output:     weave's.
# Exit codes: 75  `Restart=` could not be turned off, and nothing was reset
#             76  weave runs or Docker doesn't answer, and nothing was reset
#             otherwise weave's

. ./lib/weave-setup.sh

if running=$(gated docker inspect -f '{{.State.Running}}' --type container "$container" 2>/dev/null); then :
elif gated docker version >/dev/null 2>&1; then running=absent
else refuse 76 docker-down; fi
[ "$running" != true ] || refuse 76 weave-runs

. ./lib/reset.sh
