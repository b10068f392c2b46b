import { awkProgram } from './launch-arguments-script.ts';

/** A character of more than one byte in UTF-8, for awk. */
const WIDE_CHARACTER =
  String.raw`[\302-\337]_|(\340[\240-\277]|[\341-\354\356\357]_|\355[\200-\237])_|(\360[\220-\277]|[\361-\363]_|\364[\200-\217])__`.replaceAll(
    '_',
    String.raw`[\200-\277]`,
  );

/**
 * awk program that parses an environment file like systemd (`src/basic/env-file.c`) and removes everything that may be secret:
 * - the text of comments and of lines that can't be parsed,
 * - the names of variables, except common ones and those in `used`,
 * - their values, except the plain ones of `SHOWN_VARIABLE` and `values`,
 * - in PEERS and the variables in `lists`: all but peers and harmless options.
 *
 * A comment after a value is a flaw. What is shown is the value without it; a digest is of what systemd passes on.
 *
 * Prints `peers LIST`, then `secret NAME VALUE` for each removed value, `flaw KIND LINE NAME` for each `FileFlaw`, then the
 * remaining text as fields. The host itself replaces the secrets by digests. Runs on mawk, gawk and busybox awk.
 */
const CUT_ENVIRONMENT = String.raw`
function among(all, name) { return index(all " ", " " name " ") }
function flush(  name, bytes, removed, sign) {
  sub(/[ \t]+$/, "", key); sub(/[ \t]+$/, "", value)
  bytes = key "=" value; gsub("${WIDE_CHARACTER}", "", bytes)
  if (bytes ~ "[\200-\377]") print "flaw not-utf-8 " began
  name = toupper(key)
  if (!common_name(key) && (name ~ /[ \t]/ || !among(used, name))) name = key = name_alias(key)
  if (!commented) meant = value
  sub(/[ \t]+$/, "", meant)
  if (is_list(name, meant, among(lists, name))) { sign = "\""; raw = peers[name] = listed(meant); removed = unlisted; commented = commented || has_comment }
  else if (value == "" || value_fits(name, meant, among(values, name))) { raw = meant; sign = raw ~ /^[A-Za-z0-9_.,:\/-]*$/ ? "" : "\047" }
  else { raw = "(removed)"; removed = value }
  if (name ~ /^[A-Z_][A-Z0-9_]*$/) {
    lost[name] = hidden; remarks[name] = commented ? began : 0
    gsub(/\n/, "\\n", removed)
    if (!(name in secret)) names[++count] = name
    secret[name] = removed
  }
  shown = shown key "=" sign raw sign "\n"
  key = value = raw = commented = ""
}
{ text = text $0 "\n" }
END {
  if (substr(text, 1, 3) == "\357\273\277") { text = substr(text, 4); hides = "byte-order-mark 1" }
  row = 1; state = "prekey"; size = length(text)
  for (p = 1; p <= size; p++) {
    c = substr(text, p, 1); newline = (c == "\n" || c == "\r"); blank = (newline || c == " " || c == "\t")
    if (newline) hides = escaped && c == "\n" ? "continued-comment " row : ""
    escaped = state == "comment" && c == "\\" && !escaped
    if (c == "\n") row++
    if (state == "prekey") {
      if (c == "#" || c == ";") { shown = shown c; state = "comment" }
      else if (newline) shown = shown c
      else if (!blank) { key = c; began = row; hidden = hides; state = "key" }
    } else if (state == "key") {
      if (newline) { shown = shown "(unparsable line)\n"; key = ""; state = "prekey" }
      else if (c == "=") { raw = value = ""; state = "prevalue" }
      else key = key c
    } else if (state == "comment") {
      if (newline) { shown = shown c; state = "prekey" }
    } else if (newline && (state == "prevalue" || state == "value")) { flush(); state = "prekey" }
    else {
      if (c == "#" && !commented && raw ~ /[ \t]$/ && (state == "prevalue" || state == "value")) { commented = 1; meant = value }
      raw = raw c
      if (state == "prevalue") {
        if (c == "\047") state = "single"; else if (c == "\"") state = "double"
        else if (c == "\\") state = "escape"; else if (!blank) { value = value c; state = "value" }
      } else if (state == "value") { if (c == "\\") state = "escape"; else value = value c }
      else if (state == "escape") { if (!newline) value = value c; state = "value" }
      else if (state == "single") { if (c == "\047") state = "prevalue"; else value = value c }
      else if (state == "double") {
        if (c == "\"") state = "prevalue"; else if (c == "\\") state = "doublescape"; else value = value c
      } else if (state == "doublescape") {
        if (c != "\n") value = value (c ~ /["\\$\140]/ ? "" : "\\") c
        state = "double"
      }
    }
  }
  if (state == "key") shown = shown "(unparsable line)\n"
  else if (state != "prekey" && state != "comment") flush()
  for (variable in peers) print "peers " peers[variable]
  for (variable in lost) if (lost[variable] != "") print "flaw " lost[variable] " " variable
  for (variable in remarks) if (remarks[variable]) print "flaw trailing-comment " remarks[variable] " " variable
  for (i = 1; i <= count; i++) if (secret[names[i]] != "") print "secret " names[i] " " secret[names[i]]
  sub(/\n+$/, "", shown)
  n = split(shown, line, "\n")
  for (i = 1; i <= (n ? n : 1); i++) print "= environment " line[i]
}`;

/**
 * Part of `HOST_SCRIPT`: reads the environment files of the unit, and the one of the config. Each begins with a field `file`.
 * A file that isn't ASCII travels as hex, so that no byte is lost. `hide_value FIELD 'NAME VALUE'` prints the digest of a secret.
 */
export const ENVIRONMENT = `hide_value() {
  name=\${2%% *} value=\${2#* }
  case $name in WEAVE_PASSWORD | --password) password=$value ;; esac
  case $2 in 'WEAVE_DOCKER_ARGS '*DOCKER_API_VERSION*) is api-passed yes ;; esac
  [ -n "$salt" ] && [ -n "$value" ] || return 0
  digest "$value"
  is "$1" "$name $d"
}
environments() {
  wanted=
  IFS=$nl
  for l in $show; do
    case $l in EnvironmentFile*=/*) l=\${l#*=} ;; *) continue ;; esac
    set +f
    for file in \${l% (*}; do case $file in *[*?]*) ;; *) wanted=$wanted$file$nl ;; esac; done
    set -f
  done
  [ -z "$find_file" ] || envfile=$base\${envfile#"$base"}
  [ -n "$find_file" ] && [ -n "$wanted" ] && [ -z "$deep" ] || wanted=$wanted$envfile$nl
  [ -n "$find_file" ] || is configured-file "$envfile"
  done=$nl
  for file in $wanted$more_files; do
    unset IFS
    case $file in \\?*) file=$base\${file#?} ;; esac
    case $done in *"$nl$file$nl"*) continue ;; esac
    done=$done$file$nl
    environment "$file"
  done
  unset IFS
  is file end
}
open_file() {
  real=$2
  is file "$1 $2"
  if [ -n "$deep" ]; then
    real=$($root readlink -f -- "$2")
    [ -n "$real" ] || real=$2
    is file-path "$real"
  fi
  there "$real"
  case $? in
  1)
    no environment missing
    [ -n "$deep" ] || return 1
    d=\${real%/*}
    while [ -n "$d" ] && ! $root test -e "$d"; do d=\${d%/*}; done
    ! may w "$d/" || is file-writable yes
    return 1 ;;
  2) no environment unreadable; return 1 ;;
  esac
  content=$($root test -f "$real" && $root head -c 65537 -- "$real" && printf .)
  [ -z "$deep" ] || whole_file
  return 0
}
environment() {
  open_file environment "$1" || return
  case $nl$show in *"=$1 ("* | *'*'*) own_settings=$own_settings\${content%.}$nl ;; *) [ -n "$find_file" ] || own_settings=$own_settings\${content%.}$nl ;; esac
  has awk && [ -n "$content" ] && [ \${#content} -le 65537 ] &&
    content=$(printf %s "\${content%.}" | awk -v lists="$lists" -v values="$values" -v used="$used_names" ${awkProgram(CUT_ENVIRONMENT)}) ||
    { no environment unreadable; return; }
  IFS=$nl
  for line in $content; do
    unset IFS
    case $line in
    'peers '*) peers="$peers \${line#* }" ;;
    'flaw '*) is file-flaw "\${line#* }"; flawed=yes ;;
    'secret '*) hide_value environment-secret "\${line#* }" ;;
    *) printf '%s\\n' "$line" ;;
    esac
  done
  unset IFS
}
whole() {
  case $2 in *[![:print:][:space:]]*) hex=$(printf %s "$2" | od -An -v -tx1) && is "$1-hex" "$hex" && return ;; esac
  printf '%s\\n' "$2" | while IFS= read -r l; do printf '= %s %s\\n' "$1" "$l"; done
}
whole_file() {
  mode=$($root stat -c %a -- "$real") && is file-mode "$mode"
  if may w "$real" && may w "\${real%/*}/"; then is file-writable yes; fi
  digest_of "$real"
  said=$(printf %s "\${content%.}" | $sum)
  # Other bytes: it is too long, holds NUL, or was changed a moment ago.
  [ -n "$d" ] && [ -n "$content" ] && [ "\${said%% *}" = "$d" ] || return
  is file-digest "$d"
  whole file-content "$content"
}
`;
