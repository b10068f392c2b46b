# Part of probe-extended.sh: whom the containers are connected to. It reads /proc, and runs nothing inside of them.
#
# Uses common.sh, docker.sh, inspect_listed and $hex_awk (bridge.sh), and $NETWORK_FORMAT from remote/applications.ts.

sockets_awk=$(cat ./probe/sockets.awk)

emit_sockets() {
  [ "$uid" = 0 ] || [ -n "$sudo" ] || { emit_unknown socket needs-root; return; }
  processes=$(inspect_listed running "$NETWORK_FORMAT") || { emit_unknown socket failed docker; return; }
  text=$(printf '%s\n' "$processes" | $sudo $long_timeout awk -v proc="$root/proc" "$hex_awk$nl$sockets_awk") ||
    { emit_unknown socket failed awk; return; }
  printf '%s\n' "$text"
}
