# Part of probe-extended.sh: whom the containers are connected to. It reads /proc, and runs nothing inside of them.
#
# Uses common.sh, docker.sh, $hex_awk (bridge.sh), and $NETWORK_FORMAT from remote/applications.ts.

sockets_awk=$(cat ./probe/sockets.awk)

emit_sockets() {
  [ "$uid" = 0 ] || [ -n "$sudo" ] || { emit_unknown socket needs-root; return; }
  ids=$(docker_within "$long_timeout" ps -q) || { emit_unknown socket failed docker; return; }
  processes=
  if [ -n "$ids" ]; then
    processes=$(docker_within "$long_timeout" inspect -f "$NETWORK_FORMAT" --type container $ids)
    # The exit code is 1 if a container was deleted in between.
    [ $? -le 1 ] && [ -n "$processes" ] || { emit_unknown socket failed docker; return; }
  fi
  text=$(printf '%s\n' "$processes" | $sudo $long_timeout awk -v proc="$root/proc" "$hex_awk$nl$sockets_awk") ||
    { emit_unknown socket failed awk; return; }
  printf '%s\n' "$text"
}
