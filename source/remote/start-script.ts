/**
 * Part of `HOST_SCRIPT`: what decides whether weave starts, and why it didn't.
 *
 * - `docker_version`: Docker never had the versions 2 to 9, which Podman has.
 * - `would_pull`: the weave script makes Docker pull a missing image, and a reading must change nothing.
 * - `image_owner SCRIPT`: whose images a weave script takes without DOCKERHUB_USER.
 * - `disk`: with the containerd image store, images and containers are in containerd's folder. Volumes stay in Docker's.
 * - `last_words` skips the lines that follow every failure, and prefers weave's to systemd's.
 *   If their wording changes, one of them is shown.
 */
export const START = `docker_version() {
  v=$($docker version --format '{{.Server.Version}} {{.Server.MinAPIVersion}} {{.Server.APIVersion}}') && is docker "\${v%%"$nl"*}"
  case $v in 1.* | [1-9][0-9].*) return ;; esac
  case $(exec 2>&1; $limit docker --version; $docker version) in *[Pp]odman*) is podman yes ;; esac
}
systemd_version() {
  set -- $($limit systemctl --version)
  is systemd "$2"
}
images() {
  list=$($docker images --format '{{.Repository}}:{{.Tag}}') || return
  is images-known yes
  for image in $list; do case \${image##*/} in weave:* | weaveexec:*) is image "\${image##*/}" ;; esac; done
}
image_owner() { $root sed -n '/^DOCKERHUB_USER=.*:-/{s///;s/[}"]//g;p;q;}' "$1"; }
would_pull() (
  for word in $settings; do export "$word"; done
  tag=\${release#\\"}; tag=\${tag%\\"}
  [ "$tag" != unreleased ] || tag=latest
  owner=\${DOCKERHUB_USER:-$(image_owner "$weave")}
  image=\${owner#docker.io/}/weaveexec:\${WEAVE_VERSION:-$tag}
  case $nl$($docker images --format '{{.Repository}}:{{.Tag}}')$nl in
  *"$nl$image$nl"* | *"\${nl}docker.io/$image$nl"*) return 1 ;;
  esac
)
free_in() {
  table=$($root $limit df -Pk "$1") || { is disk "unknown $1"; return; }
  set -- "$1" \${table##*"$nl"}
  is disk "$5 $1"
}
disk() {
  info=$($docker info --format '{{.DockerRootDir}}{{println}}{{.DriverStatus}}')
  case $info in /*) free_in "\${info%%"$nl"*}" ;; *) free_in /var/lib ;; esac
  case $info in *io.containerd.snapshotter*) ;; *) return ;; esac
  folder=$($root sed -n -E "/^ *\\[/q; s/^ *root *= *[\\"']([^\\"']+).*/\\1/p" "$base/etc/containerd/config.toml")
  folder=$base\${folder:-/var/lib/containerd}
  there "$folder"
  [ $? = 1 ] || free_in "$folder"
}
last_words() {
  log=$($root $limit journalctl -u "$unit" -n 40 --no-pager -o cat)
  logs=$($docker logs --tail 20 "$container" 2>&1) || logs=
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
