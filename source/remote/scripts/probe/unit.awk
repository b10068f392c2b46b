# Part of probe.sh: reduces a unit to the directives that say how weave starts, and these to the words that are known to
# be harmless.
# host/files/unit-directives.ts splits the lines in the same way.
#
# Needs:  redact.awk, and the variable `host`, the short name of this host.
# Input:  the unit and its drop-ins, each after a line `=> PATH`, and the scripts that the unit runs, each after
#         `=! PATH`.
# Output: the fields `unit-source` and `unit-line`. A line of a script has the key `Script`, or `ScriptSets` if it only
#         may set an argument of `weave launch`. And for the shell:
#           launches SCRIPT    the weave script that the unit launches
#           program PATH       if it launches none: each other program that it runs
#           list NAME          a variable that holds arguments of weave
#           value NAME         a variable that holds the value of a harmless option
#           name NAME          each variable that `weave launch` or `weave expose` uses
#           peers WORDS        the peers on the launch line or in a variable
#           secret NAME VALUE  a removed value
#           rest TEXT          all that is not printed, for a digest

# Example: `ExecStart=/usr/bin/weave launch --password abc $PEERS` is shown with `(removed)` in place of `abc`, and
# also yields `launches /usr/bin/weave`, `secret --password abc`, `name PEERS` and `list PEERS`.
#
# Globals (parameters after two blanks are local variables):
#   keys, values, rows, sources  for directive 1..count: its key, value, line number and file
#   named[NAME]                  the set of variables that weave's commands use
#   used[NAME]                   "list" or "value", as in the output
#   rest, peers, programs        the text collected for these output lines

# Splits a command line into the array `out`, and returns the number of words.
# With `shell` it follows sh, otherwise systemd.
# In sh, each of `;`, `&` and `|` becomes the word ";".
function split_words(text, out, shell,  n, at, ch, quoted, depth, word, begun) {
  # `depth` counts the open parentheses of a `$(...)`, `quoted` is the open quote, and `begun` says that a word has
  # begun. \047 is the single quote, and \140 the backtick.
  for (at = 1; at <= length(text); at++) {
    ch = substr(text, at, 1)
    # A backslash escapes the next character.
    if (ch == "\\") { word = word substr(text, ++at, 1); begun = 1 }
    # A `$(...)` stays in its word, up to the matching parenthesis.
    else if (depth) { word = word ch; depth += (ch == "(") - (ch == ")") }
    else if (shell && substr(text, at, 2) == "$(") { word = word "$("; at++; depth = begun = 1 }
    # Quotes are dropped. An opening backtick becomes `$(`, so that the word counts as computed.
    else if (quoted != "") { if (ch == quoted) quoted = ""; else word = word ch }
    else if (ch ~ /["\047]/ || (shell && ch == "\140")) { quoted = ch; begun = 1; if (ch == "\140") word = word "$(" }
    else if (shell && !begun && ch == "#") break
    # A blank or a command separator ends the word. The `&` of `2>&1` is no separator.
    else if (ch ~ /[ \t]/ || (shell && ch ~ /[;&|]/ && word !~ />$/)) {
      if (begun) out[++n] = word
      if (ch ~ /[;&|]/ && n && out[n] != ";") out[++n] = ";"
      word = begun = ""
    } else { word = word ch; begun = 1 }
  }
  if (begun) out[++n] = word
  return n
}

# Whether a word is nothing but `$NAME` or `${NAME}`.
function is_variable(word) { return word ~ /^[$][{]?[A-Za-z_][A-Za-z0-9_]*[}]?$/ }

# Whether a word may be the path of the weave script.
function is_weave(word) { return tolower(word) ~ /weave[^\/]*$/ && word ~ /^[-@:+!]*[A-Za-z0-9_.\/$%{}+-]+$/ }

# Returns a word without quotes and backslashes, in double quotes if it is empty or has blanks.
function quote(word) { gsub(/["\047\\]/, "", word); return word == "" || word ~ /[ \t]/ ? "\"" word "\"" : word }

# Adds a word to `rest`, and returns its placeholder. `$(cat /etc/peers)` becomes `$(/etc/peers)`.
function hide(word,  n, part) {
  rest = rest " " word
  if (word !~ /[$][(]/) return "(removed)"
  n = split(word, part, /[ \t()<]+/)
  while (n && !is_path(part[n])) n--
  return "$(" (n ? part[n] : "computed") ")"
}

# Prints and remembers the variables that a word uses. `kind` is "list", "value" or empty.
function note_variables(word, kind,  name) {
  while (match(word, /[$][{]?[A-Za-z_][A-Za-z0-9_]*/)) {
    name = substr(word, RSTART + 1, RLENGTH - 1); sub(/[{]/, "", name)
    if (!(name in named)) { named[name]; print "name " toupper(name) }
    if (kind != "" && !(name in used)) print kind " " toupper(name)
    if (kind != "") used[name] = kind
    word = substr(word, RSTART + RLENGTH)
  }
}

# Returns an argument of weave if it is harmless and not computed, otherwise its placeholder.
function shown_argument(word, kind, harmless) {
  if (!harmless || word ~ /[$][(]/) return hide(word)
  note_variables(word, kind)
  return word
}

# Returns what may be shown of the value of an option of `weave launch`.
function option_value(option, word) {
  if (!is_unknown_option(option)) return shown_argument(word, "value", is_safe_value(option, word))
  # The option may take a secret. Show only a variable's name, and report a literal password for its digest.
  if (word == "" || is_variable(word)) { note_variables(word, ""); return word }
  if (option !~ /^--?password$/ || word ~ /[$][(]/) return hide(word)
  print "secret --password " word
  return "(removed)"
}

# Returns what may be shown of the name of an option.
function option_name(name) { return shown_option(name) == name ? name : "--" hide(name) }

# Returns what may be shown of `NAME=VALUE`.
function redact_assignment(word,  name, value) {
  name = word; sub(/=.*/, "", name); value = substr(word, length(name) + 2)
  if (name !~ /^[A-Za-z_][A-Za-z0-9_]*$/ || name == word) return hide(word)
  if (!is_common_name(name) && !(name in named)) name = name_alias(name)
  # Arguments of weave are redacted word by word; redact_list leaves the removed words in `unlisted`.
  # Any other value is shown or removed as a whole.
  if (is_list(toupper(name), value, name in used && used[name] == "list")) {
    value = redact_list(value); print "peers " value
    if (unlisted != "") print "secret " toupper(name) " " unlisted
  } else if (value != "" && !is_safe_variable(name, value, name in used && used[name] == "value")) {
    print "secret " toupper(name) " " value
    value = "(removed)"
  }
  return name "=" value
}

# Returns what may be shown of a directive that holds neither commands nor variables.
function redact_directive(key, text,  word, n, at, out, one, safe) {
  n = split(text, word, /[ \t]+/)
  for (at = 1; at <= n; at++) {
    one = word[at]
    if (key == "EnvironmentFile") safe = at == 1 && one ~ /^-?[\/%][A-Za-z0-9_.\/%*?@+-]*$/
    else if (key == "Type" || key == "RemainAfterExit")
      safe = tolower(one) ~ /^(simple|exec|forking|oneshot|dbus|notify|idle|yes|no|true|false|on|off|0|1)$/
    else safe = is_unit_name(one)
    if (!safe) one = hide(one)
    out = out (at > 1 ? " " : "") one
  }
  return out
}

# Returns what may be shown of a command line, also inside `sh -c`.
# Sets `relevant` if it controls weave or its container.
# It goes through the words with this state:
#   one     the current word, which a branch may replace by a placeholder before it is appended to `out`
#   first   true where the name of a program is expected
#   verb    the subcommand of weave that is being read, such as "launch"; "comment" after a `#`; otherwise empty
#   option  the previous word, if it is an option whose value may follow; "-?" for a hidden word that may be one
function redact_commands(text, shell,  word, n, at, first, verb, option, name, out, one, inner) {
  n = split_words(text, word, shell)

  # For `sh -c SCRIPT`, read the script by the rules of the shell.
  if (!shell && n >= 3 && word[1] ~ /(^|[\/-])(ba|da|a)?sh$/ && is_program(word[1]) && word[2] ~ /^-[a-z]*c[a-z]*$/) {
    # In a unit, `$$` stands for `$`.
    inner = word[3]; gsub(/[$][$]/, "$", inner)
    for (at = 4; at <= n; at++) hide(word[at])
    return word[1] " -c \047" redact_commands(inner, 1) "\047"
  }
  first = 1
  for (at = 1; at <= n; at++) {
    one = word[at]
    # The end of a command, a redirection, or a comment.
    if (one == ";") { first = 1; verb = option = "" }
    else if (shell && one ~ /^[0-9]*[<>]/) { if (one ~ /[<>]$/) at++; continue }
    else if (verb == "comment" || one ~ /^#/) { verb = "comment"; hide(one); continue }
    # An address after an option that is not known to take a value is a peer, and is shown.
    else if (option != "" && !takes_value(option) && is_address(one)) option = ""
    # The option's value. A password may even begin with a dash.
    else if (option != "" && (one !~ /^-./ || option ~ /^--?password$/)) {
      one = verb == "launch" ? option_value(option, one) : hide(one)
      option = ""
    # An unknown option after another one may really be a secret value, so it is hidden.
    } else if (option != "" && is_unknown_option(option) && is_unknown_option(one)) { option = one ~ /=/ ? "" : "-?"; one = (takes_value(word[at - 1]) ? "" : "--") hide(one) }
    # An argument of `weave launch`: a peer, `--option=value`, or an option on its own.
    else if (verb == "launch") {
      name = one; sub(/=.*/, "", name); option = ""
      if (one !~ /^-/) {
        if (!is_peer(one) && one !~ /[=@].|[$][(]/) option = "-?"
        one = shown_argument(one, "list", is_peer(one)); peers = peers " " one
      } else if (name != one) one = option_name(name) "=" option_value(name, substr(one, length(name) + 2))
      else { if (is_unknown_option(one) || takes_value(one)) option = one; one = option_name(one) }
    } else if (verb == "" && at > 1 && is_weave(word[at - 1]) && one ~ /^(launch|stop|reset|expose|hide)$/) {
      # A command of weave begins.
      verb = one; relevant = 1
      option = ""
      if (verb == "launch") { name = word[at - 1]; sub(/^[-@:+!]+/, "", name); print "launches " name; launched = 1 }
    # An argument of `weave expose`: an address, or the host name after -h.
    } else if (verb == "expose") one = shown_argument(one, "value", is_exposed(one) || (word[at - 1] == "-h" && is_peer(one)))
    # `NAME=VALUE` before a program.
    else if (first && one ~ /^[A-Za-z_][A-Za-z0-9_]*=/) one = redact_assignment(one)
    # A program or a path. It may be a script that launches weave. systemd allows prefixes such as `-` before it.
    else if ((first && (is_program(one) || (is_weave(one) && word[at + 1] ~ /^(launch|stop|reset|expose|hide)$/))) || is_path(one)) {
      name = one; sub(/^[-@:+!]+/, "", name)
      if (name ~ /^\// && name !~ /\/(docker|weave|env)$/) programs = programs "program " name "\n"
      # After these words the real program is still to come.
      first = name ~ /^(exec|then|do|(.*\/)?env)$/
    # The harmless words of commands such as `docker attach weave`.
    } else if (one ~ /^(attach|logs|wait|stop|kill|rm|weave|docker|--force|-[fh])$/) relevant = relevant || word[at - 1] ~ /docker$/
    # Any other word is hidden, unless it is an address or a variable with a harmless name.
    else if (!is_address(one)) {
      name = one; gsub(/[$}{]/, "", name); first = 0
      if (!is_variable(one) || !(is_common_name(name) || name in named)) one = hide(one)
    }
    out = out (out == "" ? "" : " ") quote(one)
  }
  return out
}

# Returns what may be shown of the value of `Environment=`.
function redact_variables(text,  word, n, at, out) {
  n = split_words(text, word, 0)
  for (at = 1; at <= n; at++) out = out (at > 1 ? " " : "") quote(redact_assignment(word[at]))
  return out
}

# Whether a line of a script may set a variable that `weave launch` uses.
function sets_argument(text,  name) {
  # Sourcing a file or `eval` may set any variable. Otherwise look for `NAME=`, `read NAME` and `for NAME`.
  if (text ~ /(^|[;&|] *)([.]|source|eval) /) return 1
  for (name in used) if (text ~ "(^|[ \t;])" name "[+]?=|(read|for) (.* )?" name "( |$)") return 1
}

# Remembers a directive with its file and line, to print it at the end.
function keep(key, value) { keys[++count] = key; values[count] = value; rows[count] = began; sources[count] = source }

# The next file begins.
/^=[>!] \// { source = substr($0, 4); in_script = $0 ~ /^=!/; row = 0; section = pending = ""; next }

# Join continued lines. Keep the directives that say how weave starts, and add the others to `rest`.
{
  # Drop a carriage return and a byte order mark. `pending` is a continued line so far, and `began` its line number.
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

# Commands come first, since they tell which variables matter.
END {
  for (at = 1; at <= count; at++) {
    relevant = 0
    if (keys[at] ~ /^Exec|^Script/) shown[at] = redact_commands(values[at], keys[at] == "Script")
    if (keys[at] == "Script" && !relevant) keys[at] = "ScriptSets"
  }

  # Print what may be shown of each directive.
  for (at = 1; at <= count; at++) {
    if (keys[at] == "ScriptSets" && !sets_argument(values[at])) continue
    # ScriptSets shows no text, commands were redacted above, and the other directives are redacted now.
    value = keys[at] == "ScriptSets" ? "" : keys[at] == "Environment" ? redact_variables(values[at]) : at in shown ? shown[at] : redact_directive(keys[at], values[at])
    if (sources[at] != last_source) print "= unit-source " (last_source = sources[at])
    print "= unit-line " rows[at] " " keys[at] "=" value
  }
  if (!launched) printf "%s", programs
  # Take the host's own name out of the digest, so that hosts can be compared.
  if (host != "" && host != "weave") while (at = index(rest, host)) rest = substr(rest, 1, at - 1) "\001" substr(rest, at + length(host))
  print "peers " peers
  print "rest " rest
}
