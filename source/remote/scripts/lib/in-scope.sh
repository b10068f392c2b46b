# Runs $script with our arguments outside of the login session, whose processes logind may end at logout. A transient
# scope keeps our descriptors, and so the flock of lock/fence.sh, and systemd removes it with its last process.

# Where no scope can be made, this gives the job the time until logind sends SIGKILL: by default 90 s.
trap '' HUP INT TERM PIPE

set -- sh -c "$script" "$0" "$@"
systemd-run --quiet --scope true >/dev/null 2>&1 </dev/null || exec "$@"

# Newer versions of systemd-run expand `$` in their arguments, so the words travel in the environment.
words= count=0
for word do
  count=$((count + 1))
  export "job_word_$count=$word"
  words="$words \"\$job_word_$count\""
done
exec 3<&0
echo "exec$words <&3 3<&-" | systemd-run --quiet --scope --description='weave-console finishes a step' sh
