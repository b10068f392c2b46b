# Gives weave's bridge, its links and the containers on it another MTU. Weave itself sets the MTU only when it makes the
# bridge, and a new bridge would cut the containers off and lose the addresses of `weave expose`.
#
# Arguments:  those of lib/weave-setup.sh, then the MTU or `default`, then a `docker inspect` template whose output
#             ends with the container's pid.
# Output:     the errors of ip.
# Exit codes: 69  nsenter is missing, or Docker doesn't answer; nothing was changed
#             1   a link refused the MTU

# Takes the first four arguments, exports the unit's variables, and sets $weave (the script) and $container (its name).
. ./lib/weave-setup.sh

mtu=$1 format=$2

set -f
exec </dev/null

command -v nsenter >/dev/null || refuse 69 no-nsenter
gated docker version >/dev/null 2>&1 || refuse 69 docker-down

links=$(ip -o link show) || exit 1
# A host without a bridge gets the MTU from weave's next start.
case $links in *' weave: '*) ;; *) exit 0 ;; esac
# These are weave's defaults with fast datapath, and without.
[ "$mtu" != default ] || case $links in *' datapath: '* | *' ovs-system '*) mtu=1376 ;; *) mtu=65535 ;; esac

# set_mtu LINK [COMMAND...]: sets the MTU of a link, by COMMAND if it is in a container.
# A link that has just gone is no error.
set_mtu() {
  link=$1
  shift
  "$@" ip link set dev "$link" mtu "$mtu" || ! "$@" ip -o link show dev "$link" >/dev/null 2>&1
}

# Sets the inner end of every link on the bridge. The two ends of a link name each other by their indexes:
# `9: vethwepl4711@if8: ...` on the host (outer) belongs to `8: ethwe@if9: ...` in the container (inner).
set_containers() {
  # `INNER@OUTER` for each link on the bridge: the indexes of its two ends.
  ends=$(ip -o link show | sed -n 's/^\([0-9]*\): [^ ]*@if\([0-9]*\): .* master weave .*/ \2@\1 /p')
  ids=$(gated docker ps --format '{{.ID}} {{.Names}}' | sed 's/ .*//')
  [ -n "$ids" ] || return 0
  # shellcheck disable=SC2086 # Split into ids.
  for pid in $(gated docker inspect -f "$format" --type container $ids 2>/dev/null | sed 's/.* //'); do
    # `INNER@OUTER=NAME` for each link in the container.
    for end in $(nsenter -t "$pid" -n ip -o link show 2>/dev/null | sed -n 's/^\([0-9]*\): \([^ ]*\)@if\([0-9]*\): .*/\1@\3=\2/p'); do
      case $ends in *" ${end%%=*} "*) set_mtu "${end#*=}" nsenter -t "$pid" -n || return ;; esac
    done
  done
}

# Sets the links on the host. The bridge comes last, because the console takes its MTU for the result.
set_host() {
  # sed picks weave's own links (`vethwe-...`, `datapath`), and all ports of the bridge.
  for link in $(ip -o link show | sed -n -E 's/^[0-9]+: (vethwe-[a-z]+|datapath)[@:].*/\1/p;s/^[0-9]+: ([^ @:]+).* master weave .*/\1/p'); do
    set_mtu "$link" || return
  done
  ip link set dev weave mtu "$mtu"
}

# The second pass is for containers that were started meanwhile.
set_containers && set_host && set_containers || exit 1
