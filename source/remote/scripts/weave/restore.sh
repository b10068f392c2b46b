# Gives the host its exposed addresses again, and weaveDNS its names. It can be repeated safely.
#
# Arguments: those of lib/weave-setup.sh, then the format by which Docker prints the id and the process of a container,
#            and the state folder.
# Input:     lines `expose CIDR` and `name ADDRESS OWNER NAME`. OWNER is a container's id, or, say, `weave:extern`.
#            `keep LINE` is what stays in the file of keep-added.sh once all others have worked.
# Output:    the lines that were carried out.
# Exit code: 1 if one has failed. The others are still tried.

# Takes the first four arguments, exports the unit's variables, and sets $weave (the script) and $container (its name).
. ./lib/weave-setup.sh

. ./lib/added.sh

process_format=$1 state=$2

# put CURL-ARGUMENT...: sends a PUT request to weave. `weave dns-add` would start a container for each name, which
# takes a second.
put() {
  if command -v curl >/dev/null; then prefix=; else prefix="docker exec $container"; fi
  $prefix curl -q -gsSf --noproxy '*' -m 10 -X PUT "$@"
}

# Adds $name to weaveDNS. An $owner of 12 hex digits is a container's short id. Docker is asked for the whole id,
# because only with that does weave remove the name when the container ends.
add_name() {
  case ${#owner}:$owner in
  # Twelve characters that are not all hex digits, as in `weave:extern`.
  12:*[!0-9a-f]*) is_container=false id=$owner ;;
  12:*)
    is_container=true
    # $id, which is `ID PID`, is reused if the previous name had the same container.
    case $id in "$owner"*) ;; *) id=$(docker inspect -f "$process_format" --type container "$owner") || return ;; esac ;;
  *) is_container=false id=$owner ;;
  esac
  put -d "check-alive=$is_container" --data-urlencode "fqdn=$name" "http://$WEAVE_HTTP_ADDR/name/${id%% *}/$address"
}

# Carries out the current line of the input.
restore() {
  if [ "$kind" = expose ]; then "$weave" expose "$address"; else add_name; fi
}

code=0 id= kept=
while read -r kind address owner name; do
  if [ "$kind" = keep ]; then kept="${kept:+$kept
}$address $owner${name:+ $name}"
  elif restore </dev/null; then echo "$kind $address${name:+ $owner $name}"
  else code=1; fi
done
[ $code = 0 ] && save_added "$kept"
