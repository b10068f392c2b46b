# Runs after-start where drain.sh has passed, but the stop was called off.
#
# Arguments:         those of lib/hook-setup.sh.
# Output, exit code: those of `run_hook`.

. ./lib/hook-setup.sh

put_back
