# Part of probe.sh: weave's images, and which of them its script would have to pull.
#
# Uses, besides common.sh and the arguments of probe.sh:
#   $settings            the unit's variables for Docker and weave, as NAME=VALUE words (container.sh)
#   $release             the SCRIPT_VERSION of the weave script, perhaps in quotes (probe.sh)

# Sets $images to a line `NAME ID` for each image, and $has_images if Docker has listed them.
read_images() {
  renew_gate
  has_images=yes
  images=$(ask_docker images --format '{{.Repository}}:{{.Tag}} {{.ID}}') || has_images= images=
}

# Prints weave's images on the host, without their owner.
emit_images() {
  [ -n "$has_images" ] || return
  emit images-known yes
  for image in $images; do case ${image##*/} in weave:* | weaveexec:*) emit image "${image##*/}" ;; esac; done
}

# image_owner SCRIPT: prints the Docker Hub account from which a weave script pulls its images by default.
# Example: `weaveworks` for the line `DOCKERHUB_USER=${DOCKERHUB_USER:-weaveworks}`.
# sed finds the first such line, and deletes everything up to `:-`, the closing brace and any quotes.
image_owner() { $sudo sed -n '/^DOCKERHUB_USER=.*:-/{s///;s/[}"]//g;p;q;}' "$1"; }

# Whether a call of the weave script would make Docker pull its image, by read_images. A probe must change nothing.
would_pull() (
  # Work out the image's name as the weave script does, in a subshell with the unit's variables.
  for word in $settings; do export "${word?}"; done
  tag=${release#\"}; tag=${tag%\"}
  [ "$tag" != unreleased ] || tag=latest
  owner=${DOCKERHUB_USER:-$(image_owner "$weave")}
  wanted=${owner#docker.io/}/weaveexec:${WEAVE_VERSION:-$tag}
  case $nl$images in *"$nl$wanted "* | *"${nl}docker.io/$wanted "*) return 1 ;; esac
)
