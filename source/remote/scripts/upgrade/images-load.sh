# Loads images into Docker. Docker takes no image from an archive that is cut off.
#
# Arguments: those of lib/weave-setup.sh.
# Input:     the archive that upgrade/images-send.sh prints on another host.
# Output:    Docker's.
# Exit code: 78 if that fails.

. ./lib/weave-setup.sh
. ./lib/time-limit.sh

# shellcheck disable=SC2086 # The prefix is split into words.
gated $timeout docker load -q || exit 78
