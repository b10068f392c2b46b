# Whether our session holds the lease: the file $lease, in the folder $runtime, is flocked and its first line is $token.
# The calling script sets these three. The folder got mode 700 when the lease was taken, so a short check is enough.
# The test takes a shared flock, so tests never block each other. It may still collide with somebody who takes the lease
# at that moment, which is why lock/lease.sh tries three times.
holds_lease() {
  [ ! -L "$runtime" ] && [ -O "$runtime" ] && [ ! -L "$lease" ] && [ -f "$lease" ] &&
    IFS= read -r first <"$lease" && [ "$first" = "$token" ] || return 1

  # flock exits with 1 if somebody holds an exclusive lock.
  (exec flock -n -s 7) 7<"$lease"
  [ $? = 1 ]
}
