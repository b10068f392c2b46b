# Reads the facts of a host that weave doesn't report. Changes nothing for good. Runs on dash, bash and busybox.
#
# Arguments: 1 unit               4 machine id file       7 state folder
#            2 environment file   5 boot id file          8 salt for digests; without one there are no digests
#            3 weave script       6 `sudo` or `no-sudo`
#            With `?` in front, each of the first three is only a guess, and the script searches for the real one.
#
#            A ninth argument also reads what a change needs: the files as they are, and leftovers. It is `-`, or a list
#            of:
#              attached  the restart policies of the containers, and what `weave ps` sees
#              names     all names that this peer has in weaveDNS or has saved, and the host names of the containers
#              starts    the images, the disk and the ports in use
#              trial     whether the weave script works, by running it
#              launch    the arguments of the running weave, with their secrets, and the ports in use
#              ssh       the addresses at both ends of this SSH connection
#              job       the record of the last restart that the host ran by itself
#              files     less, for checks of files: no firewall, containers, leftovers or disks
#              modules   may load the kernel modules by which ss reads sockets
#              spare     with `files`: no call of a Docker that systemd would start again if it were stopped just then
#              upgrade, packages, applications, sockets, ready, placement  see probe-extended.sh
#            Then follow pairs: `--environment PATH` and `--unit-file PATH` read one more file, and `--needs NAME` looks
#            for a path or a unit. `--backups ID` reads the copies that this change has kept of the environment files.
#            `--write PATH` tries a write beside that file. `--unit NAME` adds a unit to the applications.
#            `--ready OCCASION` is what the hook `ready` is told.
#            Last come triples of ENTRY HOST PORT: does HOST resolve, and does PORT accept a TCP connection?
#            With `-` as PORT only the name is checked.
#
# Variables: read-host.ts puts those in capitals, such as CONTAINER_FORMAT, in front of the script. $slowness is the
#            factor for time limits, if the host is known to be slow. $sudo_said and $sudo_allows tell of an earlier
#            refusal of sudo (remote/command.ts), and $known_stamps of earlier readings (reuse.sh). With $borrows, the
#            firewall, the bridge and its containers are left out. $lease_dir is the lock's runtime folder. These come from the files in probe/:
#              $sudo, $timeout  command prefixes, empty if not needed or not available (common.sh)
#              $nl, $uid        a newline, and the id of this user (common.sh)
#              $peers           the arguments of `weave launch` that were found so far (common.sh)
#              $unit_state      the output of `systemctl show` for weave's unit (unit.sh)
#              $state           Docker's state of weave's container, as JSON (container.sh)
#              $has_flaw        not empty if systemd may misread an environment file (environment.sh)
#
# Output:    between a first and a last line, `= FIELD TEXT`, or `! FIELD REASON` if a fact is unknown. Every line of
#            remote content gets its `= FIELD ` here, so it can't pass for another field. Secrets are replaced by salted
#            digests, which are enough to compare hosts. Some facts are only read if weave doesn't run.
#            Before all that, common.sh prints `= pace`, which tells how slow the host is.
# Exit code: 0, unless it was killed.
#
# This runs on every host all the time, and starting a program is the expensive part. So the shell itself cuts text,
# functions return values in variables, and each file is read once. Commands that could hang run by `timeout`.
#
# shellcheck disable=SC2046,SC2086 # Lists and command prefixes are split into words on purpose, and globbing is off.

unit=$1 env_file=$2 weave=$3 machine_id_file=$4 boot_id_file=$5 sudo_mode=$6 state_dir=$7 salt=$8 extras=$9
if [ $# -ge 9 ]; then shift 9; fi

# Take the `?` off the first three arguments, and note which of them must be searched for.
case $unit in \?*) unit=${unit#?} find_unit=yes ;; *) find_unit= ;; esac
case $env_file in \?*) env_file=${env_file#?} find_file=yes ;; *) find_file= ;; esac
case $weave in \?*) weave=${weave#?} find_script=yes ;; *) find_script= ;; esac
case $extras in *starts*) will_start=yes ;; *) will_start= ;; esac

export LC_ALL=C
set -f
exec 2>/dev/null </dev/null

. ./probe/common.sh
. ./probe/reuse.sh
. ./lib/weave-settings.sh
. ./probe/unit.sh
. ./probe/environment.sh
. ./probe/docker.sh
. ./probe/container.sh
. ./probe/access.sh
. ./probe/images.sh
. ./probe/start.sh
. ./probe/kernel.sh
. ./probe/ports.sh
. ./probe/network.sh
. ./probe/bridge.sh
. ./probe/ipsec.sh
. ./probe/trial.sh
. ./probe/hooks.sh
. ./probe/inspect.sh

# Read the pairs of options. The triples stay in "$@".
more_env_files= more_unit_files= needs= backups_of= writes= more_units= occasion=
while :; do
  # shellcheck disable=SC2034 # Only probe-extended.sh needs $occasion.
  case $1 in
  # One path on each line. The `?` tells emit_env_files to put the root folder of a demo host in front.
  --environment) more_env_files="$more_env_files?$2$nl" ;;
  --unit-file) more_unit_files="$more_unit_files $2" ;;
  --backups) backups_of=$2 ;;
  --write) writes=$writes$2$nl ;;
  --unit) more_units="$more_units $2" ;;
  --ready) occasion=$2 ;;
  --needs) needs="$needs $2" ;;
  *) break ;;
  esac
  shift 2
done

# Prints who and where we are. Sets $host_name and $sudo.
emit_account() {
  host_name=$(hostname || uname -n)
  emit hostname "$host_name"
  # The console has run the whole probe by sudo.
  if [ "$sudo_mode" = sudo ] && [ "$uid" = 0 ] && [ "${SUDO_UID:-0}" != 0 ]; then
    emit user "$SUDO_USER"
    emit uid "$SUDO_UID"
    emit sudo yes
    return
  fi
  emit user "${LOGNAME:-$(id -un || id -u)}"
  emit uid "$uid"
  if [ "$sudo_mode" != sudo ] || [ "$uid" = 0 ]; then return; fi
  error=${sudo_said-} allowed=${sudo_allows-}
  if [ -z "$error" ] && error=$(timed sudo $timeout sudo -n true 2>&1); then
    sudo='sudo -n'
    emit sudo yes
  else
    emit sudo no
    emit sudo-said "$error"
    # sudo asks for a password even if it would refuse the command. Its list is free once any command needs none.
    [ -n "$allowed" ] || return
    case $allowed in *[\):,]' ALL'* | */sh | */sh[,"$nl"]*) ;; *) emit sudo-limited yes ;; esac
  fi
}

# read_first_line FILE: sets $line, even if it has no newline. Fails if the file is empty or can't be read.
read_first_line() {
  line=
  { IFS= read -r line || [ -n "$line" ]; } <"$1"
}

# emit_first_line FIELD FILE: prints the first line of a file, read by sudo if necessary, or why it is unknown.
emit_first_line() {
  if ! read_first_line "$2" && [ -n "$sudo" ]; then line=$($sudo head -n 1 -- "$2"); fi
  if [ -n "$line" ]; then emit "$1" "$line"
  elif path_exists "$2"; then emit_unknown "$1" empty "$2"
  else emit_unknown "$1" missing "$2"; fi
}

sed_works() { sed -n p /dev/null; }

# Prints the version of the weave script. Sets $release.
emit_script_version() {
  if ! is_special "$weave" && version=$($sudo sed -n '/^SCRIPT_VERSION=/{s///p;q;}' "$weave") && [ -n "$version" ]; then
    release=$version
    emit script-version "$version"
  elif ! sed_works && path_exists "$weave"; then
    emit_unknown script-version failed sed
  elif path_exists "$weave"; then
    emit_unknown script-version no-version "$weave"
  else
    emit_unknown script-version missing "$weave"
    if [ -n "$will_start" ] && ! has "$weave"; then emit script-missing "$weave"; fi
  fi
}

# Prints the tombstones: the records of dead peers that were removed.
emit_tombstones() {
  file=$state_dir/reclaimed
  path_exists "$file"
  case $? in
  # There is no such file, and so no tombstone.
  1) emit reclaimed-known yes; return ;;
  # This user may not look into the folder.
  2) emit_unknown reclaimed unreadable "$state_dir"; return ;;
  esac
  if text=$($sudo head -c 65536 -- "$file"); then
    emit reclaimed-known yes
    if [ -n "$text" ]; then emit reclaimed "$text"; fi
  else emit_unknown reclaimed unreadable "$file"; fi
}

# Prints whether the host is at a job. lock/fence.sh writes the name of its command into the file that it has flocked.
emit_restarting() {
  read_first_line "$state_dir/lock.running" && [ "$line" = restart-job ] || return 0
  flock -n -s "$state_dir/lock.running" true
  if [ $? = 1 ]; then emit restarting yes; fi
}

changes_awk=$(cat ./probe/changes.awk)

# Prints what changes have meant to do, and how they ended. If the folder can't be read, the tombstones say so.
emit_changes() {
  file=$state_dir/lock.log
  path_exists "$file" || return 0
  text=$($sudo tail -c 1048576 -- "$file") || { emit_unknown change unreadable "$file"; return; }
  text=$(printf '%s\n' "$text" | awk "$changes_awk")
  if [ -n "$text" ]; then emit change "$text"; fi
  case $text in *' remove-peer '* | *' reclaim-peer '* | *' replace-'*) emit_passwords_of_backups ;; esac
}

# Prints the time of the host. It pads the nanoseconds itself: `date` of uutils 0.8 ignores a width and drops
# leading zeros, and busybox may have no `%N`.
emit_clock() {
  set -- $(date '+%s %N')
  seconds=$1 nanoseconds=$2
  case $nanoseconds in
  # Empty, not a number, or longer than nine digits.
  '' | *[!0-9]* | ??????????*) emit clock-s "$seconds" ;;
  *)
    while [ ${#nanoseconds} -lt 9 ]; do nanoseconds=0$nanoseconds; done
    milliseconds=${nanoseconds%??????}
    emit clock-ms "$seconds$milliseconds" ;;
  esac
}

# shows_failure STATE: whether the state of the unit or container shows a failure or a nonzero exit code.
shows_failure() {
  case $1 in *ActiveState=failed* | *SubState=auto-restart* | *'"ExitCode":'[1-9]*) return 0 ;; *) return 1 ;; esac
}

has_unit_failed() { contains "$unit_state" ActiveState=failed || contains "$unit_state" SubState=auto-restart; }

main() {
  emit_account
  # This comes early, so that it is about the same moment as the poll that has found weave silent.
  emit_restarting
  emit_first_line machine-id "$machine_id_file"
  emit_first_line boot-id "$boot_id_file"
  boot_id=$line
  emit_unit
  # Each question wakes systemd, after which the gate to Docker must ask again. So this comes first.
  if is_for_change; then emit_userspace; fi
  emit_script_path
  emit_env_files
  use_unit_settings
  emit_container
  emit_open_files
  if ! wants files && [ -z "${borrows-}" ]; then emit_firewall & fi
  emit_routes
  emit_script_version
  resolve_peers "$peers"
  # Let the background jobs finish, so that their output can't land in the middle of a long line.
  wait
  if [ -n "$has_flaw" ] || [ -n "$will_start" ]; then emit_systemd_version; fi

  # If the unit or the container has failed, look for the cause.
  if shows_failure "$unit_state" || shows_failure "$state"; then emit_failure_log; fi
  if wants launch || wants starts || has_unit_failed; then emit_ports_in_use; fi
  if wants starts || wants attached || wants trial || wants upgrade; then read_images; fi
  if ! wants files; then
    emit_shortages
    if [ -z "${borrows-}" ]; then emit_bridge; else skip_bridge; fi
    if is_for_change || ! is_running; then emit_leftovers; fi
    if [ -n "$state$listed" ] && { is_running || wants starts; }; then emit_plugin_subnet; fi
  fi
  emit_tombstones
  emit_changes
  emit_debt
  for tool in flock curl docker systemctl timeout sha256sum awk sudo journalctl; do
    if has $tool; then emit tool $tool; fi
  done
  if is_for_change; then inspect "$@"; fi
  emit_clock
}

# Descriptor 3 lets `timed` report a timeout even while the output of its command is captured.
# If that subshell is killed, its output must not pass for all facts.
output=$(main "$@" 3>&1) || exit
printf '%s\n' '' 'weave-console-host 1' "$output" 'weave-console-host 1 end'
