# Runs `weave reset`, and keeps systemd from launching weave again meanwhile.
#
# Arguments:  those of lib/weave-setup.sh, then `reset`.
# Output:     weave's.
# Exit codes: 75  `Restart=` could not be turned off, and nothing was reset
#             otherwise weave's

. ./lib/weave-setup.sh
. ./lib/reset.sh
