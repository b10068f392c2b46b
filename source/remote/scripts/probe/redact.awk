# Part of probe.sh: functions that remove secrets from variables and from the arguments of `weave launch`.
# host/files/redaction.ts decides in the same way for a diff. Runs on mawk, gawk and busybox awk.
#
# Needs the variable `salt`, and the functions of AWK_PATTERNS, such as `is_peer` and `takes_value`. Each of them tests
# a text against one pattern of weave/harmless-patterns.ts; read-host.ts has the list.
# As usual in awk, the parameters after two blanks are local variables. \047 is the single quote.
#
# A "list" is a string of arguments, such as `--password abc 10.0.0.1`. The main function is redact_list, at the end.
# It hides every word that is not known to be harmless, and shares these globals with its helpers:
#   list_option    the option that is waiting for its value, or empty. It is "-?" after a hidden word that may have
#                  been an option. "-?" counts as an unknown option, so its value is hidden, too.
#   list_password  the value of --password
#   removed_words  all other hidden words, separated by blanks

# Whether a word is an option that is not known to be harmless.
function is_unknown_option(word) { return word ~ /^-/ && !is_shown_option(word) }

function is_password_option(word) { return word ~ /^--?password$/ }

# Returns the NAME of `NAME=VALUE`, or the whole word if it has no `=`.
function before_equals(word) {
  sub(/=.*/, "", word)
  return word
}

# Whether a variable holds a list. `is_passed`: the systemd unit uses it as in `weave launch $NAME`.
# If its name suggests a secret, its value must also begin like an option.
function is_list(name, value, is_passed) {
  if (name == "PEERS") return 1
  return is_passed && (!names_secret(tolower(name)) || value ~ /^-/)
}

# Whether the name of a variable or option may be shown. Any other may be a piece of a secret, such as a line of
# base64 that ends in `=`.
function is_common_name(name) { return has_common_words(tolower(name)) || is_shown_variable(toupper(name)) }

# Returns the first variable of weave that a text means to set, or nothing, and sets `after_name` to the rest of the
# text. `sign` matches what follows such a name, and `own` lists further variables, each after a blank.
function named_setting(text, sign, own,  word, name, before) {
  while (match(text, /[A-Za-z_][A-Za-z0-9_]*/)) {
    word = substr(text, RSTART, RLENGTH)
    before = substr(text, 1, RSTART - 1)
    after_name = text = substr(text, RSTART + RLENGTH)
    name = toupper(word)
    if (before ~ /[-$\/.{]$/ || text !~ sign) continue
    if (index(own " ", " " word " ")) return word
    # Names are case-sensitive, so `weave_password` sets nothing.
    if ((word == name || name ~ /^WEAVE_/) && name != "WEAVE" && is_read_by_weave(name) && is_common_name(name)) return name
  }
  return ""
}

# Returns a stable pseudonym for a name, from a salted checksum.
function name_alias(name,  at, sum, printable, salted, code) {
  # awk has no ord(), so a character's code is its position in this string of all printable ones.
  for (at = 32; at < 127; at++) printable = printable sprintf("%c", at)
  salted = salt name salt
  for (at = 1; at <= length(salted); at++) {
    code = index(printable, substr(salted, at, 1))
    # The numbers only mix the sum, and keep it within eight digits.
    sum = (sum * (sum % 251 + 131) + code) % 99999989
  }
  return sprintf("HIDDEN_NAME_%d", sum)
}

# Returns the name of an option, or a placeholder if it may not be shown.
function shown_option(name) {
  if (!is_unknown_option(name) || takes_value(name) || is_common_name(name)) return name
  return "--(removed)"
}

# Whether a value has the form that the harmless option or variable `name` takes: a pattern, a number, or plain text.
function is_safe_value(name, value) {
  name = tolower(name)
  if (takes_pattern(name)) return value !~ /[@\047\n]/
  return takes_number(name) ? is_numeric(value) : is_plain(value)
}

# Whether the value of a variable may be shown. `is_passed`: the unit uses it as the value of a harmless option.
function is_safe_variable(name, value, is_passed) {
  if (is_shown_variable(name)) return is_safe_value(name, value)
  # The option's name is not known here. Without a name, the value must be plain text.
  return is_passed && is_safe_value("", value)
}

# Adds a word to `removed_words`, and returns its placeholder.
function remove(word) {
  removed_words = removed_words " " word
  return "(removed)"
}

# Returns a list without quotes and backslashes. A quoted blank becomes \001, so that it splits no word.
function unquote_list(list,  at, ch, open_quote, plain) {
  for (at = 1; at <= length(list); at++) {
    ch = substr(list, at, 1)
    if (ch == "\\") continue
    if (open_quote == "" && (ch == "\"" || ch == "\047")) open_quote = ch
    else if (open_quote != "" && ch == open_quote) open_quote = ""
    else if (open_quote != "" && ch ~ /[ \t\n\r]/) plain = plain "\001"
    else plain = plain ch
  }
  gsub(/[ \t\n\r]+/, " ", plain)
  gsub(/["\047]/, "", plain)
  return plain
}

# Returns the value of an option if both are harmless, otherwise a placeholder.
function redact_value(option, value) {
  if (is_unknown_option(option) || !is_safe_value(option, value)) return remove(value)
  return value
}

# Returns what may be shown of a word that is neither an option nor its value. Only a peer is shown.
function redact_positional(word) {
  if (is_peer(word)) return word
  # The word may be a mistyped option, as in `password abc`, so hide what follows. `a=b` and `a@b` are complete.
  if (word !~ /[=@]./) list_option = "-?"
  # `$(removed)` still tells that the word is the output of a command.
  if (word ~ /[$][(]/) return "$" remove(word)
  return remove(word)
}

# Returns what may be shown of `--option=value`.
function redact_joined_option(option, value) {
  # This only records a hidden name in `removed_words`. Its placeholder comes from shown_option below.
  if (shown_option(option) != option) remove(option)
  if (is_password_option(option)) list_password = value
  if (value != "") value = is_password_option(option) ? "(removed)" : redact_value(option, value)
  return shown_option(option) "=" value
}

# Returns what may be shown of an option without `=`, and notes whether its value may follow.
function redact_lone_option(option) {
  if (takes_value(option) || is_unknown_option(option)) list_option = option
  if (shown_option(option) != option) return "--" remove(option)
  return option
}

# Returns what may be shown of one word of the list, and sets `list_option` for the next one.
# `previous` is the preceding word as it was written. The local `option` is the option that is waiting for a value.
function redact_list_word(word, previous,  option, name) {
  option = list_option
  list_option = ""
  if (is_password_option(option)) {
    list_password = word
    return "(removed)"
  }
  if (option != "") {
    # `--unknown 10.0.0.1`: the address is taken for a peer, and is shown.
    if (!takes_value(option) && is_address(word)) return word
    # `--port 6783`, `--unknown abc` or `--port -`: the word is the value of the option.
    if (word !~ /^-/ || (takes_value(option) && word !~ /^-./)) return redact_value(option, word)
    # `--unknown -x7Kq`: the word may be a secret that begins with a dash, or a further option. Hide it in both cases.
    if (is_unknown_option(option) && is_unknown_option(word)) {
      # If it is an option, its own value may come next.
      if (word !~ /=/) list_option = "-?"
      # Show it as a value, `(removed)`, where one is expected, and otherwise as an option, `--(removed)`.
      if (takes_value(previous)) return remove(word)
      return "--" remove(word)
    }
  }
  # The word is no option's value, so it is a positional argument, `--option=value` or `--option`.
  if (word !~ /^-/) return redact_positional(word)
  name = before_equals(word)
  if (name != word) return redact_joined_option(name, substr(word, length(name) + 2))
  return redact_lone_option(word)
}

# Returns arguments of `weave launch` with placeholders for all that is not known to be harmless.
# Prints `secret --password VALUE`, which the shell keeps on the host, and leaves `removed_words` for the caller.
# Drops a comment at the end, and sets `has_comment`.
# Example: `--password abc 10.0.0.1 # old` becomes `--password (removed) 10.0.0.1`.
function redact_list(list,  plain, words, count, at, word, out) {
  list_option = list_password = removed_words = has_comment = ""
  plain = unquote_list(list)
  count = split(plain, words, " ")
  for (at = 1; at <= count; at++) {
    # The value of an option may begin with `#`, and is then no comment.
    if (list_option == "" && words[at] ~ /^#/) has_comment = 1
    if (has_comment) {
      remove(words[at])
      continue
    }
    word = redact_list_word(words[at], words[at - 1])
    if (at > 1) out = out " "
    out = out word
  }
  # Put the quoted blanks back.
  gsub("\001", " ", out)
  gsub("\001", " ", list_password)
  if (list_password != "") print "secret --password " list_password
  return out
}
