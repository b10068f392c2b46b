# Extends probe.sh, which reads the facts of a host, by the topics that its ninth argument can ask for. They are rarely
# needed, so their code is not sent with every probe:
#
#   upgrade       the weave scripts and images of the host
#   packages      the Docker that an update would install
#   applications  the units around weave's, the clients of its proxy, and the health of containers
#   sockets       whom the containers are connected to
#   ready         the answer of the site's hook of that name
#   placement     the fixed addresses and the volumes of the containers
#
# Arguments, output and exit code are those of probe.sh, which is included at the end and calls these functions.
# They use its helpers and variables: $sudo and $long_timeout (command prefixes), ask_docker (docker.sh), $weave (the
# script's path), $launcher (the script that the unit launches), $settings (the unit's variables), $root (demo only).
#
# shellcheck disable=SC2046,SC2086 # Lists and command prefixes are split into words on purpose, and globbing is off.

# emit_script PLACE PATH: prints version, sha256 and image owner of a weave script, if there is one.
# PLACE is installed, new or old. hash_file sets $digest.
emit_script() {
  $sudo test -f "$2" || return
  hash_file "$2"
  version=$($sudo sed -n '/^SCRIPT_VERSION=/{s///;s/"//g;p;q;}' "$2")
  emit "script-$1" "$version $digest $(image_owner "$2")"
}

# Prints the installed, the new and the old script, the unit's settings, and weave's images with their architecture.
emit_upgrade() {
  emit upgrade yes
  emit_script installed "$weave"
  $sudo test -x "$weave" || emit not-executable yes
  emit_script new "$weave.new"
  emit_script old "$weave.old"
  # A new host gets the unit of such a peer, with all that it fetches. A reading for a start has looked already.
  [ -n "$will_start" ] || { emit_fetches; read_launch_settings; }
  emit setting "$settings${launch_owner:+${nl}DOCKERHUB_USER=$launch_owner}"
  # Report it if the unit launches another existing script than $weave.
  case $launcher in
  /*) if [ -e "$root$launcher" ] && [ ! "$root$launcher" -ef "$weave" ]; then emit other-script "$launcher"; fi ;;
  esac
  [ -n "$has_images" ] || return 0
  emit_image_architectures
  # A host that only supplies images need not run them.
  if [ -n "$will_start" ]; then emit_architecture; fi
}

emit_architecture() {
  reuse architecture "$daemon_stamp" && return
  architecture=$(ask_docker version --format '{{.Server.Arch}}') || return
  emit architecture "${architecture%%"$nl"*}"
  emit_stamp architecture "$daemon_stamp"
}

emit_image_architectures() {
  # Keep weave's images, except those with the tag `<none>`.
  own_images=$(printf '%s\n' "$images" | grep -E '/weave(exec|db)?:[^<]')
  if [ -z "$own_images" ]; then emit image-for ''; return; fi
  stamp_images
  reuse image-for "$stamp" && return
  set --
  for word in $own_images; do case $word in */*) set -- "$@" "$word" ;; esac; done
  answer=$(ask_docker image inspect -f '{{.Architecture}}{{range .RepoTags}} {{.}}{{end}}' "$@") || return
  emit image-for "$answer"
  emit_stamp image-for "$stamp"
}

# Sets $stamp by the files from which apt takes its answer, or to nothing if the packages are elsewhere.
stamp_apt() {
  stamp=
  [ -f "$root/var/lib/dpkg/status" ] || return 0
  set +f
  files=$(stat -L -c '%n %i %s %z' -- "$root/var/lib/dpkg/status" "$root"/var/lib/apt/lists/* "$root"/etc/apt/* "$root"/etc/apt/*/*)
  set -f
  [ -z "$files" ] || stamp_text "$files"
}

# Prints the version of Docker that an update would install, by the package lists as they are.
emit_docker_update() {
  # These ask their servers and rewrite the repositories, even with -C.
  online_plugins='subscription-manager,product-id,rhnplugin,spacewalk,amazon-id'
  if has apt-cache; then
    stamp_apt
    reuse docker-update "$stamp" && return
    # The empty options keep apt from writing its cache, without which it works for seconds.
    policy=$($long_timeout apt-cache -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= policy docker-ce docker.io moby-engine) || stamp=
    # awk prints the candidate of an installed package if it differs.
    version=$(printf '%s\n' "$policy" |
      awk '$1 == "Installed:" { now = $2 } $1 == "Candidate:" && now != "(none)" && now != $2 { print $2 }') &&
      emit_stamp docker-update "$stamp"
  elif has dnf; then
    version=$($sudo $long_timeout dnf -C -q --disableplugin="$online_plugins" list --upgrades docker-ce docker moby-engine |
      awk '$1 ~ /^(docker|moby)/ { print $2 }')
  elif has yum; then
    # yum moves the version to the next line after a long name.
    version=$($sudo $long_timeout yum -C -q --disableplugin="$online_plugins" list updates docker-ce docker moby-engine |
      awk '/^(docker|moby)/ { if (NF > 1) print $2; else if ((getline) > 0) print $1 }')
  else return; fi
  if [ -n "$version" ]; then emit docker-update "$version"; fi
}

. ./probe/applications.sh
. ./probe/sockets.sh
. ./probe/ready.sh
. ./probe/placement.sh
. ./probe/copies.sh
. ./probe.sh
