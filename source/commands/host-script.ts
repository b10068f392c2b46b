import { HOST_BEGIN, HOST_END } from '../cluster/host-fields.ts';
import { ENVIRONMENT, WEAVE_SETTINGS } from './environment-script.ts';
import { REACH, RESOLVE } from './network-script.ts';
import { START } from './start-script.ts';

/**
 * `docker inspect -f`: state and restart policy, then a line for each argument and variable. One call, because docker starts slowly.
 * Without `--type`, a missing container makes Docker wait for the plugin of a stopped weave.
 */
export const CONTAINER_FORMAT =
  '{{json .State}} {{json .HostConfig.RestartPolicy}}{{println}}{{range .Args}}{{println "-" .}}{{end}}{{range .Config.Env}}{{println .}}{{end}}';

/**
 * Reads the facts of a host. POSIX sh for dash, bash and busybox; changes nothing.
 *
 * Arguments: unit, environment file, weave script, machine id file, boot id file, `sudo` or `no-sudo`, state folder, salt.
 *
 * Output: `= FIELD TEXT`, or `! FIELD REASON` if a fact is unknown. Every line of remote content gets its `= FIELD ` here, so it
 * can't pass for another field. Secrets are replaced by salted digests, which are enough to compare hosts. Without a salt there
 * are none. Some facts are only read if weave doesn't run.
 *
 * A ninth argument also reads what a change needs: both files as they are, and leftovers. `attached` in it adds the containers on
 * the weave network, `starts` the images and the disk. For `upgrade` and `packages` see `upgrade-script.ts`.
 * Then follow triples of ADDRESS HOST PORT: does HOST resolve there, and does PORT accept a TCP connection?
 * With `-` as PORT only the name is checked.
 *
 * This runs on every host all the time, and starting a program is the expensive part. So the shell itself cuts text, and each
 * file is read once. Commands that could hang run by `timeout`.
 */
export const HOST_SCRIPT = `unit=$1 envfile=$2 weave=$3 machine=$4 boot=$5 sudo=$6 kept=$7 salt=$8 deep=$9
[ $# -lt 9 ] || shift 9
case $deep in *starts*) starts=yes ;; *) starts= ;; esac
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
LC_ALL=C
export PATH LC_ALL
set -f
exec 2>/dev/null </dev/null
nl='
'
is() {
  case $2 in
  *"$nl"*) IFS=$nl; for l in $2; do printf '= %s %s\\n' "$1" "$l"; done; unset IFS ;;
  *) printf '= %s %s\\n' "$1" "$2" ;;
  esac
}
no() { printf '! %s %s\\n' "$1" "$2"; }
has() { command -v "$1" >/dev/null; }
limit= more=
! has timeout || { limit='timeout 4' more='timeout 20'; }
clock() {
  t=$(date +%s%3N)
  case $t in *[!0-9]* | '') t= ;; esac
  if [ \${#t} -ge 13 ]; then is clock-ms "$t"; else is clock-s "$(date +%s)"; fi
}
root=
if has sha256sum; then sum=sha256sum; elif has openssl; then sum='openssl dgst -sha256 -r'; else sum='shasum -a 256'; fi
digest() { d=$(printf '%s %s' "$salt" "$1" | $sum); d=\${d%% *}; }
digest_of() { d=$($root $sum "$1"); d=\${d#\\\\}; d=\${d%% *}; }
there() {
  $root test -e "$1" && return 0
  d=$1
  until [ -e "$d" ]; do case $d in */*) d=\${d%/*}; d=\${d:-/} ;; *) d=. ;; esac; done
  [ -n "$root" ] || [ -x "$d" ] || return 2
  return 1
}
leftovers() {
  if [ -n "$listed" ] || names=$($root $limit docker ps -a --format '{{.Names}}'); then
    case "$nl$names$nl" in *"\${nl}weave$nl"*) is left-container yes ;; *) is left-container no ;; esac
    case "$nl$names$nl" in *"\${nl}weavedb$nl"*) is left-volume yes ;; *) is left-volume no ;; esac
  fi
  if has ip; then
    if ip -o link show dev weave >/dev/null; then is left-bridge yes; elif ip -o link show dev lo >/dev/null; then bridge=no; is left-bridge no; fi
  elif [ -d /sys/class/net/lo ]; then
    if [ -e /sys/class/net/weave ]; then is left-bridge yes; else is left-bridge no; fi
  fi
}
routes() {
  if ! has ip; then no routes 'this host has no ip command'
  elif routes=$(ip route list); then is routes-known yes; [ -z "$routes" ] || is route "$routes"
  else no routes 'ip route list failed'; fi
}
line() {
  v=
  { IFS= read -r v || [ -n "$v" ]; } <"$2" || [ -z "$root" ] || v=$($root head -n 1 -- "$2")
  if [ -n "$v" ]; then is "$1" "$v"
  elif there "$2"; then no "$1" "$2 is empty or may not be read"
  else no "$1" "$2 is not there"; fi
}
units() {
  if ! has systemctl; then no unit 'this host has no systemctl'; return; fi
  show=$($limit systemctl show "$unit" -p LoadState,ActiveState,SubState,UnitFileState,Result,ExecMainStatus,Restart,FragmentPath,DropInPaths,NeedDaemonReload,EnvironmentFiles)
  code=$?
  case $show in *LoadState=*) is unit "$show" ;; *) no unit "systemctl show ended with exit code $code"; return ;; esac
  IFS=$nl
  for l in $show; do
    case $l in FragmentPath=*) fragment=\${l#*=} ;; DropInPaths=*) dropins=\${l#*=} ;; NeedDaemonReload=*) reload=\${l#*=} ;; esac
  done
  unset IFS
  [ -n "$fragment$dropins" ] && text=$($root cat -- $fragment $dropins) && [ -n "$text" ] || return
  [ -z "$salt" ] || { digest "$text"; is unit-digest "$d"; }
  IFS=$nl
  for l in $text; do case $l in [#\\;]*) ;; *) launch_hints "$l" ;; esac; done
  unset IFS
}
container() {
  if ! has docker; then no container 'this host has no docker'; return; fi
  state=$($root $limit docker inspect -f '${CONTAINER_FORMAT}' --type container weave)
  code=$? runs_with=$nl\${state#*"$nl"} state=\${state%%"$nl"*}
  case $code in 124 | 137 | 143) no container 'docker did not answer within 4 s'; return ;; esac
  docker_version &
  if [ "$code" = 0 ]; then is container "$state"; return; fi
  if names=$($root $limit docker ps -a --format '{{.Names}}'); then
    listed=yes
    case "$nl$names$nl" in *"\${nl}weave$nl"*) no container "docker inspect ended with exit code $code" ;; *) is container-absent yes ;; esac
  elif [ -z "$DOCKER_HOST" ] && [ -z "$root" ] && [ -S /var/run/docker.sock ] && [ ! -w /var/run/docker.sock ]; then
    no container 'this user may not talk to docker'
  else no container 'docker does not answer on this host'; fi
}
running() { case $state in *'"Running":true'* | *'"Status":"running"'*) ;; *) return 1 ;; esac; }
marks() {
  there "$kept/reclaimed"
  case $? in 1) is reclaimed-known yes; return ;; 2) no reclaimed "this user may not look into $kept"; return ;; esac
  if text=$($root head -c 65536 -- "$kept/reclaimed"); then is reclaimed-known yes; [ -z "$text" ] || is reclaimed "$text"
  else no reclaimed "$kept/reclaimed may not be read by this user"; fi
}
unit_file() {
  is unit-reload "$reload"
  for file in $dropins; do
    if text=$($root cat -- "$file"); then digest "$text"; is unit-drop-in "$d \${file##*/}"; else is unit-drop-in "- \${file##*/}"; fi
  done
  [ -n "$fragment" ] && $root test -f "$fragment" && $root test -r "$fragment" || return
  text=$($root head -c 65537 -- "$fragment"; printf .)
  [ \${#text} -le 65537 ] || return
  is unit-path "$fragment"
  digest_of "$fragment"
  is unit-file-digest "$d"
  whole unit-content "$text"
}
${ENVIRONMENT}${START}${RESOLVE}${REACH}ask() {
  case $2 in
  *[!0-9.]*)
    look_up "$2"
    case $? in 0) is resolves "yes $1" ;; 2) is resolves "no $1" ;; esac
    [ -z "$told" ] || is resolved "$1 $told" ;;
  *) is resolves "yes $1" ;;
  esac
  [ "$3" = - ] || is reaches "$(reach "$2" "$3") $1"
}
${WEAVE_SETTINGS}on_network() {
  [ "$bridge" != no ] || { is attached-known yes; return; }
  settings=$($root test -f "$envfile" && $root head -c 65536 -- "$envfile" | weave_settings)
  would_pull && { no attached 'Docker lists no image for weave ps'; return; }
  list=$($root $more env $settings "$weave" ps)
  code=$?
  if [ "$code" != 0 ]; then no attached "weave ps ended with exit code $code"; return; fi
  is attached-known yes
  [ -z "$list" ] || is attached "$list"
  names=$($root $limit docker ps --format '{{.ID}} {{.Names}}')
  [ -z "$names" ] || is container-name "$names"
}
still_running() {
  has flock || return
  there "$kept/lock.running"
  case $? in 1) is running no; return ;; 2) return ;; esac
  $root flock -n -s "$kept/lock.running" true
  case $? in 0) is running no ;; 1) is running yes ;; esac
}
inspect() {
  still_running
  unit_file
  [ -z "$starts" ] || { images & disk & environment_files; }
  case $deep in *attached*) on_network ;; esac
  case $deep in *upgrade*) upgrade_facts ;; esac
  case $deep in *packages*) docker_update ;; esac
  asked=0
  while [ $# -ge 3 ]; do
    ask "$1" "$2" "$3" &
    shift 3
    asked=$((asked + 1))
    [ $((asked % 16)) -ne 0 ] || wait
  done
  wait
}
probe() {
  own=$(hostname || uname -n)
  is hostname "$own"
  uid=$(id -u)
  is user "\${LOGNAME:-$(id -un || id -u)}"
  is uid "$uid"
  if [ "$sudo" = sudo ] && [ "$uid" != 0 ]; then
    if v=$($limit sudo -n true 2>&1); then root='sudo -n'; is sudo yes; else is sudo no; is sudo-said "$v"; fi
  fi
  line machine-id "$machine"
  line boot-id "$boot"
  units
  container
  if [ -n "$deep" ] || ! running; then leftovers; fi
  routes
  if v=$($root sed -n '/^SCRIPT_VERSION=/{s///p;q;}' "$weave") && [ -n "$v" ]; then release=$v; is script-version "$v"
  elif there "$weave"; then no script-version "$weave has no SCRIPT_VERSION line, or may not be read"
  else no script-version "$weave is not there"; [ -n "$starts" ] && ! has "$weave" && is script-missing "$weave"; fi
  # Nothing else may print into a long line of a file.
  wait
  environment
  [ -z "$flawed$starts" ] || systemd_version
  case $show$state in *ActiveState=failed* | *SubState=auto-restart* | *'"ExitCode":'[1-9]*) last_words ;; esac
  marks
  for t in flock curl docker systemctl timeout sha256sum awk sudo journalctl; do if has $t; then is tool $t; fi; done
  [ -z "$deep" ] || inspect "$@"
  clock
}
out=$(probe "$@")
printf '%s\\n' '${HOST_BEGIN}' "$out" '${HOST_END}'
`;
