# Holds the lease of a peer while heartbeats arrive, and writes the lock record on request. lock/lease-launch.sh starts
# it in a shell that has `read -t`.
# It ends at the end of input, when no heartbeat comes in time, or when the lease file was replaced.
#
# The first line of the lease is the token of its console. The other places where a console may keep its lease are
# held too.
#
# Arguments:  runtime folder, state folder, seconds to wait for a heartbeat, the other lease files.
# Variables:  $notice_text, if set, goes into RUNTIME.notice, which every user may read, for as long as the lease lasts.
#             Then that file says `unfinished` if a record is left.
# Input:      our token on one line, then a number on a line for each heartbeat. Between those, requests to write, of
#             one line each: `write NUMBER KIND BYTES`, the value that goes with the kind, a line for `lock.log` (or
#             empty), the new record of that many bytes. lib/lock-swap.sh explains them.
# Output:     lines `weave-console-lease WORDS`: `held`, then `beat NUMBER` for each heartbeat, and `over`. Or one of
#             those below. When a write has ended, even after `over`: `wrote NUMBER WORD`, with a word of
#             lib/lock-record.sh, or none if the write was killed.
# Exit codes: 69 no-flock; 75 busy TOKEN; 77 cannot, foreign-folder or foreign-file.

runtime=$1 lease=$1/lock state=$2 record=$2/lock.json seconds=$3
# `read -N` must count bytes.
LC_ALL=C
given_umask=$(umask)

# Defines `swap`, which writes the record, and `is_safe FOLDER`: whether only this account can write there. If not, it
# sets $why to the reason.
. ./lib/lock-swap.sh
# Defines `is_lease FILE`: whether it is a plain file of this account that no other user can replace.
. ./lib/lock-is-lease.sh

reply() { printf "weave-console-lease %s\n" "$1"; }
refuse() { reply "$1"; exit 77; }
# read_input [OPTION...] NAME: fails if the input ends or falls silent, also in the middle of a line.
# shellcheck disable=SC3045 # The launcher has made sure of -t.
read_input() { IFS= read -r -t "$seconds" "$@"; }
read_line() { read_input line && [ -n "$line" ]; }

# read_record BYTES: reads a line into $new. With -N, which it has from 4.1 on, bash needs half the system calls.
read_record() {
  new= rest=
  case ${BASH_VERSION-} in
  '' | [0-3].* | 4.0.*) read_input new ;;
  *) read_input -N "$1" new && read_input rest && [ -z "$rest" ] ;;
  esac
}

# start_write NUMBER KIND BYTES: reads the rest of a request, and fails unless it is whole. The write runs in the
# background, so that a slow disk holds up no heartbeat.
start_write() {
  number=$1 kind=$2
  read_input value && read_input note && read_record "$3" || return 1
  # The writer is a grandchild: the signal at the end of a child makes the `read` of busybox drop what it has read.
  (
    # It must not keep the lease after we are gone.
    while [ $fd -lt 9 ]; do fd=$((fd + 1)); eval "exec $fd>&-"; done
    { said=$(swap); reply "wrote $1 ${said#* }"; } </dev/null &
  )
}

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

# Create the other lease files. Keep in "$@" those that a console would take, each file only once.
shift 3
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
# Once they are held, whatever starts here must close them first, or it would keep the lease after we are gone.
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
{ echo $$ >"$runtime/holder"; true >"$runtime/written"; } 2>/dev/null
for file in "$lease" "$@"; do printf "%s\n" "$token" >"$file" || refuse cannot; done
printf "%s\n" "${notice_text-}" >"$notice"
reply held

# Append each heartbeat to all leases.
while read_line; do
  # shellcheck disable=SC2086 # The request is split into its words.
  case $line in
  'write '*) start_write ${line#write } || break; continue ;;
  *[!0-9]*) break ;;
  esac
  # Stop if the lease file no longer has our token.
  IFS= read -r first <"$lease" && [ "$first" = "$token" ] || break
  # The descriptors from 9 down to $fd + 1 are the open lease files.
  held=9
  while [ $held -gt $fd ]; do printf "%s\n" "$line" >&$held; held=$((held - 1)); done
  echo >>"$notice"
  reply "beat $line"
done
if [ -e "$record" ]; then echo unfinished; fi >"$notice"
reply over
