# Gets weave's report by curl, or by the curl in weave's container if the host has none. Ignores ~/.curlrc and proxies.
# It never runs `weave report`, which would pull an image and start a privileged container.
#
# Arguments: 1 time limit in seconds   3 path of the request   5 control address   7 environment file
#            2 Accept header           4 status address        6 unit              8 `sudo -n`, or empty
# Output:    the report, then a line with the HTTP status (000: no answer) and the address that was asked.
# Exit code: curl's.

# End whatever a login shell has printed.
echo

prefix=
. ./lib/request-report.sh

# 127 means that the host has no curl.
[ "$code" = 127 ] || exit "$code"

# The console sets $sudo_said if sudo has refused this account before.
[ -z "${sudo_said-}" ] || { printf '%s\n' "$sudo_said" >&2; exit 1; }

script=$(cat ./report-in-container.sh)
exec $8 sh -c "$script" report "$@"
