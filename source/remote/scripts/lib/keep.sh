# Writes the files in which a host keeps what it must have again after a stop of weave.
#
# Needs: $state.

. ./lib/flush.sh

# keep NAME TEXT: replaces $state/NAME in one rename, or deletes it if the text is empty.
# The new file is read back first, since a write to a full disk may look successful.
keep() (
  file=$state/$1 new=$state/.$1.new
  shift
  [ -n "$1" ] || exec rm -f -- "$file"
  umask 077
  printf '%s\n' "$1" 2>/dev/null >"$new"
  if ! { [ -f "$new" ] && [ "$(cat -- "$new")" = "$1" ]; }; then rm -f -- "$new"; exit 1; fi
  flush "$new"
  mv -f -- "$new" "$file" || exit
  flush "$file"
)
