# Tells cheaply, and without root, whether files have changed or the host has rebooted. Changes nothing.
#
# Arguments: the boot id file, then the paths.
# Output:    `weave-console-stamps BOOT-ID`, then for each path stat's error, or `stamp SECONDS INODE SIZE TIME`
#            with the time of its last change in both forms.

read -r boot <"$1"
shift
printf '\nweave-console-stamps %s\n' "$boot"
export LC_ALL=C
stat -L -c 'stamp %Z %i %s %z' -- "$@" 2>&1 </dev/null || true
