# is_lease FILE: whether it is a plain file of this account, in a folder where no other user can replace it.
# No console takes a file that another user put there, so we ignore it. Otherwise every user of the host could block the
# lock.
is_lease() {
  # The file and its folder (`${1%/*}`) must be ours.
  [ -O "${1%/*}" ] && [ ! -L "$1" ] && [ -f "$1" ] && [ -O "$1" ] || return 1

  # Accept our runtime folder ($runtime, which the caller checks), or a folder with the sticky bit (-k).
  # Any other folder must not be world-writable, as the ninth character of its mode tells.
  [ "${1%/*}" = "$runtime" ] || [ -k "${1%/*}" ] || case $(ls -ldL -- "${1%/*}") in d???????w*) return 1 ;; esac
}
