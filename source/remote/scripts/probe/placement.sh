# Part of probe-extended.sh: the fixed addresses and the volumes of the running containers.
#
# Uses common.sh, docker.sh, and $PLACEMENT_FORMAT from remote/read-host.ts.

emit_placements() {
  ids=$(docker_within "$long_timeout" ps -q) || { emit_unknown placement failed docker; return; }
  if [ -n "$ids" ]; then
    text=$(docker_within "$long_timeout" inspect -f "$PLACEMENT_FORMAT" --type container $ids)
    # The exit code is 1 if a container was deleted in between.
    [ $? -le 1 ] && [ -n "$text" ] || { emit_unknown placement failed docker; return; }
    printf '%s\n' "$text" | while IFS= read -r placement; do emit placement "$placement"; done
  fi
  emit placements-known yes
}
