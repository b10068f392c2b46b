# Part of probe.sh: lists the site's hooks, and what lib/hook-setup.sh has written down. It runs none.

. ./lib/hook-files.sh

emit_hooks() {
  folder=$root/etc/weave-console/hooks
  [ -e "${folder%/*}" ] || return 0
  path_exists "$folder"
  [ $? != 1 ] || return 0
  [ "$uid" = 0 ] || [ -n "$root" ] || { emit_unknown hook needs-root; return; }
  names=$(ls -A -- "$folder/") || { emit_unknown hook unreadable "$folder"; return; }
  [ -z "$names" ] || emit hook-folder-entry "$(printf '%s\n' "$names" | head -n 100)"
  for name in ready before-stop after-start; do
    [ -e "$folder/$name" ] || [ -L "$folder/$name" ] || continue
    emit hook "$name $(hook_digest $name)"
    hook_flaws $name | while IFS= read -r flaw; do emit hook-flaw "$name $flaw"; done
  done
  if [ -e "$state_dir/after-start-owed" ]; then emit hook-owed "$(head -c 4096 -- "$state_dir/after-start-owed")"; fi
  if read_first_line "$state_dir/drained"; then emit hook-drained "$line"; fi
}
