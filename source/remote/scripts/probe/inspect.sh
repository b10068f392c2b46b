# Part of probe.sh: the facts that only a change needs.
#
# Uses, besides common.sh and the arguments of probe.sh:
#   $fragment, $dropins, $needs_reload  systemd's FragmentPath, DropInPaths and NeedDaemonReload of the unit (unit.sh)
#   $launcher                           the weave script that the unit launches; empty if there is none (unit.sh)
#   $state, $config                     the state of weave's container, and its arguments and variables (container.sh)
#
# `emit FIELD TEXT` prints a fact for the console. $nl is a newline, $sudo and $timeout are command prefixes that may
# be empty, and $root is empty except in the demo. A change is a maintenance operation, as opposed to polling.

# Prints whether a command under lock/fence.sh still runs. Such a command holds a flock on `lock.running`.
emit_fence_state() {
  has flock || return
  path_exists "$state_dir/lock.running"
  # 1: there is no such file. 2: this user may not look.
  case $? in 1) emit running no; return ;; 2) return ;; esac
  $sudo flock -n -s "$state_dir/lock.running" true
  case $? in 0) emit running no ;; 1) emit running yes ;; esac
}

# Prints the unit, its drop-ins and the files of `--unit-file` as they are, and whether the host has each thing of
# `--needs`.
emit_unit_files() {
  emit unit-reload "$needs_reload"
  # read_file (environment.sh) prints a file. Of the drop-ins for all services, only the administrator's count.
  for file in $dropins; do case $file in "$root"/etc/* | *"/$unit.d/"*) read_file unit "$file" ;; esac; done
  for file in $more_unit_files; do
    if ! contains " $dropins " " $root$file "; then read_file unit "$root$file"; fi
  done
  emit file end

  # A need is a path, or the name of a unit.
  for need in $needs; do
    case $need in
    /*) if $sudo test -e "$root$need"; then emit has "yes $need"; else emit has "no $need"; fi ;;
    *)
      loaded=$(timed systemctl $timeout systemctl show "$need" -p LoadState) || continue
      if [ "$loaded" = LoadState=loaded ]; then emit has "yes $need"; else emit has "no $need"; fi ;;
    esac
  done

  # The unit file itself, if it is readable and no longer than 64 KiB.
  [ -n "$fragment" ] && $sudo test -f "$fragment" && can_access r "$fragment" || return
  # The final dot keeps the shell from dropping trailing newlines.
  content=$($sudo head -c 65537 -- "$fragment"; printf .)
  [ ${#content} -le 65537 ] || return
  emit unit-path "$fragment"
  mode=$($sudo stat -L -c %a -- "$fragment") && emit unit-mode "$mode"
  hash_file "$fragment"
  emit unit-file-digest "$digest"
  emit_exact unit-content "$content"
}

# Prints what is needed to write a unit for the running container: its arguments and variables with the password,
# and the lines of rc.local, cron and init.d that launch weave.
emit_launch() {
  file=$(command -v docker) && emit docker-path "$file"
  # The dot marks the end of the text.
  if [ -n "$state" ]; then emit_exact container-launch "${config#"$nl"}."; fi
  [ -z "$launcher" ] || return
  set +f
  set -- "$root"/etc/rc.local "$root"/etc/rc.d/rc.local "$root"/etc/crontab "$root"/etc/cron.d/* "$root"/etc/init.d/*
  set -f
  # Keep only FILE:LINE, since the text may hold a password.
  found=$($sudo $timeout grep -rnsE '^[^#]*weave[^ ]* +launch' /dev/null "$@" "$root/var/spool/cron" |
    sed 's/^\([^:]*:[0-9]*\):.*/\1/')
  if [ -n "$found" ]; then emit other-starter "$found"; fi
}

# Prints SSH_CONNECTION. sudo drops that variable, so it is then taken from the nearest parent process that has it.
emit_ssh_connection() {
  ends=$SSH_CONNECTION parent=$PPID
  while [ -z "$ends" ] && [ -n "$SUDO_USER" ] && [ "${parent:-0}" -gt 1 ]; do
    ends=$(tr '\0' '\n' <"/proc/$parent/environ" | sed -n 's/^SSH_CONNECTION=//p')
    parent=$(sed -n 's/^PPid:[^0-9]*//p' "/proc/$parent/status")
  done
  if [ -n "$ends" ]; then emit ssh-connection "$ends"; fi
}

# inspect [ENTRY HOST PORT]...: prints what $extras asks for, and tests the other hosts, 16 at a time.
inspect() {
  emit_fence_state
  emit_unit_files
  if wants launch; then emit_launch; fi
  if wants ssh; then emit_ssh_connection; fi
  if [ -n "$will_start" ]; then
    emit_images &
    emit_disks
  fi
  if wants starts || wants upgrade; then emit_iptables; fi
  # These two are in probe-upgrade.sh.
  if wants upgrade; then emit_upgrade; fi
  if wants packages; then emit_docker_update; fi
  count=0
  while [ $# -ge 3 ]; do
    emit_reach "$1" "$2" "$3" &
    shift 3
    count=$((count + 1))
    if [ $((count % 16)) -eq 0 ]; then wait; fi
  done
  wait
}
