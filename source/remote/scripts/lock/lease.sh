# Holds the lease of a peer while heartbeats arrive. lock/lease-launch.sh starts it in a shell that has `read -t`.
# It ends at the end of input, when no heartbeat comes in time, or when the lease file was replaced.
#
# The first line of the lease is the token of its console. Other releases of the console use other paths, so those are
# held too.
#
# Arguments:  runtime folder, seconds to wait for a heartbeat, the lease files of other releases.
# Variables:  $notice_text, if set, goes into RUNTIME.notice, which every user may read, for as long as the lease lasts.
# Input:      our token on one line, then a number on a line for each heartbeat.
# Output:     lines `weave-console-lease WORDS`: `held`, then `beat NUMBER` for each heartbeat, and `over`. Or one of
#             those below.
# Exit codes: 69 no-flock; 75 busy TOKEN; 77 cannot, foreign-folder or foreign-file.

runtime=$1 lease=$1/lock seconds=$2

# Defines `is_safe FOLDER`: whether only this account can write there. If not, it sets $why to the reason.
. ./lib/lock-folder.sh
# Defines `is_lease FILE`: whether it is a plain file of this account that no other user can replace.
. ./lib/lock-is-lease.sh

reply() { printf "weave-console-lease %s\n" "$1"; }
refuse() { reply "$1"; exit 77; }
# shellcheck disable=SC3045 # The launcher has made sure of -t.
read_line() { IFS= read -r -t "$seconds" line && [ -n "$line" ]; }

command -v flock >/dev/null || { reply no-flock; exit 69; }
read_line || exit 0
token=$line

# shellcheck disable=SC2174 # Only the last folder is private.
[ -e "$runtime" ] || [ -L "$runtime" ] || mkdir -p -m 700 -- "$runtime" 2>/dev/null || refuse cannot
is_safe "$runtime" || refuse "$why"
# `is_safe` has set $mode to the output of `ls -ld`.
# Make the folder private, so that no other user can flock its files and block the lock.
case $mode in d???------*) ;; *) chmod -- 700 "$runtime" ;; esac
umask 077
(: >>"$lease") 2>/dev/null || refuse cannot

# The notice is beside the private folder. It is left out where another user could put a link in its place.
notice=/dev/null
if [ -n "${notice_text-}" ] && [ -O "${runtime%/*}/" ]; then
  case $(ls -ld -- "${runtime%/*}/") in
  d????-??-*) if (umask 022; : >>"$runtime.notice") 2>/dev/null; then notice=$runtime.notice; fi ;;
  esac
fi

# Create the lease files of other releases. Keep in "$@" those that a console would take, each file only once.
shift 2
# sh has no arrays, so "$@" is filtered in place: each round shifts one file off, and appends it again to keep it.
for file do
  shift
  [ -e "${file%/*}" ] || mkdir -m 755 -- "${file%/*}" 2>/dev/null
  # Create a missing file only in a folder that we own (-O).
  [ -e "$file" ] || [ ! -O "${file%/*}" ] || (set -C; : >"$file") 2>/dev/null
  is_lease "$file" || continue
  # Skip a file that is also in "$@" under another path (-ef): our own flock would block the second one.
  for known do [ ! "$known" -ef "$file" ] || continue 2; done
  set -- "$@" "$file"
done

# Flock our lease on descriptor 9, and the others on the descriptors below. None is written before all are locked.
# Once they are held, no other program may start here: it would inherit them and keep the lease after we are gone.
fd=9
for file in "$lease" "$@"; do
  # A redirection takes no variable as its descriptor, hence the eval.
  eval "exec $fd"'>>"$file"'
  # Try three times: a console that only tests the lease holds a shared flock for a moment.
  flock -n $fd || flock -n $fd || flock -n $fd
  case $? in
  0) fd=$((fd - 1)) ;;
  # Another console holds it. Report its token.
  1) IFS= read -r first <"$file"; reply "busy $first"; exit 75 ;;
  *) refuse cannot ;;
  esac
done
for file in "$lease" "$@"; do printf "%s\n" "$token" >"$file" || refuse cannot; done
printf "%s\n" "${notice_text-}" >"$notice"
reply held

# Append each heartbeat to all leases.
while read_line; do
  case $line in *[!0-9]*) break ;; esac
  # Stop if the lease file no longer has our token.
  IFS= read -r first <"$lease" && [ "$first" = "$token" ] || break
  # The descriptors from 9 down to $fd + 1 are the open lease files.
  held=9
  while [ $held -gt $fd ]; do printf "%s\n" "$line" >&$held; held=$((held - 1)); done
  echo >>"$notice"
  reply "beat $line"
done
true >"$notice"
reply over
