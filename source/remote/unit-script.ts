import {
  ADDRESS_WORD,
  EXPOSED_WORD,
  PATH_WORD,
  PROGRAM_WORD,
  UNIT_NAME,
} from '../weave/readable-variables.ts';
import { awkProgram } from './launch-arguments-script.ts';

/**
 * awk program that reduces a unit to the directives that say how weave starts, and these to the words that are known to be harmless.
 * Its input is the unit and its drop-ins, each after a line `=> PATH`, and scripts that the unit runs, each after `=! PATH`.
 *
 * Prints the fields `unit-source` and `unit-line`, and for the shell:
 * - `launches SCRIPT`, and `program PATH` for each other program that the unit runs,
 * - `list NAME` and `value NAME` for variables that hold arguments of weave, or the value of a harmless option,
 *   and `name NAME` for all that `weave launch` and `weave expose` use,
 * - `peers WORDS`, `secret NAME VALUE`, and `rest TEXT`: all that is not printed, for a digest.
 *
 * `unit-directives.ts` splits the lines in the same way. A line of a script has the key `Script`. `ScriptSets` is a line of a
 * script that may set an argument of `weave launch`.
 */
const CUT_UNIT = String.raw`
function split_words(text, out, shell,  n, at, ch, quoted, depth, word, begun) {
  for (at = 1; at <= length(text); at++) {
    ch = substr(text, at, 1)
    if (ch == "\\") { word = word substr(text, ++at, 1); begun = 1 }
    else if (depth) { word = word ch; depth += (ch == "(") - (ch == ")") }
    else if (shell && substr(text, at, 2) == "$(") { word = word "$("; at++; depth = begun = 1 }
    else if (quoted != "") { if (ch == quoted) quoted = ""; else word = word ch }
    else if (ch ~ /["\047]/ || (shell && ch == "\140")) { quoted = ch; begun = 1; if (ch == "\140") word = word "$(" }
    else if (shell && !begun && ch == "#") break
    else if (ch ~ /[ \t]/ || (shell && ch ~ /[;&|]/ && word !~ />$/)) {
      if (begun) out[++n] = word
      if (ch ~ /[;&|]/ && n && out[n] != ";") out[++n] = ";"
      word = begun = ""
    } else { word = word ch; begun = 1 }
  }
  if (begun) out[++n] = word
  return n
}
function is_variable(word) { return word ~ /^[$][{]?[A-Za-z_][A-Za-z0-9_]*[}]?$/ }
function is_path(word) { return word ~ /${PATH_WORD}/ }
function is_weave(word) { return tolower(word) ~ /weave[^\/]*$/ && word ~ /^[-@:+!]*[A-Za-z0-9_.\/$%{}+-]+$/ }
function quoted_word(word) { gsub(/["\047\\]/, "", word); return word == "" || word ~ /[ \t]/ ? "\"" word "\"" : word }
function hidden(word,  n, part) {
  rest = rest " " word
  if (word !~ /[$][(]/) return "(removed)"
  n = split(word, part, /[ \t()<]+/)
  while (n && !is_path(part[n])) n--
  return "$(" (n ? part[n] : "computed") ")"
}
function uses(word, kind,  name) {
  while (match(word, /[$][{]?[A-Za-z_][A-Za-z0-9_]*/)) {
    name = substr(word, RSTART + 1, RLENGTH - 1); sub(/[{]/, "", name)
    if (!(name in named)) { named[name]; print "name " toupper(name) }
    if (kind != "" && !(name in used)) print kind " " toupper(name)
    if (kind != "") used[name] = kind
    word = substr(word, RSTART + RLENGTH)
  }
}
function shown_argument(word, kind, harmless) {
  if (!harmless || word ~ /[$][(]/) return hidden(word)
  uses(word, kind)
  return word
}
function option_value(option, word) {
  if (!odd(option)) return shown_argument(word, "value", fits(option, word))
  if (word == "" || is_variable(word)) { uses(word, ""); return word }
  if (option !~ /^--?password$/ || word ~ /[$][(]/) return hidden(word)
  print "secret --password " word
  return "(removed)"
}
function option_name(name) { return shown_option(name) == name ? name : "--" hidden(name) }
function assignment(word,  name, value) {
  name = word; sub(/=.*/, "", name); value = substr(word, length(name) + 2)
  if (name !~ /^[A-Za-z_][A-Za-z0-9_]*$/ || name == word) return hidden(word)
  if (!common_name(name) && !(name in named)) name = name_alias(name)
  if (is_list(toupper(name), value, name in used && used[name] == "list")) {
    value = listed(value); print "peers " value
    if (unlisted != "") print "secret " toupper(name) " " unlisted
  } else if (value != "" && !value_fits(name, value, name in used && used[name] == "value")) {
    print "secret " toupper(name) " " value
    value = "(removed)"
  }
  return name "=" value
}
function plain_directive(key, text,  word, n, at, out, one) {
  n = split(text, word, /[ \t]+/)
  for (at = 1; at <= n; at++) {
    one = word[at]
    if (key == "EnvironmentFile" ? at > 1 || one !~ /^-?[\/%][A-Za-z0-9_.\/%*?@+-]*$/ : key == "Type" || key == "RemainAfterExit" ? tolower(one) !~ /^(simple|exec|forking|oneshot|dbus|notify|idle|yes|no|true|false|on|off|0|1)$/ : one !~ /${UNIT_NAME}/) one = hidden(one)
    out = out (at > 1 ? " " : "") one
  }
  return out
}
function commands(text, shell,  word, n, at, first, verb, option, name, out, one, inner) {
  n = split_words(text, word, shell)
  if (!shell && n >= 3 && word[1] ~ /(^|[\/-])(ba|da|a)?sh$/ && word[1] ~ /${PROGRAM_WORD}/ && word[2] ~ /^-[a-z]*c[a-z]*$/) {
    inner = word[3]; gsub(/[$][$]/, "$", inner)
    for (at = 4; at <= n; at++) hidden(word[at])
    return word[1] " -c \047" commands(inner, 1) "\047"
  }
  first = 1
  for (at = 1; at <= n; at++) {
    one = word[at]
    if (one == ";") { first = 1; verb = option = "" }
    else if (shell && one ~ /^[0-9]*[<>]/) { if (one ~ /[<>]$/) at++; continue }
    else if (verb == "comment" || one ~ /^#/) { verb = "comment"; hidden(one); continue }
    else if (option != "" && !takes_value(option) && one ~ /${ADDRESS_WORD}/) option = ""
    else if (option != "" && (one !~ /^-./ || option ~ /^--?password$/)) {
      one = verb == "launch" ? option_value(option, one) : hidden(one)
      option = ""
    } else if (option != "" && odd(option) && odd(one)) { option = one ~ /=/ ? "" : "-?"; one = (takes_value(word[at - 1]) ? "" : "--") hidden(one) }
    else if (verb == "launch") {
      name = one; sub(/=.*/, "", name); option = ""
      if (one !~ /^-/) {
        if (!is_peer(one) && one !~ /[=@].|[$][(]/) option = "-?"
        one = shown_argument(one, "list", is_peer(one)); peers = peers " " one
      } else if (name != one) one = option_name(name) "=" option_value(name, substr(one, length(name) + 2))
      else { if (odd(one) || takes_value(one)) option = one; one = option_name(one) }
    } else if (verb == "" && at > 1 && is_weave(word[at - 1]) && one ~ /^(launch|stop|reset|expose|hide)$/) {
      verb = one; relevant = 1
      option = ""
      if (verb == "launch") { name = word[at - 1]; sub(/^[-@:+!]+/, "", name); print "launches " name; launched = 1 }
    } else if (verb == "expose") one = shown_argument(one, "value", one ~ /${EXPOSED_WORD}/ || (word[at - 1] == "-h" && is_peer(one)))
    else if (first && one ~ /^[A-Za-z_][A-Za-z0-9_]*=/) one = assignment(one)
    else if ((first && (one ~ /${PROGRAM_WORD}/ || (is_weave(one) && word[at + 1] ~ /^(launch|stop|reset|expose|hide)$/))) || is_path(one)) {
      name = one; sub(/^[-@:+!]+/, "", name)
      if (name ~ /^\// && name !~ /\/(docker|weave|env)$/) programs = programs "program " name "\n"
      first = name ~ /^(exec|then|do|(.*\/)?env)$/
    } else if (one ~ /^(attach|logs|wait|stop|kill|rm|weave|docker|--force|-[fh])$/) relevant = relevant || word[at - 1] ~ /docker$/
    else if (one !~ /${ADDRESS_WORD}/) {
      name = one; gsub(/[$}{]/, "", name); first = 0
      if (!is_variable(one) || !(common_name(name) || name in named)) one = hidden(one)
    }
    out = out (out == "" ? "" : " ") quoted_word(one)
  }
  return out
}
function environment(text,  word, n, at, out) {
  n = split_words(text, word, 0)
  for (at = 1; at <= n; at++) out = out (at > 1 ? " " : "") quoted_word(assignment(word[at]))
  return out
}
function sets_argument(text,  name) {
  if (text ~ /(^|[;&|] *)([.]|source|eval) /) return 1
  for (name in used) if (text ~ "(^|[ \t;])" name "[+]?=|(read|for) (.* )?" name "( |$)") return 1
}
function keep(key, value) { keys[++count] = key; values[count] = value; rows[count] = began; sources[count] = source }
/^=[>!] \// { source = substr($0, 4); in_script = $0 ~ /^=!/; row = 0; section = pending = ""; next }
{
  row++; sub(/\r$/, ""); sub("^\357\273\277", "")
  if ($0 ~ /^[ \t]*[#;]/) next
  if (pending == "") began = row
  line = pending $0; pending = ""
  if (sub(/\\$/, " ", line)) { pending = line; next }
  sub(/^[ \t]+/, "", line); sub(/[ \t]+$/, "", line)
  if (in_script) { keep("Script", line); next }
  if (line ~ /^\[.*\]$/) { section = line; next }
  if (line !~ /=/) next
  key = line; sub(/[ \t]*=.*/, "", key); sub(/^[^=]*=[ \t]*/, "", line)
  if ((section key) ~ /^(\[Service\](Exec(Start|StartPre|StartPost|Stop|StopPost)|Environment|EnvironmentFile|Type|RemainAfterExit)|\[Unit\](Requires|Requisite|BindsTo)|\[Install\](WantedBy|RequiredBy))$/) keep(key, line)
  else rest = rest " " section key "=" line
}
END {
  for (at = 1; at <= count; at++) {
    relevant = 0
    if (keys[at] ~ /^Exec|^Script/) shown[at] = commands(values[at], keys[at] == "Script")
    if (keys[at] == "Script" && !relevant) keys[at] = "ScriptSets"
  }
  for (at = 1; at <= count; at++) {
    if (keys[at] == "ScriptSets" && !sets_argument(values[at])) continue
    value = keys[at] == "ScriptSets" ? "" : keys[at] == "Environment" ? environment(values[at]) : at in shown ? shown[at] : plain_directive(keys[at], values[at])
    if (sources[at] != told) print "= unit-source " (told = sources[at])
    print "= unit-line " rows[at] " " keys[at] "=" value
  }
  if (!launched) printf "%s", programs
  if (host != "" && host != "weave") while (at = index(rest, host)) rest = substr(rest, 1, at - 1) "\001" substr(rest, at + length(host))
  print "peers " peers
  print "rest " rest
}`;

const PROPERTIES =
  'LoadState,ActiveState,SubState,UnitFileState,Result,ExecMainStatus,Restart,FragmentPath,DropInPaths,NeedDaemonReload,EnvironmentFiles';

/**
 * Part of `HOST_SCRIPT`: finds the unit that launches weave, and reads it.
 *
 * - `read_unit` also reads the scripts that a unit runs, if it doesn't launch weave itself.
 * - `search_units` looks through systemd's folders. Of several units the active one wins, then the enabled one.
 *   While the expected unit launches weave and is in use, only a change searches.
 * - `$base` is the folder in which a simulated host keeps its files. It is empty on real hosts.
 */
export const UNIT = `used_names=
read_unit() {
  unit=$1 fragment= dropins= reload= cut= text= launches= rank=0
  show=$($limit systemctl show "$unit" -p ${PROPERTIES})
  shown=$?
  IFS=$nl
  for l in $show; do
    case $l in
    FragmentPath=*) fragment=\${l#*=} ;; DropInPaths=*) dropins=\${l#*=} ;; NeedDaemonReload=*) reload=\${l#*=} ;;
    ActiveState=activ*) rank=$((rank + 4)) ;; UnitFileState=enabled*) rank=$((rank + 2)) ;;
    esac
  done
  unset IFS
  case $fragment in /etc/* | /run/* | /usr/* | /lib/*) ;; *) unit_folders ;; esac
  [ -n "$fragment" ] && has awk || { rank=0; return; }
  for file in $fragment $dropins; do
    case $file in */service.d/*) case $file in "$base"/etc/*) ;; *) continue ;; esac ;; esac
    part=$($root cat -- "$file") || { text=; return; }
    text="$text=> $file$nl$part$nl"
  done
  cut_unit
  [ -n "$launches" ] && rank=$((rank + 1)) && return
  IFS=$nl
  for l in $cut; do
    case $l in 'program '*) unset IFS; file=$base\${l#* } ;; *) continue ;; esac
    $root test -f "$file" || continue
    part=$($root head -c 65536 -- "$file" | tr -d '\\000')
    case $part in *SCRIPT_VERSION=* | ?ELF*) ;; *[Ww][Ee][Aa][Vv][Ee]*' launch'*) text="$text=! $file$nl$part$nl"; cut_unit ;; esac
  done
  unset IFS
  if [ -n "$launches" ]; then rank=$((rank + 1)); else rank=0; fi
}
cut_unit() {
  cut=$(printf %s "$text" | awk -v host="\${own%%.*}" ${awkProgram(CUT_UNIT)})
  case $nl$cut in *"\${nl}launches "*) launches=\${cut#*launches }; launches=\${launches%%"$nl"*} ;; esac
}
unit_folders() {
  [ -z "$folders" ] || return
  folders=$($limit systemctl show -p UnitPath)
  case $folders in UnitPath=/*) folders=\${folders#*=} ;; *) folders=/nowhere ;; esac
  for folder in $folders; do case $folder in */etc/systemd/system) base=\${folder%/etc/systemd/system}; break ;; esac; done
}
search_units() {
  unit_folders
  best=$unit most=$rank tried=" $unit " rivals=
  [ "$rank" -lt 3 ] || rivals=$unit
  set +f; set --
  for folder in $folders; do
    [ ! -d "$folder" ] || set -- "$@" "$folder"/*.service "$folder"/*.service.d/*.conf "$folder"/*.wants/*@*.service
  done
  set -f
  [ $# -gt 0 ] || return
  found=$($limit grep -lsE '^[^#;]*weave[^ ]* +launch' "$@")
  [ -n "$found" ] || [ "$rank" != 0 ] || found=$($limit grep -lsiE '^ *(ExecStart|Description).*weave' "$@" | head -n 8)
  for one in $found; do
    case $one in *.conf) one=\${one%.d/*} ;; esac
    one=\${one##*/}
    case $one in *@.service) continue ;; esac
    case $tried in *" $one "*) continue ;; esac
    tried="$tried$one "
    read_unit "$one"
    [ "$rank" -lt 3 ] || rivals="$rivals $one"
    [ "$rank" -le "$most" ] || best=$one most=$rank
  done
  [ "$unit" = "$best" ] || read_unit "$best"
  [ -z "$deep" ] || for one in $rivals; do [ "$one" = "$unit" ] || is other-unit "$one"; done
}
units() {
  if ! has systemctl; then no unit 'this host has no systemctl'; is platform no-systemd; return; fi
  case $unit in *.*) ;; *) unit=$unit.service ;; esac
  read_unit "$unit"
  case $show in
  *LoadState=*) ;;
  *) no unit "systemctl show ended with exit code $shown"; [ -d /run/systemd/system ] || is platform no-systemd; return ;;
  esac
  if [ -n "$find_unit" ] && { [ "$rank" -lt 3 ] || [ -n "$deep" ]; }; then search_units; fi
  is unit "$show"
  is unit-name "$unit"
  [ -z "$base" ] || is root-folder "$base"
  [ -z "$text" ] || is unit-read yes
  IFS=$nl
  for line in $cut; do
    unset IFS
    case $line in
    '= '*) printf '%s\\n' "$line" ;;
    'list '*) lists="$lists \${line#* }" ;;
    'name '*) used_names="$used_names \${line#* }" ;;
    'value '*) values="$values \${line#* }" ;;
    'peers '*) peers="$peers \${line#* }" ;;
    'secret '*) hide_value unit-secret "\${line#* }" ;;
    'rest '*) [ -z "$salt" ] || { digest "$line"; is unit-digest "$d"; } ;;
    esac
  done
  unset IFS
}
find_script() {
  if [ -n "$find_script" ]; then
    case $launches in /*) file=$base\${launches#"$base"} ;; *) file=$base\${weave#"$base"} ;; esac
    case $launches in /*) ;; *) [ -e "$file" ] || file=$(PATH=$PATH:/opt/bin; command -v weave) || file=$base\${weave#"$base"} ;; esac
    weave=$file
  fi
  is script-path "$weave"
}
`;
