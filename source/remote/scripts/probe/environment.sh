# Part of probe.sh: reads the environment files of the unit, and the one that the config names.
# The facts of each file follow a field `file`.
#
# Uses, besides common.sh:
#   $env_file, $find_file  the file from the config; $find_file is not empty if that path is only a guess (probe.sh)
#   $more_env_files        the paths of `--environment`, one on each line, after a `?` (probe.sh)
#   $backups_of            the id of the change whose backups to read, or empty (probe.sh)
#   $unit_state            the output of `systemctl show` for the unit (unit.sh)
#   $list_vars, $value_vars, $used_vars  the variables that the unit passes to weave (unit.sh)
#
# `emit FIELD TEXT` prints a fact for the console. $nl is a newline, $sudo and $timeout are command prefixes that may be
# empty, and $root is empty except in the demo.

environment_awk=$(cat ./probe/environment.awk)
# The content of the files whose settings count for Docker and weave.
env_text=
regular_files=
# The environment files that were looked for, one on each line.
env_files=

# read_file KIND PATH: begins the facts of a file, and sets $content to its first bytes and a dot.
# Fails if the file is missing, or if this user may not look for it. For a change, it also prints the file as it is.
# KIND is `environment` or `unit`. Sets $real to the path, for a change with its symlinks resolved.
read_file() {
  real=$2
  emit file "$1 $2"
  if is_for_change; then
    real=$($sudo readlink -f -- "$2")
    [ -n "$real" ] || real=$2
    emit file-path "$real"
  fi
  # This returns 1 if the file is missing, and 2 if this user may not look.
  path_exists "$real"
  case $? in
  1)
    emit_unknown environment missing
    is_for_change || return 1
    # A missing file can be created if the nearest existing folder above it is writable.
    dir=${real%/*}
    while [ -n "$dir" ] && ! $sudo test -e "$dir"; do dir=${dir%/*}; done
    if can_access w "$dir/"; then emit file-writable yes; fi
    return 1 ;;
  2) emit_unknown environment unreadable; return 1 ;;
  esac

  # The dot stops the shell from stripping trailing newlines. Reading one byte beyond 64 KiB reveals a too long file.
  content=$($sudo test -f "$real" && $sudo head -c 65537 -- "$real" && printf .)
  if is_for_change; then emit_file_content; fi
  return 0
}

# Prints what an edit of the file $real needs: mode, digest, and the content with its secrets.
emit_file_content() {
  if [ -n "$content" ]; then regular_files=$regular_files$real$nl; fi
  if mode=$($sudo stat -c %a -- "$real"); then
    # With an ACL, the group's digit is only a mask. A `+` says so, as it does in ls.
    case $mode in *[1-7]?) case $($sudo ls -ld -- "$real") in ??????????+*) mode=$mode+ ;; esac ;; esac
    emit file-mode "$mode"
  fi
  if can_access w "$real" && can_access w "${real%/*}/"; then emit file-writable yes; fi
  hash_file "$real"
  sum=$(printf %s "${content%.}" | $sha256)
  # The digests differ if the file is too long, holds NUL, or was changed a moment ago.
  [ -n "$digest" ] && [ -n "$content" ] && [ "${sum%% *}" = "$digest" ] || return
  emit file-digest "$digest"
  emit_exact file-content "$content"
}

# emit_env_file PATH: prints an environment file without its secrets.
emit_env_file() {
  read_file environment "$1" || return
  # Add the file to $env_text if weave may be started with it: the unit lists it as `EnvironmentFiles=PATH (...)`, or
  # the unit has a wildcard, or the console's config names an environment file explicitly.
  case $nl$unit_state in
  *"=$1 ("* | *'*'*) env_text=$env_text${content%.}$nl ;;
  *) [ -n "$find_file" ] || env_text=$env_text${content%.}$nl ;;
  esac
  # $content is empty if reading has failed, and may hold 64 KiB and the dot.
  [ -n "$content" ] && [ ${#content} -le 65537 ] || { emit_unknown environment unreadable; return; }
  content=$(printf %s "${content%.}" |
    awk -v lists="$list_vars" -v values="$value_vars" -v used="$used_vars" -v salt="$salt" "$redact_awk$environment_awk") ||
    { emit_unknown environment failed awk; return; }

  # Go through awk's output by lines. Secrets leave the host only as digests.
  IFS=$nl
  for line in $content; do
    unset IFS
    case $line in
    'peers '*) peers="$peers ${line#* }" ;;
    'flaw '*) emit file-flaw "${line#* }"; has_flaw=yes ;;
    'secret '*) emit_secret environment-secret "${line#* }" ;;
    *) printf '%s\n' "$line" ;;
    esac
  done
  unset IFS
}

# Prints each environment file once: those of the unit, that of the config, and those of `--environment`.
emit_env_files() {
  # Collect the unit's files from its lines `EnvironmentFiles=PATH (...)`, and expand their wildcards.
  files=
  IFS=$nl
  for line in $unit_state; do
    case $line in EnvironmentFile*=/*) line=${line#*=} ;; *) continue ;; esac
    set +f
    # A wildcard that matches nothing stays as it is, and is left out, unless this user may not look into its folder.
    for file in ${line% (*}; do
      case $file in *[*?]*) [ -z "$sudo" ] || continue; path_exists "$file"; [ $? = 2 ] || continue ;; esac
      files=$files$file$nl
    done
    set -f
  done
  if [ -n "$find_file" ]; then
    env_file=$root${env_file#"$root"}
    # If the unit has files, only a change also reads the guessed one.
    if [ -z "$files" ] || is_for_change; then files=$files$env_file$nl; fi
  else
    files=$files$env_file$nl
    emit configured-file "$env_file"
  fi

  # Print each file, and skip those already seen.
  for file in $files$more_env_files; do
    unset IFS
    # A `?` marks a path of `--environment`, which still lacks $root.
    case $file in \?*) file=$root${file#?} ;; esac
    case $nl$env_files in *"$nl$file$nl"*) continue ;; esac
    env_files=$env_files$file$nl
    emit_env_file "$file"
    # Print the file's backup, if requested. Its settings are not in effect, so it is read with the kind `unit` and is
    # not parsed.
    [ -n "$backups_of" ] || continue
    # The backup is DIR/.old.FILE.weave-console-ID, or else DIR/FILE.weave-console-ID.
    backup=${real%/*}/.old.${real##*/}.weave-console-$backups_of
    path_exists "$backup" || backup=$real.weave-console-$backups_of
    read_file unit "$backup"
  done
  unset IFS
  emit file end
}
