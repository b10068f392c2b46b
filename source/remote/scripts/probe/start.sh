# Part of probe.sh: what decides whether weave starts, and why it didn't.
#
# Uses, besides common.sh and the arguments of probe.sh:
#   $container           the name of weave's container (container.sh)
#   $daemon_stamp        the stamp of Docker's daemon (docker.sh)
#
# `emit FIELD TEXT` prints a fact for the console. $nl is a newline, $sudo and $timeout are command prefixes that may be
# empty, and $root is empty except in the demo.

# Prints the version of Docker and of its API, and whether it really is Podman.
emit_docker_version() {
  reuse docker-version "$daemon_stamp" && return
  if version=$(ask_docker version --format '{{.Server.Version}} {{.Server.MinAPIVersion}} {{.Server.APIVersion}}'); then
    emit docker "${version%%"$nl"*}"
    # Docker never had the versions 2 to 9, which Podman has.
    case $version in 1.* | [1-9][0-9].*) emit_stamp docker-version "$daemon_stamp"; return ;; esac
  fi
  case $(exec 2>&1; $timeout docker --version; ask_docker version) in *[Pp]odman*) emit podman yes ;; esac
}

emit_systemd_version() {
  # The output begins with `systemd VERSION`.
  set -- $($timeout systemctl --version)
  emit systemd "$2"
}

# has_read_error FILE...: whether one lies on a file system that has shut down after an error. XFS and some versions of
# ext4 then stay `rw` in the list of mounts, and answer `stat -f`, but open no file.
# Give it no folder: the `head` of busybox reports an I/O error for each.
has_read_error() {
  case $($sudo $timeout head -c 1 -- "$@" 2>&1 >/dev/null) in *'Input/output error'* | *'I/O error'*) ;; *) return 1 ;; esac
}

# Files that Docker and containerd always have in their folders.
docker_file=volumes/metadata.db containerd_file=io.containerd.metadata.v1.bolt/meta.db

# Sets $data_root and $containerd_root to the folders of Docker and of containerd. The second is empty if there is none.
find_docker_folders() {
  info=$(ask_docker info --format '{{.DockerRootDir}}{{println}}{{.DriverStatus}}')
  case $info in /*) data_root=${info%%"$nl"*} ;; *) data_root=/var/lib ;; esac

  # Read the top-level setting `root` of containerd's config.
  containerd_root=$($sudo sed -n -E "/^ *\[/q; s/^ *root *= *[\"']([^\"']+).*/\1/p" "$root/etc/containerd/config.toml")
  containerd_root=$root${containerd_root:-/var/lib/containerd}
  path_exists "$containerd_root"
  # 1 means that the folder is certainly missing, unless its disk has failed.
  if [ $? = 1 ] && ! has_read_error "$containerd_root/$containerd_file"; then containerd_root=; fi
}

is_on_ext() { [ "$($sudo $timeout stat -f -c %t "$1")" = ef53 ]; }

# emit_disk FOLDER LEAST-KIB: sets $free_kib, and prints whether a new container would lack space or inodes there.
emit_disk() {
  free_kib=unknown folder=$1 least=$2
  table=$($sudo $timeout df -Pk "$folder") || { emit_unknown disk failed df; return; }
  # From the second column, df's last line has the total, what is used, and what is free for ordinary users.
  set -- ${table##*"$nl"}
  free_kib=$4
  if [ "$4" -lt "$least" ]; then
    # Docker runs as root, for which only ext2 to ext4 keep a reserve. On a full btrfs, nobody can use the unused blocks.
    if [ "$2" -gt "$3" ] && [ $(($2 - $3 - unusable_kib)) -ge "$least" ] && is_on_ext "$folder"; then emit short-of "user-space $folder"
    else emit short-of "space $folder"; fi
  fi
  table=$($sudo $timeout df -Pi "$folder")
  set -- ${table##*"$nl"}
  # A file system that makes its inodes as it needs them has a total of 0.
  if [ "$2" -gt 0 ] && [ "$4" -lt $least_inodes ]; then emit short-of "inodes $folder"; fi
}

# What a few new containers need. They are small, so only a full disk counts.
least_docker_kib=16384 least_run_kib=512 least_inodes=64
# What ext4 counts as free, but keeps even from root.
unusable_kib=16384

# Whether /run or a disk of Docker may be full or have failed. `docker info` is too slow for every poll, so this looks at
# the usual places, and at the root and the volume of weave's container.
may_be_short() {
  pid=${state#*'"Pid":'}
  pid=${pid%%[!0-9]*}
  # Asking for its free space would mount a disk that a stopped Docker doesn't use.
  if [ -z "$state$listed" ]; then set --; else set -- "$root/var/lib/docker"; fi
  [ $# = 0 ] || ! has_read_error "$1/$docker_file" "$root/var/lib/containerd/$containerd_file" \
    "$root/proc/$pid/root/weavedb/weavedata.db" || return 0
  # Each file system gives four numbers: free blocks, their size, free inodes, all inodes.
  set -- $($sudo $timeout stat -f -c '%a %S %d %c' "$root/run" "$@" "$root/proc/$pid/root/" "$root/proc/$pid/root/weavedb")
  # If stat fails, df must tell.
  [ $# -ge 4 ] || return 0
  while [ $# -ge 4 ]; do
    if [ $(($1 * ($2 / 512) / 2)) -lt $least_docker_kib ] || { [ "$4" -gt 0 ] && [ "$3" -lt $least_inodes ]; }; then return 0; fi
    shift 4
  done
  return 1
}

read_only_awk=$(cat ./probe/read-only.awk)

# Whether a file system that could hold Docker's data is read-only.
has_read_only_mount() { [ -r "$root/proc/mounts" ] && [ -n "$(awk -v root="$root" "$read_only_awk" "$root/proc/mounts")" ]; }

# emit_read_only FOLDER: prints the folder, or a part of it, if the kernel's list of mounts has it as read-only.
emit_read_only() {
  [ -n "$may_be_read_only" ] && [ -n "$1" ] || return 0
  resolved=$($sudo $timeout readlink -f -- "$1") || resolved=$1
  FOLDER=$1 RESOLVED=$resolved awk "$read_only_awk" "$root/proc/mounts"
}

# emit_failed FOLDER FILE: prints the folder if the file in it shows that its disk has failed.
emit_failed() { if [ -n "$1" ] && has_read_error "$1/$2"; then emit short-of "reads $1"; fi; }

# emit_docker_disk FOLDER: like emit_disk. For a start, it also prints the free space.
emit_docker_disk() {
  emit_disk "$1" $least_docker_kib
  if [ -n "$will_start" ]; then emit disk "$free_kib $1"; fi
}

# Prints which of the file systems that a new container needs are full, read-only or have failed.
emit_shortages() {
  may_be_read_only=
  if has_read_only_mount; then may_be_read_only=yes; fi
  [ -n "$will_start$may_be_read_only" ] || may_be_short || return
  emit_disk "$root/run" $least_run_kib
  emit_read_only "$root/run"
  has docker && [ "$docker_gate" != closed ] || return
  find_docker_folders
  emit_docker_disk "$data_root"
  emit_read_only "$data_root"
  emit_failed "$data_root" $docker_file
  # containerd notes each container in its folder. With its image store, the images and their layers are there, too.
  emit_read_only "$containerd_root"
  emit_failed "$containerd_root" $containerd_file
  if [ -n "$containerd_root" ] && contains "$info" io.containerd.snapshotter; then emit_docker_disk "$containerd_root"; fi
}

# Prints why weave failed, from the unit's journal and the container's log:
#   last-words  up to four lines with a known cause: an overlapping route, or a failed DNS lookup
#   last-line   the last informative line of the unit's latest start
emit_failure_log() {
  if ! journal=$($sudo $timeout journalctl -u "$unit" -n 40 --no-pager -o cat) && has_unit_failed; then
    if ! has journalctl; then emit_unknown last-line no-tool journalctl
    elif [ "$uid" != 0 ] && [ -z "$sudo" ]; then emit_unknown last-line needs-root
    else emit_unknown last-line failed journalctl; fi
  fi
  journal=$(printf '%s\n' "$journal" | cut_lines)
  logs=$(ask_docker logs --tail 20 "$container" 2>&1) || logs=
  logs=$(printf '%s\n' "$logs" | cut_lines)
  causes=$(printf '%s\n' "$journal" "$logs" | sed -n -e '/overlaps with existing route/p' -e '/ lookup [^ ]*.*: /p' | head -n 4)
  if [ -n "$causes" ]; then emit last-words "$causes"; fi

  # Find the last informative line. The branches without a command skip lines that name no cause.
  last=
  IFS=$nl
  for line in $journal; do
    case $line in
    # A new start: forget the lines of earlier ones.
    'Starting '*) last= ;;
    # Routine messages of journalctl and systemd.
    '-- '* | 'Started '* | Stopp* | 'Failed to start '* | *': Failed with result '* | *' process exited, '* | *': Consumed '*) ;;
    # The same of systemd 219, which puts no colon after the unit's name.
    'Unit '*' entered failed state.' | *'.service failed.' | *' holdoff time'* | *'start request repeated too quickly'*) ;;
    # General hints that Docker and weave print after the real error.
    *'docker run --help'* | 'Weave is not running'* | 'You must pick another range'*) ;;
    # The cause is then the last line of the container's log.
    'The weave container has died'*) 
      # After a panic, the last line is only the end of a stack trace.
      last=$(printf '%s\n' "$logs" | sed -n '/^panic: /{p;q;}')
      last=${last:-${logs:-$line}}
      last=${last##*"$nl"} ;;
    # A warning that didn't stop the start.
    *', ignoring'*) ;;
    *' timed out'*) last=$line ;;
    # Any other line of systemd counts only if there is nothing better.
    *'.service: '*) last=${last:-$line} ;;
    # A launch that works prints only the id of its container.
    *[!0-9a-f]*[A-Za-z]* | *[A-Za-z]*[!0-9a-f[:space:]]*) last=$line ;;
    esac
  done
  unset IFS
  emit_error last-line "$last"
}
