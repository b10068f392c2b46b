# is_safe FOLDER: whether only this account can write to the folder, and its lock files are plain files of this account.
# So we never open somebody else's symlink or FIFO. Sets $why to the reason for a failure, and $mode to the output of
# `ls -ld`.
# shellcheck disable=SC2034 # Not every script needs $why.
is_safe() {
  # Another account's folder, to which this one can't write: a matter of permissions.
  why=cannot
  [ ! -L "$1" ] && [ ! -O "$1" ] && [ ! -w "$1" ] && return 1

  # The folder must be ours, no symlink, and not writable by group or others.
  why="foreign-folder"
  [ ! -L "$1" ] && [ -d "$1" ] && [ -O "$1" ] || return 1
  mode=$(ls -ld -- "$1")
  case $mode in d????-??-*) ;; *) return 1 ;; esac

  # Each lock file must be a plain file of ours.
  why="foreign-file"
  for file in "$1"/lock*; do
    [ ! -L "$file" ] || return 1
    [ ! -e "$file" ] || { [ -f "$file" ] && [ -O "$file" ]; } || return 1
  done
}
