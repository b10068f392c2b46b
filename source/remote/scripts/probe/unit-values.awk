# Part of unit.awk: decides what may be shown of a single word, option or variable in a systemd unit.
#
# A unit may hold passwords, which must not leave the host. So a word is shown only if it is known to be harmless, and
# any other is replaced by `(removed)`. Example: `Environment=WEAVE_PASSWORD=abc` is shown with the value
# `WEAVE_PASSWORD=(removed)`, and the line `secret WEAVE_PASSWORD abc` is printed for unit.sh.
#
# The functions return the text to show. On the way they fill these globals:
#   rest                   the hidden words. Only their digest leaves the host, so that hosts can still be compared.
#   weave_variables[NAME]  the set of variables that weave's commands use
#   kind_of[NAME]          "list" if the variable holds arguments of weave, as in `weave launch $PEERS`;
#                          "value" if it holds the value of a harmless option, as in `--port $PORT`
#
# Functions that are not defined here come with unit-words.awk and redact.awk.
# Parameters after two blanks are local variables.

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

# Returns what may be shown of the value of an option of `weave launch`. `is_literal`: nobody expands its `$`.
function option_value(option, word, is_literal) {
  if (!is_unknown_option(option)) return shown_argument(word, "value", is_safe_value(option, word))
  # The option may take a secret. Show only a variable's name, and report a literal password for its digest.
  if (word == "" || (is_variable(word) && !is_literal)) {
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

# Returns what may be shown of the value of `Environment=`.
function redact_variables(text,  words, n, at, out) {
  n = split_words(text, words, "systemd")
  for (at = 1; at <= n; at++) {
    if (at > 1) out = out " "
    out = out quote(redact_assignment(words[at]))
  }
  return out
}
