# Gets weave's report by the curl in weave's container, which shares the network of the host.
# Arguments, output and exit code are those of report.sh. If weave doesn't run, it ends as curl would.

# sudo has replaced the PATH of report.sh.
. ./lib/path.sh
. ./lib/export-settings.sh
. ./lib/docker.sh

# $6 is the unit, and $7 the environment file.
export_settings "$6" "$7"
container=${WEAVE_CONTAINER_NAME:-weave}
timeout=
! command -v timeout >/dev/null || timeout="timeout $(($1 * ${slowness:-1}))"
if may_call_docker; then names=$($timeout docker ps --format '{{.Names}}') || exit 1
# With live-restore, weave outlives Docker.
elif grep -qsx weaver /proc/[0-9]*/comm; then refuse 1 docker-asleep
else names=; fi
for name in $names; do
  [ "$name" = "$container" ] || continue
  prefix="gated docker exec $container"
  . ./lib/request-report.sh
  exit "$code"
done

# Under Kubernetes or as Docker's plugin, weave may run although there is no such container.
case $names$(gated docker plugin ls --format '{{.Name}} {{.Enabled}}' 2>/dev/null) in
*k8s_weave_* | *net-plugin*' true'*) refuse 1 no-curl ;;
esac

# Answer like a curl that could not connect to $5, the control address.
printf '\n000 %s\n' "$5"
exit 7
