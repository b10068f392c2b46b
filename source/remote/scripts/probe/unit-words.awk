# Part of unit.awk: splits a command line into words, as systemd or a shell would, and tells what kind a word is.
#
# Example: as a line of sh, `weave launch "a b" && echo $(date -u)` has these six words:
#   weave | launch | a b | ; | echo | $(date -u)
#
# Parameters after two blanks are local variables. \047 is the single quote, and \140 the backtick.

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
