# Pulls images by Docker itself. `weave setup` would also install the CNI plugin of its release.
#
# Arguments: those of lib/weave-setup.sh, then the images.
# Output:    Docker's.
# Exit code: 78 if a pull fails or stalls.

. ./lib/weave-setup.sh
. ./lib/time-limit.sh

# Prints the next line of the input, or fails if none comes within $patience seconds.
# shellcheck disable=SC2016,SC2086 # The inner shell expands the line, and the prefix is split into words.
next_line() { ${timeout:+timeout $patience} sh -c 'IFS= read -r line && printf %s "$line"'; }

# Passes on the output of a pull, which follows its process id. Docker prints a line when the registry has answered, and
# then for each layer. It would wait for ever on a registry or proxy that accepts a request and says nothing.
# Input: the pid, Docker's lines, and `exit CODE`. Kills it after 45 s without a first line, or 300 s without more.
watch_pull() {
  read -r pid
  patience=45
  while line=$(next_line); do
    case $line in 'exit 0') return 0 ;; 'exit '*) return 1 ;; esac
    printf '%s\n' "$line"
    patience=300
  done
  kill "$pid"
  cat >/dev/null
  refuse 1 pull-stalled "$patience"
}

for image; do
  may_call_docker || refuse 78 docker-asleep
  # shellcheck disable=SC2016 # The inner shell expands these.
  { $timeout sh -c 'echo $$; exec docker pull "$0"' "$image" </dev/null; echo "exit $?"; } | watch_pull || exit 78
done
