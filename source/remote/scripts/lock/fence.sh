# Runs another script only while this peer's lease and lock record are ours, so that a console that has lost the
# cluster's lock changes nothing. The record says which change holds the lock.
#
# Arguments:  runtime folder, state folder; then name, text and arguments of the other script.
# Input:      one line each: our token, the start of our record. The rest is for the other script.
# Output:     that of the other script, or `weave-console-fence lease|record|busy|no-flock`.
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
# A job may outlive this script, so it holds the flock itself.
[ "$name" != restart-job ] || exec sh -c "$script" "$name" "$@"
# Any other command doesn't inherit the flock: a daemon that it leaves behind doesn't count as the command.
sh -c "$script" "$name" "$@" 8>&-
# Without this line a shell may replace itself by the command, and drop the flock.
exit $?
