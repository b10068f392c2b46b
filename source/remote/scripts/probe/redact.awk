# Part of probe.sh: functions that remove secrets from variables and from the arguments of `weave launch`.
# host/files/redaction.ts decides in the same way for a diff. Runs on mawk, gawk and busybox awk.
#
# Needs the variable `salt`, and the functions of AWK_PATTERNS, such as `is_peer` and `takes_value`. Each of them tests
# a text against one pattern of weave/harmless-patterns.ts; read-host.ts has the list.
# As usual in awk, the parameters after two blanks are local variables.

# Whether a word is an option that is not known to be harmless.
function is_unknown_option(word) { return word ~ /^-/ && !is_shown_option(word) }

# Whether a variable holds arguments of `weave launch`. `used`: the unit passes it as such.
function is_list(name, value, used) {
  return name == "PEERS" || (used && (!names_secret(tolower(name)) || value ~ /^-/))
}

# Whether the name of a variable or option may be shown. Any other may be a piece of a key.
function is_common_name(name) { return has_common_words(tolower(name)) || is_shown_variable(toupper(name)) }

# Returns a stable pseudonym for a name, from a salted checksum.
function name_alias(name,  at, sum, signs) {
  # awk has no ord(), so a character's code is its position in this string of all printable ones.
  for (at = 32; at < 127; at++) signs = signs sprintf("%c", at)
  name = salt name salt
  for (at = 1; at <= length(name); at++) sum = (sum * (sum % 251 + 131) + index(signs, substr(name, at, 1))) % 99999989
  return sprintf("HIDDEN_NAME_%d", sum)
}

# Returns the name of an option, or a placeholder if it may not be shown.
function shown_option(name) { return !is_unknown_option(name) || takes_value(name) || is_common_name(name) ? name : "--(removed)" }

# Whether a value has the form that its harmless setting takes.
function is_safe_value(name, value) {
  name = tolower(name)
  if (takes_pattern(name)) return value !~ /[@\047\n]/
  return takes_number(name) ? is_numeric(value) : is_plain(value)
}

# Whether the value of a variable may be shown. `used`: the unit passes it to a harmless option.
function is_safe_variable(name, value, used) { return is_shown_variable(name) ? is_safe_value(name, value) : used && is_safe_value("", value) }

# Adds a word to `unlisted`, and returns its placeholder.
function remove(word) { unlisted = unlisted " " word; return "(removed)" }

# Returns arguments of `weave launch` with placeholders for all that is not known to be harmless.
# Prints `secret --password VALUE`, and leaves the other removed words in `unlisted`.
# Drops all after a `#`, and sets `has_comment`.
# Example: `--password abc 10.0.0.1 # old` becomes `--password (removed) 10.0.0.1`.
function redact_list(list,  at, ch, quoted, plain, n, i, word, one, name, option, out, password) {
  unlisted = has_comment = ""
  # Drop quotes and backslashes. A quoted blank becomes \001 meanwhile, so that it splits no word.
  for (at = 1; at <= length(list); at++) {
    ch = substr(list, at, 1)
    if (ch == "\\") continue
    if (quoted == "" && (ch == "\"" || ch == "\047")) quoted = ch
    else if (quoted != "" && ch == quoted) quoted = ""
    else plain = plain (quoted != "" && ch ~ /[ \t\n\r]/ ? "\001" : ch)
  }
  gsub(/[ \t\n\r]+/, " ", plain); gsub(/["\047]/, "", plain)
  n = split(plain, word, " ")
  # `option` is the option before, if this word may be its value. "-?" stands for a removed word that may have been
  # an option.
  for (i = 1; i <= n; i++) {
    # `one` is the current word, which a branch may replace by a placeholder. `name` is its part before any `=`.
    one = name = word[i]; sub(/=.*/, "", name)
    # The value of --password.
    if (option ~ /^--?password$/) { password = one; one = "(removed)"; option = "" }
    # An address after an unknown option is a peer.
    else if (option != "" && !takes_value(option) && is_address(one)) option = ""
    # The value of another option.
    else if (option != "" && (takes_value(option) && one !~ /^-./ || one !~ /^-/)) {
      if (is_unknown_option(option) || !is_safe_value(option, one)) one = remove(one)
      option = ""
    # An unknown option after another one may really be a secret value, so it is removed.
    } else if (option != "" && is_unknown_option(option) && is_unknown_option(one)) { option = one ~ /=/ ? "" : "-?"; one = (takes_value(word[i - 1]) ? "" : "--") remove(one) }
    # A comment, up to the end.
    else if (one ~ /^#/) { while (i <= n) remove(word[i++]); has_comment = 1; break }
    # A word that is no option is shown only if it looks like a peer.
    else if (one !~ /^-/) {
      if (!is_peer(one)) { option = one ~ /[=@]./ ? "" : "-?"; one = one ~ /[$][(]/ ? "$" remove(one) : remove(one) }
    } else if (name != one) {
      # `--option=value`.
      one = substr(one, length(name) + 2); option = ""
      if (shown_option(name) != name) remove(name)
      if (name ~ /^--?password$/) { password = one; if (one != "") one = "(removed)" }
      else if (one != "" && (is_unknown_option(name) || !is_safe_value(name, one))) one = remove(one)
      one = shown_option(name) "=" one
    } else {
      # An option on its own, whose value may follow.
      option = takes_value(one) || is_unknown_option(one) ? one : ""
      if (shown_option(one) != one) one = "--" remove(one)
    }
    out = out (i > 1 ? " " : "") one
  }
  gsub("\001", " ", out); gsub("\001", " ", password)
  if (password != "") print "secret --password " password
  return out
}
