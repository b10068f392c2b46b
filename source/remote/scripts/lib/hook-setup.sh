# The start of each script in hooks/. Takes the first four arguments, and leaves the others.
#
# Arguments: state folder, $root of lib/hook-files.sh, $occasion of lib/hook-run.sh, a hook's time limit in seconds.
# Files:     `after-start-owed` has the id of a change, and then the output of a failed attempt. It is there until
#            after-start has passed.
#            `drained` has `CHANGE waiting BOOT PID` after drain.sh, and `CHANGE stopped TIME` once the stop follows.

state=$1 root=$2 occasion=$3 seconds=$4
shift 4
change=${occasion#* }
change=${change%% *}
trap '' HUP PIPE

. ./lib/reason.sh
. ./lib/keep.sh
. ./lib/hook-files.sh
. ./lib/hook-run.sh

# settle COMMAND...: runs what stands for after-start. Its success ends the debt, and its failure is kept with it.
settle() {
  output=$("$@" 2>&1)
  result=$?
  if [ $result = 0 ]; then keep after-start-owed ''; else keep after-start-owed "$change
$output"; fi
  printf '%s\n' "$output"
  return $result
}

# Ends a drain that no stop has followed.
put_back() {
  keep drained ''
  [ ! -f "$state/after-start-owed" ] || settle run_hook after-start "$seconds"
}
