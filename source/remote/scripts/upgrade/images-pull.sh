# Pulls images by Docker itself. `weave setup` would also install the CNI plugin of its release.
#
# Arguments: those of lib/weave-setup.sh, then the images.
# Output:    at each change, `= pulling IMAGE NUMBER COUNT COMPLETE LAYERS BYTES`. That is image NUMBER of COUNT, of whose
#            LAYERS so many are COMPLETE. BYTES have arrived of the others. Then Docker's last words about the image.
# Exit code: 78 if a pull fails or stalls.

. ./lib/weave-setup.sh
. ./lib/time-limit.sh
. ./lib/is-timeout.sh
. ./lib/docker-error.sh

nl='
'
scrub_awk=$(cat ./probe/scrub.awk)

# Prints the logins that Docker's client has stored, as they are sent and in plain text. A registry may quote them.
list_logins() {
  for login in $(tr , '\n' <~/.docker/config.json | sed -n -E 's/.*"(auth|identitytoken)" *: *"([^"]+)".*/\2/p'); do
    printf '%s\n' "$login" "$(printf %s "$login" | base64 -d | sed -n 's/^[^:]*://p')"
  done
}

without_logins() {
  logins=$(list_logins 2>/dev/null)
  if [ -z "$logins" ]; then printf '%s\n' "$1"; else printf '%s\n' "$1" "$logins" | awk "$scrub_awk"; fi
}

# Sets $bytes to the size of the layers that the daemons are writing, with either image store. Without a terminal,
# Docker prints nothing while a layer arrives.
measure_layers() {
  bytes=0
  for daemon in $daemons; do
    # shellcheck disable=SC2012 # Only ls shows where the links lead without a process for each.
    for descriptor in $(ls -l "/proc/$daemon/fd" 2>/dev/null | awk '$NF ~ /\/GetImageBlob|\/ingest\/.*\/data$/ { print $(NF - 2) }'); do
      size=$(stat -L -c %s "/proc/$daemon/fd/$descriptor" 2>/dev/null) && bytes=$((bytes + size))
    done
  done
}

# Prints `pid PID`, Docker's lines, and `exit CODE`, with a line `tick` every 3 seconds.
run_pull() {
  (trap 'kill $! 2>/dev/null; exit' TERM; while sleep 3 & wait $! && echo tick; do :; done) 2>/dev/null &
  ticker=$!
  # shellcheck disable=SC2016,SC2086 # The inner shell expands these, and the prefix is split into words.
  $timeout sh -c 'echo "pid $$"; exec docker pull "$0"' "$image" </dev/null 2>&1
  echo "exit $?"
  kill "$ticker"
}

# Follows the output of run_pull. Docker would wait for ever on a registry or proxy that accepts a request and says
# nothing. So a pull is ended after 45 s without a first line, or after 300 s in which neither a line nor a byte came.
# Docker is also silent for up to a minute for each mirror that drops packets, and may ask them again after a line.
watch_pull() {
  pid= errors= shown= complete=0 layers=0 bytes=0 idle=0 has_spoken= patience=$((45 + 60 * mirrors))
  while :; do
    progress="= pulling $image $number $count $complete $layers $bytes"
    [ "$progress" = "$shown" ] || printf '%s\n' "$progress"
    shown=$progress
    IFS= read -r line || return 1
    case $line in
    'pid '*) pid=${pid:-${line#* }}; continue ;;
    'exit 0') return 0 ;;
    'exit '*)
      if is_timeout "${line#* }"; then refuse 1 pull-too-slow; fi
      docker_failed "${errors%?}"
      return 1 ;;
    tick)
      before=$bytes
      measure_layers
      if [ "$bytes" = "$before" ]; then idle=$((idle + 3)); else idle=0; fi
      # A daemon that can't be watched may well be receiving a layer.
      [ "$idle" -ge "$patience" ] && { [ -z "$has_spoken" ] || [ -n "$daemons" ]; } || continue
      kill "$pid" 2>/dev/null
      # The pull may have ended while its lines waited in the pipe.
      case $nl$(cat)$nl in *"${nl}exit 0$nl"*) return 0 ;; esac
      refuse 1 pull-stalled "$patience" ;;
    *': Pulling fs layer') layers=$((layers + 1)) ;;
    *': Already exists') layers=$((layers + 1)) complete=$((complete + 1)) ;;
    *': Pull complete') complete=$((complete + 1)) ;;
    *': Pulling from '* | *': Waiting' | *': Verifying Checksum' | *': Download complete' | *': Retrying in '*) ;;
    'Digest: '* | 'Status: '*) printf '%s\n' "$line" ;;
    '') continue ;;
    *) errors=$errors$(without_logins "$line")$nl; continue ;;
    esac
    idle=0 has_spoken=yes patience=$((300 + 60 * mirrors))
  done
}

count=$# number=0
for image; do
  number=$((number + 1))
  may_call_docker || refuse 78 docker-asleep
  mirrors=$(${timeout:+timeout 30} docker info --format '{{len .RegistryConfig.Mirrors}}' 2>/dev/null </dev/null)
  case $mirrors in [0-9] | [1-9][0-9]) ;; *) mirrors=0 ;; esac
  daemons=$(pidof dockerd 2>/dev/null) && daemons="$daemons $(pidof containerd)"
  run_pull | watch_pull || exit 78
done
