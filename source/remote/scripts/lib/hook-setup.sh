# The start of each script in hooks/. Takes the first four arguments, and leaves the others.
#
# Arguments: state folder, $root of lib/hook-files.sh, $occasion of lib/hook-run.sh, a hook's time limit in seconds.
# Files:     `after-start-owed` has $occasion, and then the output of a failed attempt. It is there until after-start
#            has passed. Its first line may also be only the id of the change.
#            `NAME.log` has the last MiB of the output of a hook's last run.
#            `drained` is described in lib/hook-note.sh.

state=$1 root=$2 occasion=$3 seconds=$4 outputs=$1
shift 4
change=${occasion#* }
change=${change%% *}
trap '' HUP PIPE

. ./lib/reason.sh
. ./lib/keep.sh
. ./lib/hook-files.sh
. ./lib/hook-run.sh

# Lets every account see whether a debt is there. None can list the folder, or open a file in it.
case $(ls -ld -- "$state") in
d???------*) find "$state" -maxdepth 1 -type f -exec chmod go= {} + && chmod go+x "$state" ;;
esac 2>/dev/null
