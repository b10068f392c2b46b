# Runs connection/inside.sh in the network namespace of a container, with the tools of weave's container. Changes
# nothing.
#
# Arguments:         those of lib/weave-setup.sh, the id of the container, then those of connection/inside.sh after its
#                    first.
# Output, exit code: those of connection/inside.sh, or Docker's. The output is `gone` if the container doesn't run.

. ./lib/weave-setup.sh

inside=$(cat ./connection/inside.sh)
pid=$(gated docker inspect -f '{{.Id}} {{.State.Pid}}' --type container "$1") || exit
pid=${pid##* }
[ "$pid" != 0 ] || { echo gone; exit 0; }
shift
# $container is weave's container. $slowness, the factor for time limits, is passed on if the console has set it.
# The busybox of weave 2.5 can't parse `nsenter -t`.
exec_gated docker exec "$container" busybox nsenter "-n/proc/$pid/ns/net" -- sh -c "${slowness:+slowness=$slowness; }$inside" connection "$pid" "$@"
