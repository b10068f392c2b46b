# swap: replaces the lock record by $new, if it is the expected one and we hold the lease. The record says which change
# holds the cluster's lock. It ends by `end`, so run it in a subshell.
#
# Needs:  $runtime, $lease, $token, $state, $record; $note, a line for `lock.log` (or empty); $given_umask; and $kind,
#         that of the expected record:
#           absent  there is none
#           own     it is ours, and begins with $value
#           exact   we take it over, and its checksum is $value
#         $number counts the writes of this lease.
# Files:  in $runtime, `holder` has the pid of the latest lease, and `written` the pid and number of the last write.
#         On a full disk they may be empty, which holds up no write.
# Output and exit codes: see lib/lock-record.sh.

# Defines `compare`, and `end WORD CODE`, which prints the result and exits.
. ./lib/lock-record.sh
# Defines `holds_lease`: whether the file $lease is flocked, and its first line is $token.
. ./lib/lock-holds-lease.sh

log_note() { [ -z "$note" ] || printf "%s\n" "$note" >>"$state/lock.log"; }

swap() {
  umask "$given_umask"
  # shellcheck disable=SC2174 # Only the last folder is private.
  [ -e "$state" ] || [ -L "$state" ] || mkdir -p -m 700 -- "$state" 2>/dev/null || end cannot 77
  # Exits unless the record matches $kind and $value, and keeps other writers out until this subshell ends.
  compare
  # A delayed write must not land after a takeover.
  holds_lease 2>/dev/null || end no-lease 75
  # Nor may it land after our own next lease, which has the same token.
  if read -r pid 2>/dev/null <"$runtime/holder" && [ "$pid" != $$ ]; then end no-lease 75; fi
  # If a later write of this lease has overtaken it, it counts as having landed before that one.
  if [ "$kind" = own ] && read -r pid last 2>/dev/null <"$runtime/written" && [ "$pid" = $$ ] && [ "$number" -lt "$last" ]; then
    log_note
    end swapped 0
  fi

  # A takeover fails while a command of the previous holder still runs: lock/fence.sh holds this flock for it.
  if [ "$kind" != own ]; then
    { true >>"$state/lock.running"; } 2>/dev/null || end failed 74
    exec 6>>"$state/lock.running"
    # Try three times: a console that reads the lock holds this flock for a moment.
    flock -n 6 || flock -n 6 || flock -n 6 || end running 75
  fi

  # Keep a copy of a record that is taken over. Then write the new one beside it, and rename it into place.
  [ "$kind" != exact ] || cp -f -- "$record" "$state/lock.before" || end failed 74
  printf "%s\n" "$new" | dd of="$state/lock.new" conv=fsync 2>/dev/null || { rm -f -- "$state/lock.new"; end failed 74; }
  log_note
  mv -f -- "$state/lock.new" "$record" || end failed 74
  echo "$$ $number" 2>/dev/null >"$runtime/written"
  # An fsync: the rename is on disk before we report it.
  dd if=/dev/null of="$record" conv=notrunc,fsync 2>/dev/null
  end swapped 0
}
