# The "compare" of a compare-and-swap of the lock record, the file that says which change holds the cluster's lock.
#
# Needs:      $state (the state folder), $record (the path of lock.json), and what the record must be.
#             $kind is `absent`, `own` (it begins with $value)
#             or `exact` (its checksum is $value).
# Output:     one line, `weave-console-record WORD`.
# Exit codes, each with its WORD. The script that includes this file uses some of them:
#   0   swapped
#   69  no-flock (the program is missing)
#   73  differs (the record is not the expected one)
#   74  failed (a write has failed)
#   75  guarded (another writer is at work), no-lease (we have lost the lock), running (a command still runs under it)
#   77  cannot (no permission), foreign-folder or foreign-file (another user may control it)

# Defines `is_safe FOLDER`: whether only this account can write there. If not, it sets $why to the reason.
. ./lib/lock-folder.sh
. ./lib/lock-checksum.sh
# Defines `retry_flock DESCRIPTOR`, which tries for about 3 s to take an exclusive flock.
. ./lib/lock-retry.sh

# end WORD CODE: prints the result, and exits.
end() { echo "weave-console-record $1"; exit "$2"; }

# Whether the record is what $kind and $value say.
is_expected() {
  if [ ! -e "$record" ]; then [ "$kind" = absent ]; return; fi
  case $kind in
  own) IFS= read -r line <"$record"; case $line in "$value"*) ;; *) return 1 ;; esac ;;
  exact) [ -n "$value" ] && [ "$(checksum "$record")" = "$value" ] ;;
  *) return 1 ;;
  esac
}

# Flocks `lock.guard` until the script ends, and exits unless the record is the expected one.
compare() {
  is_safe "$state" || end "$why" 77
  # `is_safe` has set $mode to the output of `ls -ld`.
  # Make the folder private, so that no other user can flock its files and block the lock. lib/hook-setup.sh may have
  # let others look for a debt, and has closed the files.
  case $mode in d???------* | d???--x--x*) ;; *) chmod -- 700 "$state" ;; esac
  umask 077
  { true >>"$state/lock.guard"; } 2>/dev/null || end cannot 77
  exec 8>>"$state/lock.guard"
  retry_flock 8 || end guarded 75
  is_expected || end differs 73
}
