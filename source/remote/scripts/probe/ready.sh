# Part of probe-extended.sh: runs the hook `ready`. Only the option --ready, which no plan sends, gives an $occasion.
#
# Uses $draining_change (hooks.sh).

. ./lib/reason.sh
. ./lib/hook-run.sh

emit_ready() {
  [ -n "$occasion" ] && is_running || return 0
  [ "$uid" = 0 ] || [ -n "$root" ] || { emit_unknown ready needs-root; return; }
  # A host that this change has drained need not be ready, and its hook might only hang.
  case "$occasion " in *" ${draining_change:-/} "*) return ;; esac
  outputs=$state_dir
  emit ready "$(run_hook ready "$READY_SECONDS")"
}
