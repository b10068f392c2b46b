# Whether $lease is flocked and holds $token. `is_safe` isn't needed again: the folder was closed when the lease was
# taken.
# The test takes a shared flock, so tests never block each other. It may still collide with somebody who takes the lease
# at that moment, which is why lock/lease.sh tries three times.
holds_lease() {
  [ ! -L "$runtime" ] && [ -O "$runtime" ] && [ ! -L "$lease" ] && [ -f "$lease" ] &&
    IFS= read -r first <"$lease" && [ "$first" = "$token" ] || return 1

  # flock exits with 1 if somebody holds an exclusive lock.
  (exec flock -n -s 7) 7<"$lease"
  [ $? = 1 ]
}
