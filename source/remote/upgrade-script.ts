const IMAGE_FORMAT = '{{.Architecture}}{{range .RepoTags}} {{.}}{{end}}';

/** Goes with `HOST_SCRIPT` for an upgrade. */
export const UPGRADE_FACTS = String.raw`script_at() {
  $root test -f "$2" || return
  digest_of "$2"
  v=$($root sed -n '/^SCRIPT_VERSION=/{s///;s/"//g;p;q;}' "$2")
  is "script-$1" "$v $d $(image_owner "$2")"
}
upgrade_facts() {
  is upgrade yes
  script_at installed "$weave"
  script_at new "$weave.new"
  script_at old "$weave.old"
  is architecture "$($docker version --format '{{.Server.Arch}}')"
  is setting "$settings"
  case $launches in /*) [ ! -e "$base$launches" ] || [ "$base$launches" -ef "$weave" ] || is other-script "$launches" ;; esac
  list=$($docker images --format '{{.Repository}}:{{.Tag}}') || return
  list=$(printf '%s\n' "$list" | grep -E '/weave(exec|db)?:[^<]')
  [ -z "$list" ] || list=$($docker image inspect -f '${IMAGE_FORMAT}' $list) || return
  is image-for "$list"
}
`;

/** Goes with `HOST_SCRIPT` for a restart: the Docker that an update would install, by the package lists as they are. */
export const DOCKER_UPDATE = `docker_update() {
  if has apt-cache; then
    v=$($more apt-cache -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= policy docker-ce docker.io moby-engine |
      awk '$1 == "Installed:" { now = $2 } $1 == "Candidate:" && now != "(none)" && now != $2 { print $2 }')
  elif has dnf; then
    v=$($root $more dnf -C -q list --upgrades docker-ce docker moby-engine | awk '$1 ~ /^(docker|moby)/ { print $2 }')
  else return; fi
  [ -z "$v" ] || is docker-update "$v"
}
`;
