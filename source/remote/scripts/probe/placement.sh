# Part of probe-extended.sh: the fixed addresses and the volumes of the running containers.
#
# Uses common.sh, docker.sh, inspect_listed (bridge.sh), and $PLACEMENT_FORMAT from remote/read-host.ts.

emit_placements() {
  text=$(inspect_listed running "$PLACEMENT_FORMAT") || { emit_unknown placement failed docker; return; }
  [ -z "$text" ] || emit placement "$text"
  emit placements-known yes
}
