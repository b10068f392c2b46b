import { HOST_BEGIN, HOST_END } from '../host/host-fields.ts';
import { CONTAINER } from './container-script.ts';
import { ENVIRONMENT } from './environment-script.ts';
import { LAUNCH_ARGUMENTS } from './launch-arguments-script.ts';
import { REACH, RESOLVE } from './network-script.ts';
import { START } from './start-script.ts';
import { UNIT_ENVIRONMENT } from './unit-environment.ts';
import { UNIT } from './unit-script.ts';

const NAMED_CONTAINERS = 50;

/**
 * Reads the facts of a host. POSIX sh for dash, bash and busybox; changes nothing.
 *
 * Arguments: unit, environment file, weave script, machine id file, boot id file, `sudo` or `no-sudo`, state folder, salt.
 * With `?` in front, each of the first three is only what to expect: the script looks what the host really has.
 *
 * Output: `= FIELD TEXT`, or `! FIELD REASON` if a fact is unknown. Every line of remote content gets its `= FIELD ` here, so it
 * can't pass for another field. Secrets are replaced by salted digests, which are enough to compare hosts. Without a salt there
 * are none. Some facts are only read if weave doesn't run.
 *
 * A ninth argument also reads what a change needs: the files as they are, and leftovers. `attached` in it adds the containers on
 * the weave network, `starts` the images and the disk, `launch` the arguments of the running weave with their secrets.
 * For `upgrade` and `packages` see `upgrade-script.ts`.
 * Then follow pairs: `--environment PATH` and `--unit-file PATH` read one more file, `--needs NAME` looks for a path or a unit.
 * Last come triples of ADDRESS HOST PORT: does HOST resolve there, and does PORT accept a TCP connection?
 * With `-` as PORT only the name is checked.
 *
 * - `clock` pads the nanoseconds itself: `date` of uutils 0.8 ignores a width and drops leading zeros, and busybox may have no `%N`.
 * - `may r|w PATH` asks the shell's own `test`. sudo would run the program, and that of uutils looks only at the mode, even for root.
 * - `on_network` counts all containers and names the first, so that the output stays small.
 *
 * This runs on every host all the time, and starting a program is the expensive part. So the shell itself cuts text, and each
 * file is read once. Commands that could hang run by `timeout`.
 */
export const HOST_SCRIPT = `unit=$1 envfile=$2 weave=$3 machine=$4 boot=$5 sudo=$6 kept=$7 salt=$8 deep=$9
[ $# -lt 9 ] || shift 9
case $unit in \\?*) unit=\${unit#?} find_unit=yes ;; *) find_unit= ;; esac
case $envfile in \\?*) envfile=\${envfile#?} find_file=yes ;; *) find_file= ;; esac
case $weave in \\?*) weave=\${weave#?} find_script=yes ;; *) find_script= ;; esac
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
  set -- $(date '+%s %N')
  case $2 in
  '' | *[!0-9]* | ??????????*) is clock-s "$1" ;;
  *) t=00000000$2; t=\${t#"\${t%?????????}"}; is clock-ms "$1\${t%??????}" ;;
  esac
}
may() { if [ -z "$root" ]; then test "-$1" "$2"; else $root sh -c 'test "-$1" "$2"' may "$1" "$2"; fi; }
root= base= folders= show= text= lists= values= peers= password= own_settings= more_files= unit_files= needs= launches=
while :; do
  case $1 in
  --environment) more_files="$more_files?$2$nl" ;; --unit-file) unit_files="$unit_files $2" ;; --needs) needs="$needs $2" ;;
  *) break ;;
  esac
  shift 2
done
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
  if [ -n "$listed" ] || names=$($docker ps -a --format '{{.Names}}'); then
    case "$nl$names$nl" in *"$nl$container$nl"*) is left-container yes ;; *) is left-container no ;; esac
    case "$nl$names$nl" in *"$nl\${container}db$nl"*) is left-volume yes ;; *) is left-volume no ;; esac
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
marks() {
  there "$kept/reclaimed"
  case $? in 1) is reclaimed-known yes; return ;; 2) no reclaimed "this user may not look into $kept"; return ;; esac
  if text=$($root head -c 65536 -- "$kept/reclaimed"); then is reclaimed-known yes; [ -z "$text" ] || is reclaimed "$text"
  else no reclaimed "$kept/reclaimed may not be read by this user"; fi
}
unit_file() {
  is unit-reload "$reload"
  for file in $dropins; do case $file in "$base"/etc/* | *"/$unit.d/"*) open_file unit "$file" ;; esac; done
  for file in $unit_files; do case " $dropins " in *" $base$file "*) ;; *) open_file unit "$base$file" ;; esac; done
  is file end
  for one in $needs; do
    case $one in
    /*) $root test -e "$base$one" ;;
    *) [ "$($limit systemctl show "$one" -p LoadState)" = LoadState=loaded ] ;;
    esac && is has "yes $one" || is has "no $one"
  done
  [ -n "$fragment" ] && $root test -f "$fragment" && may r "$fragment" || return
  content=$($root head -c 65537 -- "$fragment"; printf .)
  [ \${#content} -le 65537 ] || return
  is unit-path "$fragment"
  mode=$($root stat -L -c %a -- "$fragment") && is unit-mode "$mode"
  digest_of "$fragment"
  is unit-file-digest "$d"
  whole unit-content "$content"
}
${LAUNCH_ARGUMENTS}${UNIT_ENVIRONMENT}${UNIT}${ENVIRONMENT}${CONTAINER}${START}${RESOLVE}${REACH}ask() {
  case $2 in
  *[!0-9.]*)
    look_up "$2"
    case $? in 0) is resolves "yes $1" ;; 2) is resolves "no $1" ;; esac
    [ -z "$told" ] || is resolved "$1 $told" ;;
  *) is resolves "yes $1" ;;
  esac
  [ "$3" = - ] || is reaches "$(reach "$2" "$3") $1"
}
on_network() {
  [ "$bridge" != no ] || { is attached-known yes; return; }
  would_pull && { no attached 'Docker lists no image for weave ps'; return; }
  list=$($root $more env $settings "$weave" ps)
  code=$?
  if [ "$code" != 0 ]; then no attached "weave ps ended with exit code $code"; return; fi
  is attached-known yes
  list=$(printf '%s\\n' "$list" | sed -n -E 's/^ *([0-9a-f]{12,64})([[:space:]].*)?$/\\1/p')
  [ -n "$list" ] || return
  is attached-count $(printf '%s\\n' "$list" | wc -l)
  list=$(printf '%s\\n' "$list" | head -n ${NAMED_CONTAINERS})
  is attached "$list"
  names=$($docker ps --format '{{.ID}} {{.Names}}' | grep -F "$list")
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
  case $deep in *launch*) launch_facts ;; esac
  [ -z "$starts" ] || { images & disk; }
  case $deep in *starts* | *upgrade*) is iptables "$($limit iptables -V)" ;; esac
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
  find_script
  environments
  as_unit
  container
  if [ -n "$deep" ] || ! running; then leftovers; fi
  routes
  if v=$($root sed -n '/^SCRIPT_VERSION=/{s///p;q;}' "$weave") && [ -n "$v" ]; then release=$v; is script-version "$v"
  elif there "$weave"; then no script-version "$weave has no SCRIPT_VERSION line, or may not be read"
  else no script-version "$weave is not there"; [ -n "$starts" ] && ! has "$weave" && is script-missing "$weave"; fi
  resolve_list "$peers"
  # Nothing else may print into a long line of a file.
  wait
  [ -z "$flawed$starts" ] || systemd_version
  case $show$state in *ActiveState=failed* | *SubState=auto-restart* | *'"ExitCode":'[1-9]*) last_words ;; esac
  marks
  for t in flock curl docker systemctl timeout sha256sum awk sudo journalctl; do if has $t; then is tool $t; fi; done
  [ -z "$deep" ] || inspect "$@"
  clock
}
out=$(probe "$@")
printf '%s\\n' '' '${HOST_BEGIN}' "$out" '${HOST_END}'
`;
