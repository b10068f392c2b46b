# Runs lock/lease.sh, which reads heartbeats with `read -t`. Where `sh` lacks that (dash), bash runs it.
# Under sshd, bash would first run ~/.bashrc, which can be slow or read the heartbeats. --norc prevents that.
#
# Arguments, input, output and exit codes are those of lock/lease.sh. Without such a shell: `no-bash`, and exit code 69.

script=$(cat ./lock/lease.sh)
export notice_text

# shellcheck disable=SC3045 # This is the test for -t.
if (IFS= read -r -t 1 word && [ "$word" = yes ]) 2>/dev/null <<END
yes
END
then eval "$script"
elif command -v bash >/dev/null; then exec bash --norc -c "$script" "$0" "$@"
else echo weave-console-lease no-bash; exit 69; fi
