# Part of probe.sh: lists the site's hooks, and what lib/hook-setup.sh has written down. It runs none.

. ./lib/hook-files.sh
. ./lib/hook-note.sh

# Prints whether after-start is owed. Any account can tell, once lib/hook-setup.sh has opened the state folder.
emit_debt() {
  file=$state_dir/after-start-owed
  if [ ! -e "$file" ]; then
    # This is polled, so sudo is spent only on a closed folder of a site with hooks.
    [ -e "$state_dir" ] && [ ! -x "$state_dir" ] && [ -e "$root/etc/weave-console" ] || return 0
    path_exists "$file"
    case $? in 1) return ;; 2) emit_unknown debt unreadable "$state_dir"; return ;; esac
  fi
  emit debt yes
  if text=$($sudo head -c 16384 -- "$file") && [ -n "$text" ]; then emit hook-owed "$text"; fi
  [ "$uid" = 0 ] || [ -n "$root" ] || return 0
  hook_flaws after-start | while IFS= read -r flaw; do emit debt-flaw "$flaw"; done
}

# Prints the last drain, unless a reboot has ended it. Sets $draining_change if its stop is still to come.
# shellcheck disable=SC2034 # ready.sh reads it.
emit_drain() {
  draining_change=
  [ -f "$state_dir/drained" ] && IFS= read -r line <"$state_dir/drained" || return 0
  case $line in *' waiting '*)
    read_boot
    is_drain_of_this_boot "$line" || return 0
    draining_change=${line%% *}
  esac
  emit hook-drained "$line"
}

emit_hooks() {
  folder=$root/etc/weave-console/hooks
  if [ "$uid" != 0 ] && [ -z "$root" ]; then
    [ -e "${folder%/*}" ] || return 0
    path_exists "$folder"
    [ $? = 1 ] || emit_unknown hook needs-root
    return
  fi
  emit_drain
  [ ! -f "$state_dir/patched" ] || emit hook-patched "$(head -c 16384 -- "$state_dir/patched")"
  [ -e "$folder" ] || return 0
  names=$(ls -A -- "$folder/") || { emit_unknown hook unreadable "$folder"; return; }
  [ -z "$names" ] || emit hook-folder-entry "$(printf '%s\n' "$names" | head -n 100)"
  for name in ready before-stop patch after-start; do
    [ -e "$folder/$name" ] || [ -L "$folder/$name" ] || continue
    emit hook "$name $(hook_digest $name)"
    hook_flaws $name | while IFS= read -r flaw; do emit hook-flaw "$name $flaw"; done
  done
}
