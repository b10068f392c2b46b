# Pulls images by Docker itself. `weave setup` would also install the CNI plugin of its release.
#
# Arguments: those of lib/weave-setup.sh, then the images.
# Output:    Docker's.
# Exit code: 78 if a pull fails.

. ./lib/weave-setup.sh
. ./lib/time-limit.sh

for image; do $timeout docker pull "$image" </dev/null || exit 78; done
