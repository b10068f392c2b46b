# Tells cheaply, and without root, whether files have changed or the host has rebooted. Changes nothing.
#
# Arguments: the boot id file, then the paths.
# Output:    `weave-console-stamps BOOT-ID`, then for each path `stamp INODE SIZE CHANGE-TIME` or stat's error.

read -r boot <"$1"
shift
printf '\nweave-console-stamps %s\n' "$boot"
export LC_ALL=C
exec stat -L -c 'stamp %i %s %z' -- "$@" 2>&1 </dev/null
