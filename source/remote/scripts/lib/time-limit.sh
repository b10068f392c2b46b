# Sets $timeout, a prefix for commands that wait for another machine.
# A copy whose sender has vanished must end some time, because it keeps others from taking over the lock.

timeout=
! command -v timeout >/dev/null || timeout="timeout 1800"
