# Gives the host its exposed addresses and its units again, and weaveDNS its names. It can be repeated safely.
#
# Arguments: those of lib/weave-setup.sh, then the format by which Docker prints the id and the process of a container,
#            and the state folder.
# Input:     lines `expose CIDR` and `name ADDRESS OWNER NAME`. OWNER is a container's id, or, say, `weave:extern`.
#            `unmasquerade CIDR` deletes the rules by which weave masquerades for an exposed address.
#            `keep LINE` is what stays in the file of keep-added.sh once all others have worked.
#            `units` starts the units that keep-units.sh has written down.
#            A job, whose input is from before the stop, has three more. `await` waits until weave answers. `own` is a
#            `name` that counts as failed unless its container still has the address. `follow ADDRESS CONTAINER NAME UNIT`
#            waits for the container that this unit starts, and names its address in the same subnet.
#            With the ending `-removed`, each of the three kinds of names is removed from weaveDNS instead.
# Output:    the lines that were carried out.
# Exit code: 1 if one has failed. The others are still tried.

# Takes the first four arguments, exports the unit's variables, and sets $weave (the script) and $container (its name).
. ./lib/weave-setup.sh

. ./lib/keep.sh
. ./lib/start-units.sh
. ./lib/weave-curl.sh

set -f

process_format=$1 state=$2

# request CURL-ARGUMENT...: asks weave. `weave dns-add` would start a container for each name, which takes a second.
request() { weave_curl -f -m 10 "$@"; }

# Waits for weave, since some units are active before it runs. Sets $held to ` HOLDER=CIDR` for each address here.
await_weave() {
  tries=0
  until request "http://$WEAVE_HTTP_ADDR/ip" >/dev/null 2>&1; do
    # 22 is an HTTP error, and so an answer.
    [ $? != 22 ] || break
    tries=$((tries + 1))
    [ $tries -lt 45 ] || refuse 1 weave-silent
    sleep 1
  done
  held=$(run_weave ps | awk '{ for (at = 3; at <= NF; at++) printf " %s=%s", $1, $at }')
}

holds() { case $held in *" $1=$2"*) ;; *) return 1 ;; esac; }

# Adds $name to weaveDNS, or removes it. An $owner of 12 hex digits is a container's short id. Docker is asked for the whole id,
# because only with that does weave remove the name when the container ends.
send_name() {
  case ${#owner}:$owner in
  # Twelve characters that are not all hex digits, as in `weave:extern`.
  12:*[!0-9a-f]*) is_container=false id=$owner ;;
  12:*)
    is_container=true
    # $id, which is `ID PID`, is reused if the previous name had the same container.
    case $id in "$owner"*) ;; *) id=$(gated docker inspect -f "$process_format" --type container "$owner") || return ;; esac ;;
  *) is_container=false id=$owner ;;
  esac
  case $kind in *-removed) set -- -X DELETE -G ;; *) set -- -X PUT -d "check-alive=$is_container" ;; esac
  request "$@" --data-urlencode "fqdn=$name" "http://$WEAVE_HTTP_ADDR/name/${id%% *}/$address"
}

# delete_masquerade FLAG OTHER-FLAG: deletes one of the two rules for $address, if it exists. `weave hide` would also take
# the address and its names away. Weave's own iptables has the right backend.
delete_masquerade() {
  set -- WEAVE "$1" "$address" ! "$2" "$address" -j MASQUERADE
  gated docker exec "$container" iptables -w -t nat -C "$@" 2>/dev/null || return 0
  gated docker exec "$container" iptables -w -t nat -D "$@"
}

# Whether $owning_unit has started $owner on the weave network. Sets $found to `ID ADDRESS`.
find_successor() {
  # Until then, the old container may still have the name.
  case $(systemctl show -p ActiveState,Job -- "$owning_unit") in *Job=[1-9]* | *activating*) return 1 ;; esac
  found=$(gated docker inspect -f "$process_format" --type container "$owner" 2>/dev/null) && [ "${found#* }" != 0 ] || return
  found=$(run_weave ps "$(printf %.12s "$found")" | tr -d '\r' | awk -v old="$address" '
    function subnet(ip, bits,  byte) {
      split(ip, byte, ".")
      return int((((byte[1] * 256 + byte[2]) * 256 + byte[3]) * 256 + byte[4]) / 2 ^ (32 - bits))
    }
    { for (at = 3; at <= NF; at++) if (split($at, cidr, "/") == 2 && subnet(cidr[1], cidr[2]) == subnet(old, cidr[2])) { print $1, cidr[1]; exit } }')
  [ -n "$found" ]
}

# Gives $name to the container that a unit starts. All such names together wait for two minutes.
follow() {
  : "${deadline:=$(($(date +%s) + 120))}"
  if [ "$followed" != "$owner $address" ]; then
    followed=
    until find_successor; do
      [ "$(date +%s)" -lt "$deadline" ] || return
      case $(systemctl show -p ActiveState,NRestarts -- "$owning_unit") in *=failed* | *NRestarts=[3-9]*) return 1 ;; esac
      sleep 1
    done
    followed="$owner $address"
  fi
  owner=${found% *} address=${found#* }
  send_name
}

# Carries out the current line of the input.
restore() {
  case ${kind%-removed} in
  expose) holds weave:expose "$address" || run_weave expose "$address" ;;
  unmasquerade) delete_masquerade -s -d && delete_masquerade -d -s ;;
  own) holds "$owner" "$address/" && send_name ;;
  follow) owning_unit=${name#* } name=${name%% *}; follow ;;
  *) send_name ;;
  esac
}

code=0 id= kept= held= deadline= followed=
while read -r kind address owner name; do
  if [ "$kind" = keep ]; then kept="${kept:+$kept
}$address $owner${name:+ $name}"
  elif [ "$kind" = await ]; then await_weave </dev/null
  elif [ "$kind" = units ]; then start_units || code=1
  elif restore </dev/null; then echo "$kind $address${name:+ $owner $name}"
  else code=1; fi
done
[ $code = 0 ] && keep added "$kept"
