# Part of probe.sh: reduces a systemd unit to the directives that say how weave starts, and these to the words that are
# known to be harmless.
# host/files/unit-directives.ts splits the lines in the same way.
#
# Needs:  the variable `host`, the short name of this host. All functions not defined here, such as is_peer and
#         takes_value, come with redact.awk.
# Input:  the unit and its drop-ins, each after a line `=> PATH`, and the scripts that the unit runs, each after
#         `=! PATH`.
# Output: for the console:
#           = unit-source PATH            the file of the lines that follow
#           = unit-line NUMBER KEY=VALUE  a directive. A line of a script has the key `Script` if it controls weave, or
#                                         `ScriptSets` and no value if it only may set an argument of `weave launch`.
#         For unit.sh, which runs this program:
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
# Start reading at the end: the pattern rules collect the directives, and END redacts and prints them. A command goes
# through redact_commands (the line), redact_command_word (each word) and, after `weave launch`, redact_launch_argument.
#
# Parameters after two blanks are local variables. \047 is the single quote, and \140 the backtick. The globals are:
#   keys, values, rows, sources  for directive 1..count: its key, value, line number and file
#   weave_variables[NAME]        the set of variables that weave's commands use
#   kind_of[NAME]                "list" or "value", as in the output
#   rest, peers, programs        the text collected for these output lines
#   launches_weave               whether any line so far runs `weave launch`
# These hold the state within one command line:
#   expects_program  whether the next word stands where the name of a program does
#   verb             the subcommand of weave that is being read, such as "launch"; "comment" after a `#`; or empty
#   open_option      the option whose value the next word may be, such as "--port"; or empty
#   controls_weave   whether the line runs weave, or a command such as `docker stop`

# --- Splitting and classifying words ---
# Splits a command line into the array `words`, and returns their number. `syntax` is "sh" or "systemd".
# In sh, each of `;`, `&` and `|` becomes the word ";".
function split_words(text, words, syntax,  is_sh, n, at, ch, open_quote, open_parentheses, word, in_word) {
  is_sh = syntax == "sh"
  for (at = 1; at <= length(text); at++) {
    ch = substr(text, at, 1)
    if (ch == "\\") {
      at++
      word = word substr(text, at, 1)
      in_word = 1
    } else if (open_parentheses) {
      word = word ch
      if (ch == "(") open_parentheses++
      if (ch == ")") open_parentheses--
    } else if (is_sh && substr(text, at, 2) == "$(") {
      # A `$(...)` stays in its word, up to the matching parenthesis.
      word = word "$("
      at++
      open_parentheses = 1
      in_word = 1
    } else if (open_quote != "") {
      if (ch == open_quote) open_quote = ""
      else word = word ch
    } else if (ch ~ /["\047]/ || (is_sh && ch == "\140")) {
      # Quotes are dropped. An opening backtick becomes `$(`, so that is_computed knows the word.
      open_quote = ch
      in_word = 1
      if (ch == "\140") word = word "$("
    } else if (is_sh && !in_word && ch == "#") {
      break
    } else if (ch ~ /[ \t]/ || (is_sh && ch ~ /[;&|]/ && word !~ />$/)) {
      # A blank or a command separator ends the word. The `&` of `2>&1` is no separator.
      if (in_word) words[++n] = word
      if (ch ~ /[;&|]/ && n && words[n] != ";") words[++n] = ";"
      word = ""
      in_word = 0
    } else {
      word = word ch
      in_word = 1
    }
  }
  if (in_word) words[++n] = word
  return n
}

# Whether a word contains the output of a command, `$(...)`.
function is_computed(word) { return word ~ /[$][(]/ }

# Whether a word is nothing but `$NAME` or `${NAME}`.
function is_variable(word) { return word ~ /^[$][{]?[A-Za-z_][A-Za-z0-9_]*[}]?$/ }

# Whether a word may be the path of the weave script.
function is_weave(word) { return tolower(word) ~ /weave[^\/]*$/ && word ~ /^[-@:+!]*[A-Za-z0-9_.\/$%{}+-]+$/ }

# Whether two words begin a command of weave, such as `/usr/bin/weave launch`.
function is_weave_command(program, word) { return is_weave(program) && word ~ /^(launch|stop|reset|expose|hide)$/ }

# Returns a program without the prefixes that systemd allows before it, such as `-` for "may fail".
function without_prefixes(program) {
  sub(/^[-@:+!]+/, "", program)
  return program
}

# Returns a word without quotes and backslashes, in double quotes if it is empty or has blanks.
function quote(word) {
  gsub(/["\047\\]/, "", word)
  if (word == "" || word ~ /[ \t]/) return "\"" word "\""
  return word
}

# --- Redacting single words and values ---
# Adds a word to `rest`, and returns its placeholder. That of a computed word keeps the last path in it:
# `$(cat /etc/peers)` becomes `$(/etc/peers)`.
function hide(word,  n, part) {
  rest = rest " " word
  if (!is_computed(word)) return "(removed)"
  n = split(word, part, /[ \t()<]+/)
  while (n && !is_path(part[n])) n--
  return "$(" (n ? part[n] : "computed") ")"
}

# Prints and remembers the variables that a word uses. `kind` is "list", "value", or empty if they may hold a secret.
function note_variables(word, kind,  name) {
  while (match(word, /[$][{]?[A-Za-z_][A-Za-z0-9_]*/)) {
    name = substr(word, RSTART + 1, RLENGTH - 1)
    sub(/[{]/, "", name)
    if (!(name in weave_variables)) print "name " toupper(name)
    weave_variables[name] = 1
    if (kind != "") {
      if (!(name in kind_of)) print kind " " toupper(name)
      kind_of[name] = kind
    }
    word = substr(word, RSTART + RLENGTH)
  }
}

function has_kind(name, kind) { return (name in kind_of) && kind_of[name] == kind }
function may_show_name(name) { return is_common_name(name) || (name in weave_variables) }

# Returns an argument of weave if it is harmless and not computed, otherwise its placeholder.
function shown_argument(word, kind, is_harmless) {
  if (!is_harmless || is_computed(word)) return hide(word)
  note_variables(word, kind)
  return word
}

# Returns what may be shown of the value of an option of `weave launch`.
function option_value(option, word) {
  if (!is_unknown_option(option)) return shown_argument(word, "value", is_safe_value(option, word))
  # The option may take a secret. Show only a variable's name, and report a literal password for its digest.
  if (word == "" || is_variable(word)) {
    note_variables(word, "")
    return word
  }
  if (!is_password_option(option) || is_computed(word)) return hide(word)
  print "secret --password " word
  return "(removed)"
}

# Returns what may be shown of the name of an option.
function option_name(name) { return shown_option(name) == name ? name : "--" hide(name) }

# Returns what may be shown of `NAME=VALUE`.
function redact_assignment(word,  name, value) {
  name = before_equals(word)
  value = substr(word, length(name) + 2)
  if (name !~ /^[A-Za-z_][A-Za-z0-9_]*$/ || name == word) return hide(word)
  if (!may_show_name(name)) name = name_alias(name)
  # Arguments of weave are redacted word by word, by redact_list, which sets `removed_words`.
  # Any other value is shown or removed as a whole.
  if (is_list(toupper(name), value, has_kind(name, "list"))) {
    value = redact_list(value)
    print "peers " value
    if (removed_words != "") print "secret " toupper(name) " " removed_words
  } else if (value != "" && !is_safe_variable(name, value, has_kind(name, "value"))) {
    print "secret " toupper(name) " " value
    value = "(removed)"
  }
  return name "=" value
}

# Whether a word has the form that the directive `key` takes at this position: a path, a keyword, or a unit's name.
function fits_directive(key, word, position) {
  if (key == "EnvironmentFile") return position == 1 && word ~ /^-?[\/%][A-Za-z0-9_.\/%*?@+-]*$/
  if (key == "Type" || key == "RemainAfterExit")
    return tolower(word) ~ /^(simple|exec|forking|oneshot|dbus|notify|idle|yes|no|true|false|on|off|0|1)$/
  return is_unit_name(word)
}

# Returns what may be shown of a directive that holds neither commands nor variables.
function redact_directive(key, text,  words, n, at, out, word) {
  n = split(text, words, /[ \t]+/)
  for (at = 1; at <= n; at++) {
    word = words[at]
    if (!fits_directive(key, word, at)) word = hide(word)
    if (at > 1) out = out " "
    out = out word
  }
  return out
}

# --- Redacting command lines ---
# Returns what may be shown of an argument of `weave launch`, and sets `open_option` for the next one.
# An "unknown" option is one that is not known to be harmless, so the word after it may be a secret. To treat the next
# word with the same caution after other suspicious words, `open_option` is set to "-?", a made-up unknown option.
function redact_launch_argument(word, previous,  option, name) {
  option = open_option
  open_option = ""
  # Case 1: the word follows an option, and may be its value, as in `--port 6783`.
  if (option != "") {
    # An address after an option that is not known to take a value is a peer.
    if (!takes_value(option) && is_address(word)) return word
    # The option's value. A password may even begin with a dash.
    if (word !~ /^-./ || is_password_option(option)) return option_value(option, word)
    # An unknown option after another one may really be a secret value that begins with a dash.
    if (is_unknown_option(option) && is_unknown_option(word)) {
      if (word !~ /=/) open_option = "-?"
      # Show `(removed)` where a value is due, and `--(removed)` where the word is more likely an option.
      if (takes_value(previous)) return hide(word)
      return "--" hide(word)
    }
  }
  # Case 2: the word has no dash, so it should be a peer, such as `10.0.0.1` or `$PEERS`.
  if (word !~ /^-/) {
    # Anything else may be a mistyped option before a secret. Words such as `a=b`, `a@b` and
    # `$(...)` are complete in themselves, so no value is expected after them.
    if (!is_peer(word) && word !~ /[=@]./ && !is_computed(word)) open_option = "-?"
    word = shown_argument(word, "list", is_peer(word))
    peers = peers " " word
    return word
  }
  # Case 3: the word is an option, either `--name=value` or a lone `--name`.
  name = before_equals(word)
  if (name != word) return option_name(name) "=" option_value(name, substr(word, length(name) + 2))
  if (is_unknown_option(word) || takes_value(word)) open_option = word
  return option_name(word)
}

function begin_command() {
  expects_program = 1
  verb = open_option = ""
}

function note_weave_command(program, subcommand) {
  verb = subcommand
  controls_weave = 1
  if (verb != "launch") return
  print "launches " without_prefixes(program)
  launches_weave = 1
}

# Notes a program or a path, since it may be a script that launches weave.
function note_program(word,  name) {
  name = without_prefixes(word)
  if (name ~ /^\// && name !~ /\/(docker|weave|env)$/) programs = programs "program " name "\n"
  # After these words the real program is still to come.
  expects_program = name ~ /^(exec|then|do|(.*\/)?env)$/
}

# Returns what may be shown of one word of a command, given the words on either side of it.
# Each case recognises one harmless kind of word. A word that fits none is hidden.
function redact_command_word(word, previous, following,  name) {
  if (verb == "launch") return redact_launch_argument(word, previous)
  # `weave expose` takes addresses, and a host name after -h.
  if (verb == "expose") return shown_argument(word, "value", is_exposed(word) || (previous == "-h" && is_peer(word)))
  # The subcommand, such as `launch` after `weave`.
  if (verb == "" && is_weave_command(previous, word)) {
    note_weave_command(previous, word)
    return word
  }
  # `NAME=VALUE` in front of a program.
  if (expects_program && word ~ /^[A-Za-z_][A-Za-z0-9_]*=/) return redact_assignment(word)
  # The program itself, or a path anywhere in the command.
  if ((expects_program && (is_program(word) || is_weave_command(word, following))) || is_path(word)) {
    note_program(word)
    return word
  }
  # The harmless words of commands such as `docker attach weave`.
  if (word ~ /^(attach|logs|wait|stop|kill|rm|weave|docker|--force|-[fh])$/) {
    if (previous ~ /docker$/) controls_weave = 1
    return word
  }
  if (is_address(word)) return word
  expects_program = 0
  # `$NAME` or `${NAME}`, if the name is harmless.
  name = word
  gsub(/[$}{]/, "", name)
  if (is_variable(word) && may_show_name(name)) return word
  return hide(word)
}

# Whether two words begin `sh -c SCRIPT`, or a variant such as `/bin/bash -ec SCRIPT`.
function is_shell_call(program, flags) {
  return program ~ /(^|[\/-])(ba|da|a)?sh$/ && is_program(program) && flags ~ /^-[a-z]*c[a-z]*$/
}

# Returns what may be shown of a command line, also inside `sh -c`. `syntax` is "sh" or "systemd".
function redact_commands(text, syntax,  words, n, at, out, word, script) {
  n = split_words(text, words, syntax)
  if (syntax == "systemd" && n >= 3 && is_shell_call(words[1], words[2])) {
    script = words[3]
    # In a unit, `$$` stands for `$`.
    gsub(/[$][$]/, "$", script)
    for (at = 4; at <= n; at++) hide(words[at])
    return words[1] " -c \047" redact_commands(script, "sh") "\047"
  }
  begin_command()
  for (at = 1; at <= n; at++) {
    word = words[at]
    if (word == ";") {
      begin_command()
    } else if (syntax == "sh" && word ~ /^[0-9]*[<>]/) {
      # Skip a redirection, and also its file if that is the next word.
      if (word ~ /[<>]$/) at++
      continue
    } else if (verb == "comment" || word ~ /^#/) {
      verb = "comment"
      hide(word)
      continue
    } else {
      word = redact_command_word(word, words[at - 1], words[at + 1])
    }
    if (out != "") out = out " "
    out = out quote(word)
  }
  return out
}

# Returns what may be shown of the value of `Environment=`.
function redact_variables(text,  words, n, at, out) {
  n = split_words(text, words, "systemd")
  for (at = 1; at <= n; at++) {
    if (at > 1) out = out " "
    out = out quote(redact_assignment(words[at]))
  }
  return out
}

# --- Collecting and printing the directives ---
# Whether a line of a script may set a variable that `weave launch` uses.
function sets_argument(text,  name) {
  # Sourcing a file or `eval` may set any variable. Otherwise look for `NAME=`, `read NAME` and `for NAME`.
  if (text ~ /(^|[;&|] *)([.]|source|eval) /) return 1
  for (name in kind_of) if (text ~ "(^|[ \t;])" name "[+]?=|(read|for) (.* )?" name "( |$)") return 1
  return 0
}

# Whether a directive, written as `[Section]Key`, says how weave starts.
function is_about_start(directive) {
  return directive ~ /^\[Service\]Exec(Start|StartPre|StartPost|Stop|StopPost)$/ ||
    directive ~ /^\[Service\](Environment|EnvironmentFile|Type|RemainAfterExit)$/ ||
    directive ~ /^\[Unit\](Requires|Requisite|BindsTo)$/ ||
    directive ~ /^\[Install\](WantedBy|RequiredBy)$/
}

# Returns a text with \001 in place of the host's own name, so that the digests of hosts can be compared.
function without_host_name(text,  at) {
  # On a host named `weave`, most matches would not mean the host.
  if (host == "" || host == "weave") return text
  for (at = index(text, host); at > 0; at = index(text, host))
    text = substr(text, 1, at - 1) "\001" substr(text, at + length(host))
  return text
}

# Remembers a directive with its file and line, to print it at the end.
function keep(key, value) {
  count++
  keys[count] = key
  values[count] = value
  rows[count] = first_row
  sources[count] = source
}

# The next file begins.
/^=[>!] \// {
  source = substr($0, 4)
  in_script = $0 ~ /^=!/
  row = 0
  section = continued = ""
  next
}

# Skip comments, and join lines that end in a backslash. Sets `line`, and `first_row` to the number at which it begins.
{
  row++
  # Drop a carriage return and a byte order mark.
  sub(/\r$/, "")
  sub("^\357\273\277", "")
  if ($0 ~ /^[ \t]*[#;]/) next
  if (continued == "") first_row = row
  line = continued $0
  continued = ""
  if (sub(/\\$/, " ", line)) {
    continued = line
    next
  }
  sub(/^[ \t]+/, "", line)
  sub(/[ \t]+$/, "", line)
}

# Keep all lines of scripts, and the directives that say how weave starts. Add the other directives to `rest`.
{
  if (in_script) keep("Script", line)
  else if (line ~ /^\[.*\]$/) section = line
  else if (line ~ /=/) {
    key = value = line
    sub(/[ \t]*=.*/, "", key)
    sub(/^[^=]*=[ \t]*/, "", value)
    if (is_about_start(section key)) keep(key, value)
    else rest = rest " " section key "=" value
  }
}

END {
  # Redact the commands first, since they tell which variables matter.
  for (at = 1; at <= count; at++) {
    if (keys[at] ~ /^Exec/) shown_commands[at] = redact_commands(values[at], "systemd")
    if (keys[at] == "Script") {
      controls_weave = 0
      shown_commands[at] = redact_commands(values[at], "sh")
      # A script line that doesn't control weave matters only if it sets an argument, which the next loop checks.
      if (!controls_weave) keys[at] = "ScriptSets"
    }
  }

  # Print what may be shown of each directive.
  for (at = 1; at <= count; at++) {
    if (keys[at] == "ScriptSets" && !sets_argument(values[at])) continue
    if (keys[at] == "ScriptSets") value = ""
    else if (keys[at] == "Environment") value = redact_variables(values[at])
    else if (at in shown_commands) value = shown_commands[at]
    else value = redact_directive(keys[at], values[at])
    if (sources[at] != last_source) print "= unit-source " sources[at]
    last_source = sources[at]
    print "= unit-line " rows[at] " " keys[at] "=" value
  }
  if (!launches_weave) printf "%s", programs
  print "peers " peers
  print "rest " without_host_name(rest)
}
