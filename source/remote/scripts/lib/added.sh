# Replaces $state/added: the names and addresses that were added to weave, and that it has yet to get back.
#
# Needs: $state.

# save_added TEXT: replaces the file in one rename, or deletes it if the text is empty.
# The new file is read back first, since a write to a full disk may look successful.
save_added() (
  file=$state/added new=$state/.added.new
  [ -n "$1" ] || exec rm -f -- "$file"
  umask 077
  printf '%s\n' "$1" 2>/dev/null >"$new"
  if ! { [ -f "$new" ] && [ "$(cat -- "$new")" = "$1" ]; }; then rm -f -- "$new"; exit 1; fi
  sync -- "$new" 2>/dev/null || sync
  mv -f -- "$new" "$file" || exit
  sync -- "$state" 2>/dev/null || sync
)
