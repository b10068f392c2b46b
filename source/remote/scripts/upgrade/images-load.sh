# Loads images into Docker. Docker takes no image from an archive that is cut off.
#
# Arguments: those of lib/weave-setup.sh.
# Input:     the archive that upgrade/images-send.sh prints on another host.
# Output:    Docker's.
# Exit code: 78 if that fails.

. ./lib/weave-setup.sh
. ./lib/time-limit.sh
. ./lib/docker-error.sh

# shellcheck disable=SC2086 # The prefix is split into words.
{ errors=$(gated $timeout docker load -q 2>&1 >&3); } 3>&1 && exit
docker_failed "$errors"
exit 78
