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

# Prints `UNIT FILE` for each other service that has one of the environment files in `EnvironmentFile=`.
emit_other_readers() {
  [ -n "$env_files" ] || return 0
  find_unit_dirs
  set +f; set --
  for dir in $unit_dirs; do [ ! -d "$dir" ] || set -- "$@" "$dir"/*.service "$dir"/*.service.d/*.conf; done
  set -f
  # The pattern of a folder without such files stays as it is, and grep passes over that.
  found=$($timeout grep -s '^[[:space:]]*EnvironmentFile[[:space:]]*=' /dev/null "$@" |
    FILES=$nl$env_files awk -v root="$root" -v own="$unit" '{
      reader = path = $0
      sub(/(\.d\/[^\/]*)?:[ \t]*EnvironmentFile.*/, "", reader); sub(/.*\//, "", reader)
      sub(/^[^=]*=[ \t]*-?/, "", path); sub(/[ \t\r]+$/, "", path)
      if (index(path, root) != 1) path = root path
      if (reader != own && index(ENVIRON["FILES"], "\n" path "\n")) print reader, path
    }')
  if [ -n "$found" ]; then emit file-reader "$found"; fi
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

# Prints `ID same` or `ID other` for each change that has left a backup of the file with the password: whether that has
# the password with which weave runs. So a change of the password by hand shows, and nothing derived from it is stored.
emit_passwords_of_backups() {
  # A short password may be an ordinary word of any backup.
  case $password in ????????*) ;; *) return 0 ;; esac
  contains "$config$nl" "${nl}WEAVE_PASSWORD=$password$nl" || return 0
  list_backups
  [ -n "$backups" ] || return 0
  IFS=$nl
  set -- $env_files $backups
  unset IFS
  # The password goes through a pipe, since other users can see arguments.
  counts=$(printf '%s\n' "$password" | $sudo $timeout grep -csF -f - -- "$@" | awk '{
    has = $0 !~ /:0$/; sub(/:[0-9]+$/, ""); sub(/\/[.]old[.]/, "/")
    if (!match($0, /[.]weave-console-[^\/]*$/)) { if (has) is_current[$0] = 1 }
    else if (substr($0, 1, RSTART - 1) in is_current) print substr($0, RSTART + 15), (has ? "same" : "other")
  }')
  if [ -n "$counts" ]; then emit change-password "$counts"; fi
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
