import { SECRET_TEXT, SHOWN_OPTION, SHOWN_VARIABLE } from '../cluster/readable-variables.ts';

/** A character of more than one byte in UTF-8, for awk. */
const WIDE_CHARACTER =
  String.raw`[\302-\337]_|(\340[\240-\277]|[\341-\354\356\357]_|\355[\200-\237])_|(\360[\220-\277]|[\361-\363]_|\364[\200-\217])__`.replaceAll(
    '_',
    String.raw`[\200-\277]`,
  );

/**
 * awk program that parses an environment file like systemd (`src/basic/env-file.c`) and removes everything that may be secret:
 * - the text of comments and of lines that can't be parsed,
 * - the values of variables, except those in `SHOWN_VARIABLE`,
 * - the arguments of launch options, except those in `SHOWN_OPTION`.
 *
 * Prints `peers LIST`, then `secret NAME VALUE` for each removed value, `flaw KIND LINE NAME` for each `FileFlaw`, then the
 * remaining text as fields. The host itself replaces the secrets by digests. Runs on mawk, gawk and busybox awk.
 */
const CUT_ENVIRONMENT = String.raw`
function odd(word) { return word ~ /^-/ && word !~ /${SHOWN_OPTION}/ }
function listed(list,  at, ch, quoted, plain, n, i, word, hide, out) {
  for (at = 1; at <= length(list); at++) {
    ch = substr(list, at, 1)
    if (ch == "\\") continue
    if (quoted == "" && (ch == "\"" || ch == "\047")) quoted = ch
    else if (quoted != "" && ch == quoted) quoted = ""
    else plain = plain (quoted != "" && ch ~ /[ \t\n\r]/ ? "\001" : ch)
  }
  gsub(/[ \t\n\r]+/, " ", plain); gsub(/["\047]/, "", plain)
  n = split(plain, word, " ")
  for (i = 1; i <= n; i++) {
    if (hide) { word[i] = "(removed)"; hide = 0 }
    else if (odd(word[i]) && sub(/[=:].*/, "=(removed)", word[i]) == 0) {
      if (word[i] ~ /^-[^-]./) word[i] = substr(word[i], 1, 2) "(removed)"
      else hide = 1
    }
    out = out (i > 1 ? " " : "") word[i]
  }
  gsub("\001", " ", out)
  return out ~ /:\/\/[^ ]*@/ ? "" : out
}
function flush(  name, bytes) {
  name = toupper(key); sub(/[ \t]+$/, "", name); sub(/[ \t]+$/, "", value)
  bytes = key "=" value; gsub("${WIDE_CHARACTER}", "", bytes)
  if (bytes ~ "[\200-\377]") print "flaw not-utf-8 " began
  if (name ~ /^[A-Z_][A-Z0-9_]*$/) lost[name] = hidden
  if (name == "PEERS") { peers = listed(value); raw = "\"" peers "\"" }
  else if (name !~ /${SHOWN_VARIABLE}/ || tolower(value) ~ /${SECRET_TEXT}/) {
    if (value != "") raw = "(removed)"
    gsub(/\n/, "\\n", value)
    if (name ~ /^[A-Z_][A-Z0-9_]*$/) { if (!(name in secret)) names[++count] = name; secret[name] = value }
  }
  shown = shown key "=" raw "\n"
  key = value = raw = ""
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
  print "peers " peers
  for (variable in lost) if (lost[variable] != "") print "flaw " lost[variable] " " variable
  for (i = 1; i <= count; i++) print "secret " names[i] " " secret[names[i]]
  sub(/\n+$/, "", shown)
  n = split(shown, line, "\n")
  for (i = 1; i <= (n ? n : 1); i++) print "= environment " line[i]
}`;

/** Part of `HOST_SCRIPT`: reads the environment file. A file that isn't ASCII travels as hex, so that no byte is lost. */
export const ENVIRONMENT = `running_password() {
  running || return
  case $runs_with in *"$nl- --password"* | *"$nl- -password"*) return ;; esac
  runs=
  IFS=$nl
  for l in $runs_with; do case $l in WEAVE_PASSWORD=*) runs=\${l#*=}; break ;; esac; done
  unset IFS
  while :; do case $runs in *' ' | *'\t') runs=\${runs%?} ;; *) break ;; esac; done
  [ -n "$runs" ] || return
  [ "$runs" = "$value" ] || digest "$runs"
  is running-password-digest "$d"
}
environment() {
  real=$envfile peers=
  if [ -n "$deep" ]; then
    real=$($root readlink -f -- "$envfile")
    [ -n "$real" ] || real=$envfile
    is file-path "$real"
  fi
  there "$real"
  case $? in
  1) no environment missing; [ -z "$deep" ] || ! $root test -w "\${real%/*}/" || is file-writable yes; return ;;
  2) no environment unreadable; return ;;
  esac
  text=$($root test -f "$real" && $root head -c 65537 -- "$real" && printf .)
  [ -z "$deep" ] || whole_file
  has awk && [ -n "$text" ] && [ \${#text} -le 65537 ] &&
    text=$(printf %s "\${text%.}" | awk '${CUT_ENVIRONMENT.replaceAll("'", `'\\''`)}') || { no environment unreadable; return; }
  IFS=$nl
  for line in $text; do
    unset IFS
    case $line in
    'peers '*) peers=\${line#* } ;;
    'flaw '*) is file-flaw "\${line#* }"; flawed=yes ;;
    'secret '*)
      launch_hints "$line"
      case $line in 'secret WEAVE_PASSWORD '*) password=\${line#* * } ;; esac
      [ -n "$salt" ] || continue
      line=\${line#* }
      name=\${line%% *} value=\${line#* }
      digest "$value"
      [ -z "$value" ] || is environment-secret "$name $d"
      [ "$name" != WEAVE_PASSWORD ] || { is password-digest "$d"; running_password; } ;;
    *) printf '%s\\n' "$line" ;;
    esac
  done
  unset IFS
  resolve_list "$peers"
}
whole() {
  case $2 in *[![:print:][:space:]]*) hex=$(printf %s "$2" | od -An -v -tx1) && is "$1-hex" "$hex" && return ;; esac
  printf '%s\\n' "$2" | while IFS= read -r l; do printf '= %s %s\\n' "$1" "$l"; done
}
whole_file() {
  mode=$($root stat -c %a -- "$real") && is file-mode "$mode"
  if $root test -w "$real" && $root test -w "\${real%/*}/"; then is file-writable yes; fi
  digest_of "$real"
  said=$(printf %s "\${text%.}" | $sum)
  # Other bytes: it is too long, holds NUL, or was changed a moment ago.
  [ -n "$d" ] && [ -n "$text" ] && [ "\${said%% *}" = "$d" ] || return
  is file-digest "$d"
  whole file-content "$text"
}
`;

/** They choose the script's image, and how it talks to Docker and the firewall. */
const NAMES = 'DOCKERHUB_USER|WEAVE_VERSION|WEAVE_PORT|DOCKER_API_VERSION|IPTABLES_BACKEND';

/**
 * `weave_settings` turns an environment file on its input into words for `env` or `export`. The unit gives these variables to the
 * weave script, but a login doesn't: a host with images from its own registry would pull others. Only plain values are taken.
 */
export const WEAVE_SETTINGS = String.raw`weave_settings() {
  LC_ALL=C sed -n -E "s#^[[:space:]]*(${NAMES})[[:space:]]*=[[:space:]]*[\"']?([A-Za-z0-9][A-Za-z0-9._:/-]*)?[\"']?[[:space:]]*\$#\1=\2#p"
}
`;
