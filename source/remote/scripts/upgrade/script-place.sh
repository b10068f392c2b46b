# Writes a weave script: whole and with the right checksum, or not at all.
#
# Arguments: path of the new script, its sha256, the URL to download it from (or empty), and optionally the path
#            under which to keep a file that it replaces.
# Input:     the script, if there is no URL.
# Exit code: 78 if it wasn't written.

file=$1 sha256=$2 address=$3 kept=$4

# These define `refuse CODE REASON [DATA]`, which exits, `has_sha256`, the command prefix $timeout, and `download URL`.
. ./lib/flush.sh
. ./lib/upgrade.sh
. ./lib/time-limit.sh
. ./lib/download.sh
. ./lib/label.sh

# `${why##*: }` is the end of an error message, such as "Permission denied".
why=$(umask 022; mkdir -p -- "$(dirname -- "$file")" 2>&1) || refuse 78 script-unwritten "${why##*: }"

# Write a draft beside the file.
draft=$file.draft
trap 'rm -f -- "$draft"' EXIT
rm -f -- "$draft"
# Create the draft anew, and follow no symlink that somebody has put there.
set -C

if [ -n "$address" ]; then
  # Report the last error.
  why=$({ download "$address" >"$draft"; } 2>&1) || refuse 78 download-failed "${why##*[![:print:]]}"
else
  why=$({ $timeout cat >"$draft"; } 2>&1) || refuse 78 script-unwritten "${why##*: }"
fi

# Check the draft's checksum and syntax.
has_sha256 "$draft" "$sha256" || refuse 78 script-differs
sh -n "$draft" 2>/dev/null || refuse 78 script-invalid

# Keep the file that is replaced, unless an earlier one is kept already. Then rename the draft into place.
if [ -n "$kept" ] && [ -e "$file" ] && [ ! -e "$kept" ]; then
  why=$(ln -- "$file" "$kept" 2>&1) || refuse 78 script-unwritten "${why##*: }"
fi
chmod 755 "$draft" && keep_label "$file" "$draft" && mv -f -- "$draft" "$file" || exit 78
flush "$file" || :
