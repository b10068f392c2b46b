# The "compare" of a compare-and-swap of a file: $file may be replaced only if its sha256 is $base, or if $base is
# `missing` and there is no file. lib/write.sh does the swap, with the paths that are chosen here:
#
# - A rename in the folder of the real file replaces it: symlinks stay, and no reader sees half a file.
# - The new file starts as a copy of the old one, with mode, owner, ACL and SELinux label. So nobody else can read it at any time.
# - The old file is kept as FILE.weave-console-ID, or as .old.FILE.weave-console-ID where a wildcard of systemd would
#   match that. Only root can read it.
#
# Needs:      $file, $id (of the change), $mode (for a new file), $backup_kind (`hidden` for the second name).
# Input:      $base on one line. It is not an argument, because every user of the host can see those, and could test
#             guesses of the file's password against the checksum.
# Output:     a reason, if it fails.
# Exit codes: 65 if the file is unchanged, 70 if it may have been replaced.

# Defines `refuse CODE REASON [DATA]`, which prints the reason and exits.
. ./lib/reason.sh

umask 077
export LC_ALL=C

# Prints the sha256 of its input, or nothing if the host has no tool for it.
digest() {
  if command -v sha256sum >/dev/null; then sha256sum
  elif command -v openssl >/dev/null; then openssl dgst -sha256 -r
  else shasum -a 256
  fi 2>/dev/null | { read -r sum _ && printf %s "$sum"; }
}

# Whether the file is still what $base says.
is_unchanged() {
  if [ "$base" = missing ]; then [ ! -e "$real" ] && [ ! -L "$real" ]; return; fi
  [ -f "$real" ] && [ -r "$real" ] && [ "$(digest <"$real")" = "$base" ]
}

# Follows symlinks to the real file, and refuses unless it is unchanged.
# Sets $real, its $dir, and the paths $new (the temporary file) and $backup.
check_file() {
  real=$(readlink -f -- "$file" 2>/dev/null) || real=
  [ -n "$real" ] || real=$file
  dir=$(dirname -- "$real")
  # shellcheck disable=SC2034 # Only lib/write.sh needs it.
  new=$dir/.${real##*/}.weave-console-$id
  backup=$real.weave-console-$id
  # Use the hidden name if it was asked for, unless this change already has a backup under the plain name.
  [ "$backup_kind" != hidden ] || [ -e "$backup" ] || backup=$dir/.old.${backup##*/}
  [ -n "$(digest </dev/null)" ] || refuse 65 no-checksum-tool

  # Create the folder of a new file.
  [ "$base" != missing ] || (umask 022; mkdir -p -- "$dir") 2>/dev/null
  [ -d "$dir" ] || refuse 65 no-folder "$dir"
  is_unchanged || refuse 65 file-changed "$file"
}

# Read $base from the input: `missing`, or hex digits.
base=
IFS= read -r base
case $base in missing) ;; '' | *[!0-9a-f]*) refuse 65 input-cut ;; esac
