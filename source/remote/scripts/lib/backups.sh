# Finds what changes have left beside the files by which weave starts. Each of these copies may hold a password.

# find_backups FILE...: sets $backups to the backups and drafts in the folders of these files, one on each line.
# It also looks into FILE.d, since the drop-in of a backup may be gone. Globbing must be on.
find_backups() {
  backups= searched=
  for original do
    [ ! -L "$original" ] || original=$(readlink -f -- "$original") || continue
    case $original in /*) ;; *) continue ;; esac
    for place in "${original%/*}" "$original.d"; do
      case $searched in *"<$place>"*) continue ;; esac
      searched="$searched<$place>"
      for copy in "$place"/*.weave-console-* "$place"/.*.weave-console-*; do
        if [ -f "$copy" ] && [ ! -L "$copy" ]; then backups="$backups$copy
"; fi
      done
    done
  done
}

# each_backup COMMAND...: runs the command for each of $backups, and fails if one run does.
each_backup() {
  printf %s "$backups" | while IFS= read -r copy; do "$@" "$copy" || exit; done
}
