# Runs after-start where drain.sh has passed, but the stop was called off.
#
# Arguments:         those of lib/hook-setup.sh.
# Output, exit code: those of `run_hook`.

. ./lib/hook-setup.sh

# After a stop, or once the watchdog has run, there is nothing to take back.
case $(cat -- "$state/drained" 2>/dev/null) in "$change waiting "*) put_back ;; esac
