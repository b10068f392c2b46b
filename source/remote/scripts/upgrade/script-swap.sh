# Installs another weave script, and keeps the present one. A second call changes nothing.
#
# Arguments: those of lib/weave-setup.sh, then: the script to install, the path for the present one, sha256 of the
#            script to install.
# Exit code: 78 if the script to install is gone or has another checksum.

. ./lib/weave-setup.sh

next=$1 kept=$2 sha256=$3

. ./lib/upgrade.sh
. ./lib/label.sh

# The wanted script must be installed already (as $weave), or be ready as $next.
has_sha256 "$weave" "$sha256" || has_sha256 "$next" "$sha256" || refuse 78 script-gone "$next"

# `weave launch` removes its stopped container, but aborts at one of another image name. The data is in `weavedb`.
gated docker rm "$container" >/dev/null 2>&1

# Stop here if it is installed already.
! has_sha256 "$weave" "$sha256" || exit 0
# A link and a rename need no room, and there is a whole script at every moment.
keep_label "$weave" "$next" && rm -f -- "$kept" && ln -- "$weave" "$kept" && mv -f -- "$next" "$weave"
