/**
 * Part of `HOST_SCRIPT`: what decides whether weave starts, and why it didn't.
 *
 * - `launch_hints` takes what matters for a start from a line that may have secrets, and so stays on the host.
 * - `docker_version`: Docker never had the versions 2 to 9, which Podman has.
 * - `would_pull`: the weave script makes Docker pull a missing image, and a reading must change nothing.
 * - `last_words` skips the lines that follow every failure, and prefers weave's to systemd's.
 *   If their wording changes, one of them is shown.
 */
export const START = `launch_hints() {
  case $1 in *--ipalloc-range* | *--iprange*) is range-given yes ;; esac
  case $1 in *WEAVE_DOCKER_ARGS*DOCKER_API_VERSION*) is api-passed yes; return ;; esac
  case $1 in Exec*' --port'[\\ =][0-9]*) v=\${1##*--port?}; is unit-variable "WEAVE_PORT \${v%%[!0-9]*}" ;; esac
  case $1 in *-ipalloc-init*consensus=[0-9]*) v=\${1##*consensus=}; is unit-variable "consensus \${v%%[!0-9]*}" ;; esac
  for n in WEAVE_VERSION WEAVE_PORT DOCKER_API_VERSION; do
    case $1 in Environment*"$n"=[0-9]*) v=\${1##*"$n"=}; is unit-variable "$n \${v%%[!0-9.]*}" ;; esac
  done
}
docker_version() {
  v=$($root $limit docker version --format '{{.Server.Version}} {{.Server.MinAPIVersion}}') && is docker "\${v%%"$nl"*}"
  case $v in 1.* | [1-9][0-9].*) return ;; esac
  case $(exec 2>&1; $limit docker --version; $root $limit docker version) in *[Pp]odman*) is podman yes ;; esac
}
systemd_version() {
  set -- $($limit systemctl --version)
  is systemd "$2"
}
images() {
  list=$($root $limit docker images --format '{{.Repository}}:{{.Tag}}') || return
  is images-known yes
  for image in $list; do case \${image##*/} in weave:* | weaveexec:*) is image "\${image##*/}" ;; esac; done
}
would_pull() (
  for word in $settings; do export "$word"; done
  tag=\${release#\\"}; tag=\${tag%\\"}
  [ "$tag" != unreleased ] || tag=latest
  case $($root $limit docker images --format '{{.Repository}}:{{.Tag}}')$nl in
  *"\${DOCKERHUB_USER#docker.io/}/weaveexec:\${WEAVE_VERSION:-$tag}$nl"*) return 1 ;;
  esac
)
disk() {
  folder=$($root $limit docker info --format '{{.DockerRootDir}}')
  case $folder in /*) ;; *) folder=/var/lib ;; esac
  table=$($root $limit df -Pk "$folder") || return
  set -- \${table##*"$nl"}
  is disk "$4 $folder"
}
environment_files() {
  printf '%s\\n' "$show" | while IFS= read -r l; do
    case $l in EnvironmentFile*=/*) file=\${l#*=}; file=\${file% (*} ;; *) continue ;; esac
    there "$file"
    case "$? $l" in
    *[*?]*) kind=other ;;
    '1 '*'=no)') kind=missing ;;
    *) if $root grep -q '^ *PEERS *=' "$file"; then kind=peers; else kind=other; fi ;;
    esac
    is unit-reads "$kind $file"
  done
}
last_words() {
  log=$($root $limit journalctl -u "$unit" -n 40 --no-pager -o cat)
  logs=$($root $limit docker logs --tail 20 weave 2>&1) || logs=
  said=$(printf '%s\\n' "$log" "$logs" | sed -n -e '/overlaps with existing route/p' -e '/ lookup [^ ]*.*: /p' | head -n 4)
  [ -z "$said" ] || is last-words "$said"
  last=
  IFS=$nl
  for l in $log; do
    case $l in
    'Starting '*) last= ;;
    '-- '* | 'Started '* | Stopp* | 'Failed to start '* | *': Failed with result '* | *' process exited, '* | *': Consumed '*) ;;
    *'docker run --help'* | 'Weave is not running'* | 'You must pick another range'*) ;;
    'The weave container has died'*) last=\${logs:-$l}; last=\${last##*"$nl"} ;;
    *', ignoring'*) ;;
    *' timed out'*) last=$l ;;
    *'.service: '*) last=\${last:-$l} ;;
    *[A-Za-z]*) last=$l ;;
    esac
  done
  unset IFS
  case $last in '' | *"\${password:-$nl}"*) ;; *) is last-line "$last" ;; esac
}
`;
