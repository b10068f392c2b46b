# Runs this host's end of a traffic test. Changes no setting.
#
# Arguments: those of lib/weave-setup.sh, Docker's format for the addresses of a container, the number of the test, and
#            the URL path of weave's answer about weaveDNS.
# Output:    `used TEXT` with the addresses that containers have, or ask for when they start. Then that of
#            traffic/endpoint.sh.
# Input, exit code: those of traffic/endpoint.sh, or Docker's.

. ./lib/in-weave.sh
. ./lib/idle-systemd.sh

endpoint=$(cat ./traffic/endpoint.sh)
# shellcheck disable=SC2086 # One word for each container.
may_still_call_docker && ids=$(docker ps -aq 2>/dev/null) && may_still_call_docker && docker inspect -f "$1" --type container $ids 2>/dev/null
# Run the script in weave's container, in new PID and network namespaces (`unshare -pfn`).
in_weave -pfn "slowness=${slowness:-1}; $endpoint" endpoint "$2" "$WEAVE_HTTP_ADDR" "${DOCKER_BRIDGE:-docker0}" "$3"
