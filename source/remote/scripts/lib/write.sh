# Adds `write_file` to lib/edit.sh, to replace $file in one rename.
# `refuse CODE REASON` ends the script: with 65 if the file is unchanged, and with 70 if it may have been replaced.
#
# A new file gets the mode $mode, and an existing file keeps its attributes. If $mode is `=MODE`, or `private`
# for `=600`, either gets that mode, and an existing file keeps only its owner, its group and its SELinux label.
#
# Input: after the line of lib/edit.sh, the number of bytes on one line, then the new content.
# Uses:  from lib/edit.sh, $base (the expected sha256, or `missing`), $real (the file after symlinks), its $dir, $new
#        (the temporary file) and $backup; `check_file` sets these paths, `is_unchanged` compares the file with
#        $base, and `digest` prints a sha256.

. ./lib/edit.sh
. ./lib/flush.sh
. ./lib/label.sh

# attributes FILE: prints mode, owner and group.
# shellcheck disable=SC2012 # No names are read from ls.
attributes() { stat -c "%a %u %g" -- "$1" 2>/dev/null || ls -ldn -- "$1" | { read -r m _ u g _; printf %s "$m $u $g"; }; }

# copy_to PATH: copies the real file with its attributes. has_attributes PATH: whether the copy really has them.
copy_to() { cp -a -- "$real" "$1" 2>/dev/null; }
has_attributes() { [ "$(attributes "$real")" = "$(attributes "$1")" ]; }

# Creates $new with the attributes that the file must have. It is removed when the script ends.
create_new() {
  [ "$base" = missing ] || [ -w "$real" ] || refuse 65 read-only "$real"
  trap 'rm -f -- "$new" "$new.old"' EXIT
  trap "exit 65" HUP INT TERM
  rm -f -- "$new" 2>/dev/null
  # With -C the shell creates the file anew, and follows no symlink that somebody has put there.
  (set -C; : >"$new") 2>/dev/null || refuse 65 read-only "$dir"
  [ "$mode" != private ] || mode='=600'
  if [ "$base" = missing ]; then
    chmod -- "${mode#=}" "$new" || refuse 65 no-attributes "$real"
  elif [ "$mode" != "${mode#=}" ]; then
    # No copy is made: whoever opens it under the wider of the two modes could read the content that is not for them.
    owner=$(attributes "$real" | { read -r _ u g; printf %s "$u:$g"; })
    chown -- "$owner" "$new" && chmod -- "${mode#=}" "$new" || refuse 65 no-attributes "$real"
  else
    copy_to "$new" || refuse 65 no-space "$new"
    has_attributes "$new" || refuse 65 no-attributes "$real"
  fi
  keep_label "$real" "$new" || refuse 65 no-attributes "$real"
}

# Copies the real file to $backup: whole or not at all, and for its owner alone, whatever ACL the folder hands down.
make_backup() {
  rm -f -- "$new.old"
  (set -C; : >"$new.old") && chmod -- 600 "$new.old" && cat -- "$real" >"$new.old" &&
    [ "$(digest <"$new.old")" = "$base" ] && flush "$new.old" && mv -f -- "$new.old" "$backup"
}

# Keeps the real file as $backup, renames $new over the real file, and reads that back.
swap_in_new() {
  flush "$new"
  is_unchanged || refuse 65 file-changed "$file"
  want=$(digest <"$new")
  # Nothing is to be done if content and attributes are already right.
  if [ "$want" = "$base" ] && has_attributes "$new"; then rm -f -- "$new"; return 0; fi

  # A backup from an earlier step of this change stays: it has the original.
  # $made is the backup if this call creates it, so that it can be removed if the rename fails.
  made=
  if [ "$base" != missing ] && [ ! -e "$backup" ]; then
    make_backup 2>/dev/null || refuse 65 no-space "$backup"
    made=$backup
  fi

  # From here on, the file may have been replaced.
  trap "exit 70" HUP INT TERM
  mv -f -- "$new" "$real" 2>/dev/null || { [ -z "$made" ] || rm -f -- "$made"; refuse 65 read-only "$real"; }
  flush "$real"
  [ "$(digest <"$real")" = "$want" ] || refuse 70 read-back-differs "$backup"
}

# Replaces $file by the rest of the input.
write_file() {
  check_file
  create_new
  cat >"$new" 2>/dev/null || refuse 65 no-space "$new"
  [ "$(wc -c <"$new")" -eq "$size" ] || refuse 65 input-cut
  swap_in_new
}

# Read $size from the input.
size=
IFS= read -r size
case $size in "" | *[!0-9]*) refuse 65 input-cut ;; esac
