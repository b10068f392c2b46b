# Part of probe-extended.sh: runs the hook `ready`. Only the option --ready, which no plan sends, gives an $occasion.

. ./lib/reason.sh
. ./lib/hook-run.sh

emit_ready() {
  [ -n "$occasion" ] && is_running || return 0
  [ "$uid" = 0 ] || [ -n "$root" ] || { emit_unknown ready needs-root; return; }
  outputs=$state_dir
  emit ready "$(run_hook ready "$READY_SECONDS")"
}
