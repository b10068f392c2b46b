# retry_flock DESCRIPTOR: tries for about 3 s to take an exclusive flock. Some versions of `sleep` take whole seconds
# only.
retry_flock() {
  tries=0
  until flock -n -x "$1"; do
    tries=$((tries + 1))
    [ "$tries" -lt 30 ] || return 1
    sleep 0.1 2>/dev/null || { sleep 1; tries=$((tries + 9)); }
  done
}
