import { TAKES_VALUE } from '../weave/readable-variables.ts';

/**
 * Part of `HOST_SCRIPT`. `look_up NAME` sets `told` to the address, and ends with 2 if weave won't find it. Weave has Go's own
 * resolver: it asks /etc/hosts and DNS, never mDNS or LDAP. musl's getent has no `-s`, and no other sources either.
 */
export const RESOLVE = `look_up() {
  told=$($limit getent -s files ahosts "$1") || told=$($limit getent -s dns ahosts "$1")
  found=$?
  case $found in
  1 | 64) told=$($limit getent ahosts "$1"); found=$? ;;
  2) told=$($limit getent ahosts "$1") ;;
  esac
  told=\${told%% *}
  return $found
}
resolve_list() {
  [ -n "$limit$deep" ] && has getent || return
  asked=0 option=
  for entry in $1; do
    case \${option#-} in ${[...TAKES_VALUE].join('|')}) option=; continue ;; esac
    case $entry in -*) option=\${entry#-}; continue ;; *[!A-Za-z0-9._:-]* | *:*:*) continue ;; esac
    name=\${entry%%:*}
    case $name in '' | *[!0-9.]*) ;; *) continue ;; esac
    {
      look_up "$name"
      [ $? != 2 ] || is unresolved "$entry"
      [ -z "$told" ] || is resolved "$entry $told"
    } &
    asked=$((asked + 1))
    [ $((asked % 32)) -ne 0 ] || { wait; [ -n "$deep" ] || break; }
  done
  wait
}
`;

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
