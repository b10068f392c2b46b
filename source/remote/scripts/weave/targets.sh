# Does what `weave connect` and `weave forget` do: it sends their request to weave's control port. The weave script
# would start a container for that.
#
# Arguments: those of lib/weave-setup.sh, then `connect` or `forget`, then the addresses, which need no escaping.
# Exit code: 1 if weave refuses, with its words on stderr. Otherwise curl's, or that of the weave script.

. ./lib/weave-setup.sh
. ./lib/weave-curl.sh

verb=$1
shift
form=$(printf '&peer=%s' "$@")

# Weave looks up host names before it answers.
answer=$(weave_curl -m 25 -w '%{http_code}' -d "${form#?}" "http://$WEAVE_HTTP_ADDR/$verb" </dev/null 2>&1)
code=$?

# With 7, curl could not connect, so nothing was sent. The weave script says why, or is a wrapper that knows the address.
[ $code != 7 ] || exec_weave "$verb" "$@" </dev/null
[ $code = 0 ] || { printf '%s\n' "${answer%000}" >&2; exit $code; }

case $answer in *2??) exit 0 ;; esac
printf '%sHTTP status %s\n' "${answer%???}" "${answer#"${answer%???}"}" >&2
exit 1
