# Part of probe.sh: tries what a change will need. These are its only parts that write, and they leave nothing behind.
#
# Uses, besides common.sh and the arguments of probe.sh:
#   $settings           the unit's variables for Docker and weave (container.sh)
#   $writes             the paths of `--write`, one on each line (probe.sh)
#   $regular_files      the files that a change has read, one on each line (environment.sh, inspect.sh)

# try_weave WORD: runs `weave WORD` in the environment of `exec_weave` (lib/weave-setup.sh). Prints its output, and then
# its exit code or `timeout`.
try_weave() {
  trial_name=weave-console-trial-$$-$1
  $sudo $long_timeout env -i PATH="$PATH" $settings ${control:+WEAVE_HTTP_ADDR=$control} \
    WEAVEEXEC_DOCKER_ARGS="--name $trial_name" "$weave" "$1" 2>&1
  trial_code=$?
  # `--rm` misses a container that hangs, and sometimes one that could not start.
  [ $trial_code = 0 ] || docker_within "$long_timeout" rm -f -v "$trial_name" >/dev/null
  if is_timeout $trial_code; then trial_code=timeout; fi
  printf '\n%s\n' "$trial_code"
}

# emit_trial_of WORD: prints `trial WORD EXIT-CODE|timeout`, and after a failure the line that names its cause.
emit_trial_of() {
  can_ask_docker || return
  said=$(try_weave "$1" | cut_lines)
  emit trial "$1 ${said##*"$nl"}"
  [ "${said##*"$nl"}" != 0 ] || return
  cause=
  IFS=$nl$(printf '\r')
  for line in ${said%"$nl"*}; do
    case $line in
    *' --help'* | 'weave script '* | WARNING*) ;;
    'docker: '*) cause=$line; break ;;
    *[A-Za-z]*) cause=$line ;;
    esac
  done
  unset IFS
  emit_error trial-said "$cause"
}

# Docker gives the web proxy of root's client config to every container, and so to the curl of the weave script.
emit_client_proxy() {
  client_config=$root/root/.docker/config.json
  case $($sudo cat -- "$client_config" | tr -d ' \n\t\r') in
  *'"noProxy":"'*127.0.0.* | *'"noProxy":"*"'*) ;;
  *'"httpProxy":"'[!\"]* | *'"allProxy":"'[!\"]*) emit client-proxy "$client_config" ;;
  esac
}

# Runs the host's weave script in its container. A launch first asks for the address of Docker's bridge, and at last for
# the router's status. The status is tried only if the router gives it to the host: a hung one needs its restart.
emit_weave_trial() {
  # Other fields already say why root, the script or Docker is missing.
  { [ "$uid" = 0 ] || [ -n "$sudo" ]; } && [ -n "$release" ] && { [ -n "$state" ] || [ -n "$listed" ]; } || return
  if would_pull; then
    if can_ask_docker; then emit_unknown trial no-image; fi
    return
  fi
  control=
  if is_running && ask_router /status >/dev/null; then control=$value; fi
  stamp_images "$state $control $settings $($sudo stat -L -c %i-%Z -- "$weave")"
  reuse trial "$stamp" && return
  tried=$(if [ -n "$control" ]; then emit_trial_of status & fi; emit_trial_of docker-bridge-ip; emit_client_proxy; wait)
  printf '%s\n' "$tried"
  # Somebody may mend a failure at any moment, so its stamp matches none.
  case $tried in *'= trial status '[!0]*) stamp=failed ;; *'= trial docker-bridge-ip 0'*) ;; *) stamp=failed ;; esac
  emit_stamp trial "$stamp"
}

# Writes a small file beside each of $writes, or in the nearest folder above it. A wildcard of systemd skips its name.
emit_write_trials() {
  [ "$uid" = 0 ] || [ -n "$sudo" ] || return
  IFS=$nl
  for path in $writes; do
    unset IFS
    # shellcheck disable=SC2016 # The inner shell expands these.
    error=$($sudo $timeout sh -c 'exec 2>&1
      folder=$(readlink -f -- "$1" 2>/dev/null) || folder=$1
      until folder=${folder%/*}; [ -d "$folder/" ]; do :; done
      file=$folder/.weave-console-trial-$$
      trap "rm -f -- \"\$file\"" EXIT
      trap "exit 1" HUP INT TERM
      set -C
      head -c 8192 /dev/zero >"$file"' trial "$root${path#"$root"}") && continue
    error=${error%%"$nl"*}
    # The C library's words come last, as in `head: write error: No space left on device`.
    emit write-failed "${error##*: }:$path"
  done
  unset IFS
}

# is_protected PATH...: whether an attribute keeps even root from deleting one of these. Sets $answer.
# Many hosts have no lsattr, and opening a file for writing would wake whatever watches it. rmdir removes neither a
# file nor the folder that holds one, and the kernel looks at the attributes before it notices that.
is_protected() {
  answer=$($sudo $timeout rmdir -- "$@" 2>&1)
  contains "$answer" 'Operation not permitted'
}

# Prints which of $regular_files are immutable or append-only, or lie in such a folder.
emit_protected_files() {
  [ "$uid" = 0 ] || [ -n "$sudo" ] || { emit_unknown protected needs-root; return; }
  IFS=$nl
  set -- $regular_files
  unset IFS
  if [ $# -gt 0 ] && is_protected "$@"; then
    for path do
      is_protected "$path" || continue
      if ! can_access w "$path"; then emit protected "immutable file $path"
      elif ! can_access w "${path%/*}/"; then emit protected "immutable folder $path"
      elif is_protected "${path%/*}/"; then emit protected "append-only folder $path"
      else emit protected "append-only file $path"; fi
    done
  elif [ $# -gt 0 ]; then
    case $answer in *'Not a directory'* | *'Read-only file system'*) ;; *) emit_unknown protected failed rmdir; return ;; esac
  fi
  emit protected-known yes
}
