# Runs the commands of a restart one after the other, and needs no console for that. After a failure only the command
# that starts weave still runs.
#
# Arguments:  state folder, id of the change. Then for each command: the id of its step, `always` or `on-success`, its
#             time limit in seconds, the number of its arguments, its name, its script, and those arguments.
# Input:      lines `NUMBER TEXT`, each for the input of that command, counted from 1. The last line is `end`.
# Output:     at the end, the file `job` in the state folder, with `weave-console-job` before each line. Its lines are
#             `change ID`, and for each command `begin STEP TIME`, `output STEP TEXT` and `end STEP TIME CODE`.
# Exit codes: 78  nothing was changed
#             0   otherwise; the output has the code of each command

. ./lib/reason.sh
. ./lib/within.sh

state=$1 change=$2
shift 2
record=$state/job output=$state/job.output

# within SECONDS COMMAND...: runs it without the fence's flock. SIGTERM would not do, since the launcher ignores it.
within() (
  limit=$1
  shift
  # The timeout of coreutils before 9.10 lets its command have the signals of a logout again.
  exec_within "$limit" sh -c 'trap "" HUP INT TERM PIPE; exec "$@"' within "$@" 8>&-
)

# A console that vanishes while it sends must not cost the names that were still to come.
input=$(within 60 cat)
[ "$(printf '%s\n' "$input" | tail -n 1)" = end ] || refuse 78 job-input-cut
(echo "change $change" >"$record" && : >"$output") 2>/dev/null || refuse 78 job-unwritten "$record"

# run_command ARGUMENT...: runs $script with the first $count of them. Its output goes to a file, because a write to a
# dead connection would fail or block.
run_command() {
  at=0
  for word do
    shift
    at=$((at + 1))
    [ "$at" -gt "$count" ] || set -- "$@" "$word"
  done
  # Weave must start even if the disk has become read-only since its stop.
  (: >"$output") || output=/dev/null
  printf '%s\n' "$input" | sed -n "s/^$number //p" | within "$seconds" sh -c "$script" "$name" "$@" >"$output" 2>&1
}

number=0 has_failed=
while [ $# -gt 0 ]; do
  step=$1 when=$2 seconds=$3 count=$4 name=$5 script=$6 number=$((number + 1))
  shift 6
  if [ -z "$has_failed" ] || [ "$when" = always ]; then
    echo "begin $step $(date +%s)" >>"$record"
    run_command "$@"
    code=$?
    # The timeout of uutils exits with 124 even after SIGKILL.
    case $code in 124 | 137) code=137; explain job-killed "$seconds" 2>>"$output" ;; esac
    tail -n 20 "$output" | awk -v step="$step" '{ print "output", step, substr($0, 1, 400) }' >>"$record"
    echo "end $step $(date +%s) $code" >>"$record"
    # The first command has left weave alone.
    [ "$number:$code" != 1:78 ] || break
    # A start that has worked makes up for an earlier failure: the names must follow it.
    if [ "$code" = 0 ]; then has_failed=; else has_failed=yes; fi
  fi
  shift "$count"
done 2>/dev/null

rm -f -- "$state/job.output"
dd if=/dev/null of="$record" conv=notrunc,fsync 2>/dev/null
echo
sed 's/^/weave-console-job /' "$record"
