# Part of probe.sh: who can read the files by which weave starts, and the copies that changes have made of them.
#
# Uses, besides common.sh:
#   $env_files           the environment files that were looked for, one on each line (environment.sh)
#   $regular_files       the files that a change has read, one on each line (environment.sh, inspect.sh)
#   $fragment, $dropins  systemd's FragmentPath and DropInPaths of the unit (unit.sh)
#   $config              the arguments and variables of weave's container (container.sh)

. ./lib/backups.sh

# Sets $backups, one on each line.
list_backups() {
  set -- "$fragment" $dropins
  IFS=$nl
  set -- "$@" $env_files
  unset IFS
  set +f
  find_backups "$@"
  set -f
}

emit_backups() {
  list_backups
  if [ -n "$backups" ]; then emit backup "${backups%"$nl"}"; fi
}

origins_awk=$(cat ./probe/origins.awk)

# Prints where each file is stored. Other hosts may read the same one, through a link or a mount.
emit_origins() {
  IFS=$nl
  set -- $regular_files
  unset IFS
  # systemd names the unit by its link.
  if [ -n "$fragment" ] && target=$($sudo readlink -f -- "$fragment"); then
    emit unit-target "$target"
    set -- "$@" "$target"
  fi
  [ $# = 0 ] || $sudo $timeout stat -c '%i %Z %z %n' -- "$@" | awk -v root="$root" "$origins_awk"
}

# Prints the environment files, and the backups with a password, that accounts other than root can read.
emit_open_files() {
  case $config$nl in *WEAVE_PASSWORD=[!"$nl"]*) ;; *) [ -n "$password" ] || return 0 ;; esac
  list_backups
  IFS=$nl
  set -- $env_files $backups
  unset IFS
  for path do set -- "$@" "${path%/*}/"; done
  open=$nl$($sudo $timeout find -L "$@" -prune \( -type f \( -perm -004 -o -perm -040 ! -group 0 \) \
    -o -type d \( -perm -001 -o -perm -010 ! -group 0 \) \))$nl
  IFS=$nl
  for path in $env_files $backups; do
    unset IFS
    contains "$open" "$nl$path$nl" && contains "$open" "$nl${path%/*}/$nl" || continue
    case $path in
    *.weave-console-*) if $sudo grep -qi password -- "$path"; then emit open-backup "$path"; fi ;;
    *) emit open-file "$path" ;;
    esac
  done
  unset IFS
}

# Prints the files that systemd may not use because of their SELinux label: that of /tmp or of a home, which mv keeps.
emit_wrong_labels() {
  read_first_line "$root/sys/fs/selinux/enforce" && [ "$line" = 1 ] || return 0
  IFS=$nl
  for path in "$weave" $regular_files; do
    unset IFS
    label=$($sudo stat -L -c %C -- "$path") || continue
    label=${label#*:*:}
    case ${label%%:*} in tmp_t | *_tmp_t | *_home_t | *home_dir_t | unlabeled_t) emit wrong-label "${label%%:*} $path" ;; esac
  done
  unset IFS
}
