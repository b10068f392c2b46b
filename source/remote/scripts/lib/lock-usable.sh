. ./lib/lock-folder.sh

# is_usable FOLDER: whether it is safe, or missing where this account could create it. Sets $why.
is_usable() {
  # Find the nearest path that exists: the folder itself, or one above it.
  above=$1
  while [ ! -e "$above" ] && [ ! -L "$above" ]; do above=$(dirname -- "$above"); done
  if [ "$above" = "$1" ]; then is_safe "$1"; else why=cannot; [ -w "$above" ]; fi
}
