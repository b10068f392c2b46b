# Runs this host's end of a traffic test, inside weave's container, which has the host's network and the tools. Changes no setting.
#
# Arguments:               those of lib/weave-setup.sh, then those of traffic/endpoint.sh after its first.
# Input, output, exit code: those of traffic/endpoint.sh, or Docker's.

. ./lib/weave-setup.sh

endpoint=$(cat ./traffic/endpoint.sh)
# shellcheck disable=SC2016 # The shell in the container expands these.
exec docker exec -i "$container" sh -c 'for tool in busybox ip curl; do command -v $tool >/dev/null || { echo "missing $tool"; exit 0; }; done
for tool in unshare nsenter ping; do busybox --list | grep -qx $tool || { echo "missing $tool"; exit 0; }; done
exec busybox unshare -n sh -c "$@"' traffic "$endpoint" traffic "$WEAVE_HTTP_ADDR" "$@"
