# Prints images as an archive, for upgrade/images-load.sh on another host. Changes nothing.
#
# Arguments: those of lib/weave-setup.sh, then the images.
# Output:    a line `weave-console-bytes SIZE`, then the archive.
# Exit code: Docker's.

. ./lib/weave-setup.sh

# Images share layers, so only a first pass tells the size.
# shellcheck disable=SC2046 # Some versions of wc pad the number with blanks.
echo weave-console-bytes $(gated docker save "$@" 2>/dev/null | wc -c)
exec_gated docker save "$@"
