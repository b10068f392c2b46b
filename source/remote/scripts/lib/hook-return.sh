# Puts a host back into service once it can serve.
#
# Needs: lib/hook-setup.sh, weave's $control address and the name of its $container, and $link_need, which is `alone` if
#        after-start needs no link to another peer.
#
# shellcheck disable=SC2317 # Functions are passed by name.

. ./lib/docker.sh

ask_weave() {
  if command -v curl >/dev/null; then prefix=; else prefix="gated docker exec $container"; fi
  $prefix curl -q -gsSf --noproxy '*' -m 10 "http://$control$1" 2>/dev/null </dev/null
}

# Whether both ends call a link established. A host whose firewall drops all UDP that comes in still does so itself.
has_link() {
  { ask_weave /status; ask_weave /status/peers; } | awk '
    $1 == "Name:" { self = substr($2, 1, 17) }
    /^[0-9a-f:]+[(]/ { from = substr($1, 1, 17) }
    /^ +(->|<-) .* established$/ {
      to = substr($3, 1, 17)
      if (from == self && ++ends[to] == 2 || to == self && ++ends[from] == 2) found = 1
    }
    END { exit !found }'
}

# Sets $verdict to `back` or `unlinked`. One link is enough, since peers relay for each other.
look_for_link() {
  awaited='its link' verdict=back
  [ "$link_need" = alone ] || has_link || verdict=unlinked
}

run_if_back() {
  [ $verdict = back ] || explain hook-begins after-start
  case $verdict in
  unlinked) refuse 1 hook-unlinked ;;
  late) refuse 1 hook-late "$awaited" ;;
  failed) refuse 1 hook-early "$awaited" ;;
  esac
  run_hook after-start "$seconds"
}

# Acts on $verdict. If after-start passes, the debt ends. Otherwise the output is kept with it.
settle() {
  keep drained ''
  output=$(run_if_back 2>&1)
  result=$?
  if [ $result = 0 ]; then keep after-start-owed ''; else keep after-start-owed "$occasion
$output"; fi
  printf '%s\n' "$output"
  return $result
}

may_still_come() { [ $verdict = late ] || [ $verdict = unlinked ]; }

# settle_or_wait LOOK: settles. If the host may still come back, it leaves a shell that calls LOOK for up to a day. That
# function sets $verdict, and $awaited to what is not back yet. Returns 75 if only a link is missing.
settle_or_wait() {
  settle && return
  case $verdict in late) code=1 ;; unlinked) code=75 ;; *) return 1 ;; esac
  # A retry or a new drain writes the debt again, and takes it over.
  debt=$(cat -- "$state/after-start-owed")
  is_ours() { [ -f "$state/after-start-owed" ] && [ "$(cat -- "$state/after-start-owed")" = "$debt" ]; }
  (
    exec </dev/null >/dev/null 2>&1 3>&- 8>&-
    deadline=$(($(date +%s) + 86400))
    while is_ours; do
      "$1"
      if may_still_come && [ "$(date +%s)" -ge $deadline ]; then verdict=failed; fi
      # The flock of lock/fence.sh keeps after-start and a stop from running side by side.
      if ! may_still_come && exec 8>>"$state/lock.running" && flock -n 8; then
        if is_ours; then echo hook-after-start >"$state/lock.running"; settle; fi
        break
      fi
      sleep 2
    done
  ) &
  return $code
}

# Ends a drain that no stop has followed.
put_back() {
  keep drained ''
  [ -f "$state/after-start-owed" ] || return 0
  look_for_link
  settle_or_wait look_for_link
}
