# Adds `write_file` to lib/edit.sh, which describes the output and the exit codes.
#
# With `private` as $mode, the file gets mode 600 even if it exists, and keeps only its owner.
#
# Input: after the line of lib/edit.sh, the number of bytes on one line, then the new content.

. ./lib/edit.sh

# attributes FILE: prints mode, owner and group.
# shellcheck disable=SC2012 # No names are read from ls.
attributes() { stat -c "%a %u %g" -- "$1" 2>/dev/null || ls -ldn -- "$1" | { read -r m _ u g _; printf %s "$m $u $g"; }; }

# copy_to PATH: copies the real file with its attributes. has_attributes PATH: whether the copy really has them.
copy_to() { cp -a -- "$real" "$1" 2>/dev/null; }
has_attributes() { [ "$(attributes "$real")" = "$(attributes "$1")" ]; }

# Creates $new with the attributes that the file must have. It is removed when the script ends.
create_new() {
  [ "$base" = missing ] || [ -w "$real" ] ||
    refuse 67 read-only "$real may not be written by this user, or is on a read-only file system."
  trap 'rm -f -- "$new"' EXIT
  trap "exit 71" HUP INT TERM
  rm -f -- "$new" 2>/dev/null
  (set -C; : >"$new") 2>/dev/null || refuse 67 read-only "No file can be made in $dir by this user."
  if [ "$base" = missing ]; then
    [ "$mode" = private ] || chmod "$mode" -- "$new" || refuse 67 read-only "The mode of a new file in $dir can't be set."
  elif [ "$mode" = private ]; then
    # Whoever opened a copy with the old mode could still read the new content, so none is made.
    owner=$(attributes "$real" | { read -r _ u g; printf %s "$u:$g"; })
    chown -- "$owner" "$new" && chmod 600 -- "$new" || refuse 67 read-only "The owner of $real could not be kept."
  else
    copy_to "$new" || refuse 68 no-space "A copy of $real could not be written to $dir: is the disk full?"
    has_attributes "$new" || refuse 67 read-only "Mode and owner of $real could not be kept."
  fi
}

# Keeps the real file as $backup, renames $new to it, and reads it back.
swap_in_new() {
  sync -- "$new" 2>/dev/null || sync
  is_unchanged || refuse 65 changed "$file was changed by somebody else a moment ago: look again."
  want=$(digest <"$new")
  if [ "$want" = "$base" ] && has_attributes "$new"; then rm -f -- "$new"; reply "done"; return; fi

  # A backup from an earlier step of this change stays: it has the original.
  made=
  if [ "$base" != missing ] && [ ! -e "$backup" ]; then
    ln -- "$real" "$backup" 2>/dev/null || { copy_to "$backup" && has_attributes "$backup"; } ||
      { rm -f -- "$backup"; refuse 68 no-space "What $real is now could not be kept beside it."; }
    made=$backup
  fi

  trap "exit 70" HUP INT TERM
  mv -f -- "$new" "$real" 2>/dev/null ||
    { [ -z "$made" ] || rm -f -- "$made"; refuse 67 read-only "$real could not be replaced."; }
  sync -- "$dir" 2>/dev/null || sync
  if [ "$(digest <"$real")" != "$want" ]; then
    reply unsure
    printf "%s\n" "$real was replaced, but what was read back is not what was written. What it was is in $backup." >&2
    exit 70
  fi
  reply "done"
}

# Replaces $file by the rest of the input.
write_file() {
  check_file
  create_new
  cat >"$new" 2>/dev/null || refuse 68 no-space "The content could not be written to $dir: is the disk full?"
  [ "$(wc -c <"$new")" -eq "$size" ] || refuse 72 cut-input "The content did not arrive whole."
  swap_in_new
}

size=
IFS= read -r size
case $size in "" | *[!0-9]*) refuse 72 cut-input "The content did not arrive." ;; esac
