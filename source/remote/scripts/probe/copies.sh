# Part of probe-extended.sh: finds the files beside weave's that have its password, such as an editor's copy.
#
# Uses, besides common.sh:
#   $env_files           the environment files that were looked for, one on each line (environment.sh)
#   $fragment, $dropins  systemd's FragmentPath and DropInPaths of the unit (unit.sh)

emit_password_copies() {
  places=$nl
  set -- "$fragment" $dropins
  IFS=$nl
  for original in "$@" $env_files; do
    for path in "$original" "$($sudo readlink -f -- "$original")"; do
      case $path in /*/*) ;; *) continue ;; esac
      for place in "${path%/*}" "$path.d"; do
        place=$($sudo readlink -e -- "$place") || continue
        contains "$places" "$nl$place$nl" || places=$places$place$nl
      done
    done
  done
  set --
  set +f
  for place in $places; do
    set -- "$@" "$place"/* "$place"/.[!.]*
    # A folder of weave's own may have another for its backups.
    case ${place##*/} in *[Ww]eave*) set -- "$@" "$place"/*/* ;; esac
  done
  set -f
  unset IFS
  count=$#
  for path do
    if [ -f "$path" ] && [ ! -L "$path" ]; then set -- "$@" "$path"; fi
  done
  shift $count

  # A short password may be an ordinary word, and one with special characters may be written with escapes.
  case $password in
  *[\\\"\'\$\`]*) words=WEAVE_PASSWORD=$nl--password ;;
  ????????*) words=$password ;;
  *) words=WEAVE_PASSWORD=$nl--password ;;
  esac
  # The password goes through a pipe, since other users can see arguments.
  found=$(printf '%s\n' "$words" | $sudo $timeout grep -lF -f - -- /dev/null "$@")
  case $? in
  0) emit password-copy "$found" ;;
  1) emit password-copies-known yes ;;
  *) emit_unknown password-copy failed grep ;;
  esac
}
