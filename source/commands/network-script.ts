/**
 * Part of `HOST_SCRIPT`. `reach HOST PORT` prints a `Reach`, by the first of curl, bash and nc that can tell.
 *
 * curl looks at telnet options only when it is connected. So an unknown one makes it hang up at once, with exit code 48.
 * No exit code tells a refusal from a missing route. For that the C library's words count, and no program's own.
 */
export const REACH = `why_closed() {
  case $1 in
  *'Connection refused'*) echo refused ;;
  *'No route to host'* | *' is unreachable'* | *'Network unreachable'*) echo unreachable ;;
  124' '* | 137' '* | 143' '* | *' timed out'*) echo timeout ;;
  *) return 1 ;;
  esac
}
connects() {
  if said=$(exec 2>&1; $limit "$@"); then echo open; else why_closed "$? $said"; fi
}
reach() {
  case $1 in *:*) url=telnet://[$1]:$2 ;; *) url=telnet://$1:$2 ;; esac
  said=$(exec 2>&1; $limit curl -q -gsv --noproxy '*' -m 3 -t HANG=UP -w '\\nconnected-after %{time_connect}\\n' "$url")
  code=$?
  case $said in *'connected-after '*) took=\${said##*connected-after }; took=\${took%%"$nl"*} ;; *) took= ;; esac
  case "$code $took" in
  '48 '* | *' '*[1-9]*) echo open; return ;;
  '28 0'*) echo timeout; return ;;
  '6 '*) echo unknown; return ;;
  '7 '*) why_closed "$said" && return ;;
  esac
  { [ -n "$limit" ] && connects bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2"; } ||
    connects nc -vz -w 3 "$1" "$2" || connects nc -w 3 "$1" "$2" || echo unknown
}
`;
