# Part of probe.sh: reads the extra facts that a maintenance change needs and routine polling doesn't.
# The entry point is `inspect`, at the end. `emit FIELD TEXT` prints one fact for the console.
#
# Variables set elsewhere:
#   $more_unit_files, $needs            the values of the probe's options --unit-file and --needs
#   $will_start                         not empty if the console asked for the facts needed to start weave
#   $sudo, $timeout                     command prefixes, which may be empty
#   $root, $nl                          a path prefix, empty except in the demo, and a newline
#   $fragment, $dropins, $needs_reload  systemd's FragmentPath, DropInPaths and NeedDaemonReload of the unit (unit.sh)
#   $launcher                           the weave script that the unit launches; empty if there is none (unit.sh)
#   $state, $config                     the state of weave's container, and its arguments and variables (container.sh)

# Prints whether a command under lock/fence.sh still runs. Such a command holds a flock on `lock.running`.
emit_fence_state() {
  has flock || return
  path_exists "$state_dir/lock.running"
  # 1: there is no such file. 2: this user may not look.
  case $? in 1) emit running no; return ;; 2) return ;; esac
  $sudo flock -n -s "$state_dir/lock.running" true
  case $? in 0) emit running no ;; 1) emit running yes ;; esac
}

try_lock_folders=$(cat ./probe/lock-folders.sh)

# Prints why the lock would be refused here. A majority holds the lock without this host, and a change then fails on it.
emit_lock_refusal() {
  [ "$uid" = 0 ] || [ -n "$sudo" ] || return
  text=$($sudo $timeout sh -c "$try_lock_folders" lock-folders "$state_dir" ${lease_dir:+"$lease_dir"}) ||
    { emit_unknown lock-refusal failed sh; return; }
  [ -z "$text" ] || emit lock-refusal "$text"
}

# Prints what job/run.sh has written down. It comes after the fence's state: if no command ran then, it is complete.
emit_job() {
  if text=$($sudo head -c 65536 -- "$state_dir/job"); then
    # A job that could not write its first line has done nothing.
    if [ -n "$text" ]; then emit job "$text"; else emit job-absent yes; fi
  elif path_exists "$state_dir/job" || [ $? = 2 ]; then emit_unknown job unreadable "$state_dir/job"
  else emit job-absent yes; fi
}

# Prints the contents of weave's unit file, its drop-ins and $more_unit_files, and whether each path or unit in $needs
# exists.
emit_unit_files() {
  emit unit-reload "$needs_reload"
  # read_file (environment.sh) prints a file. A drop-in counts if it is in /etc or belongs to this unit alone.
  for file in $dropins; do case $file in "$root"/etc/* | *"/$unit.d/"*) read_file unit "$file" ;; esac; done
  for file in $more_unit_files; do
    if ! contains " $dropins " " $root$file "; then read_file unit "$root$file"; fi
  done
  # Marks the end of the last file's facts.
  emit file end

  # A need is a path, or the name of a unit.
  for need in $needs; do
    case $need in
    /*) if $sudo test -e "$root$need"; then emit has "yes $need"; else emit has "no $need"; fi ;;
    *)
      # `timed LABEL COMMAND...` runs the command, and reports a timeout under that label.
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
  regular_files=$regular_files$fragment$nl
  mode=$($sudo stat -L -c %a -- "$fragment") && emit unit-mode "$mode"
  # Sets $digest.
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

# Prints what weave/keep-added.sh has saved.
emit_added() {
  file=$state_dir/added
  path_exists "$file"
  case $? in
  1) ;;
  0) if text=$($sudo head -c 4194304 -- "$file"); then emit kept "$text"; else emit_unknown kept unreadable "$file"; fi ;;
  *) emit_unknown kept unreadable "$state_dir" ;;
  esac
}

# Prints what a soft reboot changes. It keeps the boot id. systemd 254 and 255 change only the time of sysinit.target.
emit_userspace() {
  text=$($timeout systemctl show -p SoftRebootsCount,UserspaceTimestampMonotonic) || return 0
  if [ -n "$text" ]; then emit userspace "$text"; fi
  case $text in *SoftRebootsCount=[0-9]*) return ;; esac
  text=$($timeout systemctl show sysinit.target -p ActiveEnterTimestampMonotonic)
  case $text in ActiveEnterTimestampMonotonic=[1-9]*) emit sysinit "${text#*=}" ;; esac
}

# emit_for_change [ENTRY HOST PORT]...: `wants NAME` is true if the console asked for that optional group of facts.
emit_for_change() {
  emit_fence_state
  if ! wants files; then emit_lock_refusal; fi
  if wants job; then emit_job; fi
  emit_hooks
  if read_first_line "$root/proc/sys/kernel/osrelease"; then emit kernel "$line"; fi
  if wants ready; then emit_ready; fi
  emit_unit_files
  emit_backups
  emit_origins
  emit_other_readers
  emit_wrong_labels
  if wants launch; then emit_launch; fi
  if wants names; then emit_added; fi
  if wants ssh; then emit_ssh_connection; fi
  if wants applications; then emit_applications; fi
  if wants sockets; then emit_sockets; fi
  if wants copies; then emit_password_copies; fi
  if wants placement; then emit_placements; fi
  if [ -n "$will_start" ]; then emit_images; fi
  emit_write_trials
  emit_protected_files
  if wants starts || wants upgrade; then emit_iptables; fi
  if wants starts && ! reuse openvswitch "$daemon_stamp"; then
    emit_module openvswitch openvswitch ovs_dp_
    emit_ipsec_modules
    emit_stamp openvswitch "$daemon_stamp"
  fi
  if wants starts; then emit_link_mtus; fi
  # These two are in probe-extended.sh, as are emit_applications, emit_sockets, emit_placements and emit_password_copies.
  if wants upgrade; then emit_upgrade; fi
  if wants packages; then emit_docker_update; fi
  # Test whether each HOST resolves and accepts a connection on PORT, 16 hosts at a time.
  count=0
  while [ $# -ge 3 ]; do
    emit_reach "$1" "$2" "$3" &
    shift 3
    count=$((count + 1))
    if [ $((count % 16)) -eq 0 ]; then wait; fi
  done
  wait
}

# inspect [ENTRY HOST PORT]...: prints the facts for a change. The trial mostly waits for Docker, so it runs beside the
# rest, but only once the containers are listed. The pipe keeps its output from landing in the middle of a long line.
inspect() {
  if wants trial; then emit_weave_trial 3>&1 | { emit_for_change "$@" </dev/null; cat; }
  else emit_for_change "$@"; fi
}
