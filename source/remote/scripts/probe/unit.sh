# Part of probe.sh: finds the systemd unit that launches weave, and prints its state and directives without secrets.
# The entry points are emit_unit and emit_script_path, at the end.
#
# $unit is the name of the unit, and $weave the path of the weave script. If one is only a guess, $find_unit or
# $find_script is not empty, and this file looks for the real one.
#
# From common.sh and probe.sh:
#   emit FIELD TEXT        prints a fact for the console
#   timed NAME COMMAND...  runs COMMAND, and reports a timeout under NAME
#   is_for_change          whether the probe runs for a change, and not for polling
#   $sudo, $timeout        command prefixes, which may be empty
#   $redact_awk, $salt     awk functions that remove secrets, and the salt for digests of what was removed
#   $nl                    a newline. `IFS=$nl` before a `for` makes it loop over lines. The list is split only once,
#                          so the body may `unset IFS` to get normal word splitting back.
#   $root                  a prefix for all paths. It is empty on real hosts; a simulated host of the demo is a folder.

unit_words_awk=$(cat ./probe/unit-words.awk)
unit_values_awk=$(cat ./probe/unit-values.awk)
unit_commands_awk=$(cat ./probe/unit-commands.awk)
unit_awk=$(cat ./probe/unit.awk)
unit_awk=$unit_words_awk$nl$unit_values_awk$nl$unit_commands_awk$nl$unit_awk
# systemd's folders for units, once they were asked for.
unit_dirs=
# What `systemctl show` says of the unit.
unit_state=
# The input for unit.awk: the unit and each drop-in after a line `=> PATH`, and each script after `=! PATH`.
unit_text=
# The weave script with which the unit launches weave. Empty if it doesn't launch weave.
launcher=
# Names of variables in the unit, by which environment.sh decides what to show of the environment files:
#   list_vars   hold whole arguments, as in `weave launch $PEERS`
#   value_vars  hold the value of a harmless option, as in `--port $PORT`
#   used_vars   all that `weave launch` or `weave expose` uses
list_vars= value_vars= used_vars=

# Asks systemd once for $unit_dirs. Also sets $root: if one of them is /demo/h1/etc/systemd/system, to /demo/h1.
find_unit_dirs() {
  [ -z "$unit_dirs" ] || return
  unit_dirs=$(timed systemctl $timeout systemctl show -p UnitPath)
  case $unit_dirs in UnitPath=/*) unit_dirs=${unit_dirs#*=} ;; *) unit_dirs=/nowhere ;; esac
  for dir in $unit_dirs; do case $dir in */etc/systemd/system) root=${dir%/etc/systemd/system}; break ;; esac; done
}

# Runs unit.awk on $unit_text, and sets $parsed to its output. If awk fails, both are emptied, as if nothing was read.
parse_unit() {
  parsed=$(printf %s "$unit_text" | awk -v host="${host_name%%.*}" -v salt="$salt" "$redact_awk$unit_awk") || parsed= unit_text=
  # If the output has a line `launches SCRIPT`, set $launcher to SCRIPT.
  case $nl$parsed in *"${nl}launches "*) launcher=${parsed#*launches }; launcher=${launcher%%"$nl"*} ;; esac
}

# read_unit NAME: reads a unit with its drop-ins and, if it doesn't launch weave itself, the scripts that it runs.
# Sets $unit, $unit_state, $unit_text, $parsed, $launcher and $rank.
# $rank is a score for choosing among units: 4 for being active, plus 2 for being enabled, plus 1 for launching weave.
# It is reset to 0 if the unit turns out not to launch weave.
read_unit() {
  unit=$1 fragment= dropins= needs_reload= parsed= unit_text= launcher= rank=0
  # 1. Ask systemd for the unit's state, the path of its file ($fragment), and the paths of its drop-ins.
  unit_state=$(timed systemctl $timeout systemctl show "$unit" -p LoadState,ActiveState,SubState,UnitFileState,Result,ExecMainStatus,Restart,InactiveExitTimestampMonotonic,ActiveEnterTimestampMonotonic,FragmentPath,DropInPaths,NeedDaemonReload,EnvironmentFiles)
  show_code=$?
  IFS=$nl
  for line in $unit_state; do
    case $line in
    FragmentPath=*) fragment=${line#*=} ;;
    DropInPaths=*) dropins=${line#*=} ;;
    NeedDaemonReload=*) needs_reload=${line#*=} ;;
    ActiveState=activ*) rank=$((rank + 4)) ;;
    UnitFileState=enabled*) rank=$((rank + 2)) ;;
    esac
  done
  unset IFS
  # If the unit file is not in a usual place, this may be a demo host, so find $root.
  case $fragment in /etc/* | /run/* | /usr/* | /lib/*) ;; *) find_unit_dirs ;; esac
  [ -n "$fragment" ] && has awk || { rank=0; return; }

  # 2. Read the unit file and its drop-ins, and stop if they launch weave.
  for file in $fragment $dropins; do
    # Drop-ins in a folder named just `service.d` apply to every service. Skip them unless they are under /etc.
    case $file in */service.d/*) case $file in "$root"/etc/*) ;; *) continue ;; esac ;; esac
    # A link to /dev/null masks a file. Reading one byte beyond 64 KiB reveals a too long one, and the dot keeps that byte.
    if is_special "$file" && [ ! "$file" -ef /dev/null ]; then unit_text=; return; fi
    text=$($sudo head -c 65537 -- "$file" && printf .) && [ ${#text} -le 65537 ] || { unit_text=; return; }
    text=${text%.} text=${text%"$nl"}
    unit_text="$unit_text=> $file$nl$text$nl"
  done
  parse_unit
  if [ -n "$launcher" ]; then rank=$((rank + 1)); return; fi

  # 3. Look for a wrapper script that launches weave. unit.awk lists what the unit runs in lines `program PATH`.
  IFS=$nl
  for line in $parsed; do
    case $line in 'program '*) unset IFS; file=$root${line#* } ;; *) continue ;; esac
    $sudo test -f "$file" || continue
    text=$($sudo head -c 65536 -- "$file" | tr -d '\000')
    case $text in
    # Skip the weave script itself, which sets SCRIPT_VERSION, and ELF binaries.
    *SCRIPT_VERSION=* | ?ELF*) ;;
    *[Ww][Ee][Aa][Vv][Ee]*' launch'*) unit_text="$unit_text=! $file$nl$text$nl"; parse_unit ;;
    esac
  done
  unset IFS
  if [ -n "$launcher" ]; then rank=$((rank + 1)); else rank=0; fi
}

# Whether the unit that was read last scores at least as much as launching weave (1) and being enabled (2).
is_unit_in_use() { [ "$rank" -ge 3 ]; }

# Looks through systemd's folders for units that launch weave, and reads the one with the highest rank.
# For a change, it also prints the others that are enabled or active.
search_units() {
  find_unit_dirs
  best=$unit best_rank=$rank tried=" $unit " in_use=
  if is_unit_in_use; then in_use=$unit; fi

  # Collect all unit files and drop-ins in "$@". Globbing is turned on just for this.
  set +f; set --
  for dir in $unit_dirs; do
    [ ! -d "$dir" ] || set -- "$@" "$dir"/*.service "$dir"/*.service.d/*.conf "$dir"/*.wants/*@*.service
  done
  set -f
  [ $# -gt 0 ] || return

  # Search them for `weave launch`, and failing that for any mention of weave.
  found=$($timeout grep -lsE '^[^#;]*weave[^ ]* +launch' "$@")
  if [ -z "$found" ] && [ "$rank" = 0 ]; then
    found=$($timeout grep -lsiE '^ *(ExecStart|Description).*weave' "$@" | head -n 8)
  fi
  for other in $found; do
    # Turn the path into a unit name (`DIR/a.service.d/b.conf` into `a.service`). Skip template units and repeats.
    case $other in *.conf) other=${other%.d/*} ;; esac
    other=${other##*/}
    case $other in *@.service) continue ;; esac
    case $tried in *" $other "*) continue ;; esac
    tried="$tried$other "
    read_unit "$other"
    if is_unit_in_use; then in_use="$in_use $other"; fi
    if [ "$rank" -gt "$best_rank" ]; then best=$other best_rank=$rank; fi
  done
  if [ "$unit" != "$best" ]; then read_unit "$best"; fi
  is_for_change || return 0
  for other in $in_use; do
    if [ "$other" != "$unit" ]; then emit other-unit "$other"; fi
  done
}

# Prints the state and the directives of weave's unit.
emit_unit() {
  if ! has systemctl; then emit_unknown unit no-tool systemctl; emit platform no-systemd; return; fi
  case $unit in *.*) ;; *) unit=$unit.service ;; esac
  read_unit "$unit"
  case $unit_state in
  *LoadState=*) ;;
  *)
    emit_unknown unit show-failed "$show_code"
    [ -d /run/systemd/system ] || emit platform no-systemd
    return ;;
  esac
  # While the expected unit launches weave and is in use, only a change searches for others.
  if [ -n "$find_unit" ] && { ! is_unit_in_use || is_for_change; }; then search_units; fi
  emit unit "$unit_state"
  emit unit-name "$unit"
  if [ -n "$root" ]; then emit root-folder "$root"; fi
  if [ -n "$unit_text" ]; then emit unit-read yes; fi

  # Handle each line from unit.awk by its first word. `=` marks a finished fact, `peers` has hosts to look up later,
  # `secret` a removed value, and `rest` all text that is not shown.
  IFS=$nl
  for line in $parsed; do
    unset IFS
    case $line in
    '= '*) printf '%s\n' "$line" ;;
    'list '*) list_vars="$list_vars ${line#* }" ;;
    'name '*) used_vars="$used_vars ${line#* }" ;;
    'value '*) value_vars="$value_vars ${line#* }" ;;
    'peers '*) peers="$peers ${line#* }" ;;
    'secret '*) emit_secret unit-secret "${line#* }" ;;
    'rest '*) [ -z "$salt" ] || { hash_text "$line"; emit unit-digest "$digest"; } ;;
    esac
  done
  unset IFS
}

# Prints the path of the weave script, and sets $weave. Unless the config names one, it is the script that the unit
# launches, otherwise the expected one, otherwise the one on PATH.
emit_script_path() {
  if [ -n "$find_script" ]; then
    # `$root${path#"$root"}` puts $root in front of a path, unless it is there already.
    expected=$root${weave#"$root"}
    case $launcher in
    /*) weave=$root${launcher#"$root"} ;;
    *)
      if [ -e "$expected" ]; then weave=$expected
      elif ! weave=$(command -v weave); then
        if [ -x /opt/bin/weave ]; then weave=/opt/bin/weave; else weave=$expected; fi
      fi ;;
    esac
  fi
  emit script-path "$weave"
}
