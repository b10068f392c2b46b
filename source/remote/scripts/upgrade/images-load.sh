# Loads images into Docker. Docker takes no image from an archive that is cut off.
#
# Arguments: those of lib/weave-setup.sh. Then optionally an image, another name to give it, and `load`, or `only` if
#            there is no archive.
# Input:     the archive that upgrade/images-send.sh prints on another host.
# Output:    Docker's.
# Exit code: 78 if that fails.

. ./lib/weave-setup.sh
. ./lib/time-limit.sh
. ./lib/docker-error.sh

load_and_tag() {
  # shellcheck disable=SC2086 # The prefix is split into words.
  [ "${3-}" = only ] || gated $timeout docker load -q || return
  [ $# = 0 ] || gated docker tag "$1" "$2"
}

{ errors=$(load_and_tag "$@" 2>&1 >&3); } 3>&1 && exit
docker_failed "$errors"
exit 78
