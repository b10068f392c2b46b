# Runs another script only while this peer's lease and lock record are ours, so that a console that has lost the
# cluster's lock changes nothing. The record says which change holds the lock.
#
# Arguments:  runtime folder, state folder; then name, text and arguments of the other script.
# Input:      one line each: our token, the start of our record. The rest is for the other script.
# Output:     that of the other script, or `weave-console-fence lease|record|busy|no-flock`.
#             Standard error also gets a NUL every 10 s.
# Exit codes: 73  the other script didn't run
#             otherwise that of the other script

runtime=$1 lease=$1/lock state=$2 record=$2/lock.json

# Defines `is_safe FOLDER`: whether only this account can write there. If not, it sets $why to the reason.
. ./lib/lock-folder.sh
# Defines `holds_lease`: whether the file $lease is flocked, and its first line is $token.
. ./lib/lock-holds-lease.sh
# Defines `retry_flock DESCRIPTOR`, which tries for about 3 s to take an exclusive flock.
. ./lib/lock-retry.sh

refuse() { echo "weave-console-fence $1"; exit 73; }

IFS= read -r token && IFS= read -r prefix && [ -n "$prefix" ] || refuse lease
umask 077
command -v flock >/dev/null || refuse no-flock
is_safe "$state" || refuse record

# `lock.running` stays flocked from the check until the command ends. A takeover needs the same flock, so nobody can
# take over between check and run, and a retry never runs next to the first attempt.
# The file is first opened in a subshell, since a failed `exec` would end this script without an answer.
(: >>"$state/lock.running") 2>/dev/null || refuse record
exec 8>>"$state/lock.running"
retry_flock 8 || refuse busy

# Check that the lease and the record are ours.
holds_lease 2>/dev/null || refuse lease
[ -e "$record" ] && IFS= read -r line <"$record" || refuse record
case $line in "$prefix"*) ;; *) refuse record ;; esac

# Drop the two folders from the arguments. Note the name of the script, so that other consoles can tell what runs.
shift 2
printf '%s\n' "$1" >"$state/lock.running"
name=$1 script=$2
shift 2
# A broken SSH connection must not kill the command half-way.
trap '' PIPE
# sshd may close a silent session (ChannelTimeout), and a drain or a start of the unit is silent for minutes.
(
  trap 'kill $! 2>/dev/null; exit' TERM
  while sleep 10 2>/dev/null & wait $! && kill -0 $$ 2>/dev/null && printf '\0' >&2; do :; done
) </dev/null >/dev/null 8>&- &
ticker=$!
if [ "$name" != restart-job ] && [ "$name" != hook-patch ]; then
  # The command doesn't inherit the flock: a daemon that it leaves behind doesn't count as the command.
  sh -c "$script" "$name" "$@" 8>&-
else
  # A job may outlive the login, so it holds the flock itself.
  trap '' HUP INT TERM
  sh -c "$script" "$name" "$@"
fi
code=$?
kill "$ticker" 2>/dev/null
exit $code
