# Part of probe.sh: parses an environment file like systemd (src/basic/env-file.c), and removes everything that may be
# secret:
# - the text of comments and of lines that can't be parsed,
# - the names of variables, except common ones and those in `used`,
# - their values, except the plain ones of weave's own variables and of those in `values`,
# - in PEERS and the variables in `lists`: all but peers and harmless options.
#
# Needs:  redact.awk, and the variables `used`, `values` and `lists`, which unit.awk has found.
# Input:  the file.
# Output: `peers LIST`
#         `flaw KIND LINE NAME` for each `FileFlaw`. A comment after a value is one; the value is shown without it.
#         `secret NAME VALUE` for each removed value, as systemd passes it on. The shell replaces it by a digest.
#         `= environment LINE` for each line of the remaining text.

# Globals (parameters after two blanks are local variables):
#   shown          the redacted text of the file so far
#   row, began     the current line number, and that at which the current assignment began
#   commented      whether the current value is followed by ` # ...`
#   hidden         `KIND LINE` of a flaw by which systemd may overlook the current assignment, or empty
#   lost[NAME]     that flaw for each variable
#   remarks[NAME]  the line of its assignment if that has a trailing comment, or 0
#   secret[NAME]   what was removed from its value; names[1..count] has the order

# Whether a list of words, each after a blank, has this one.
function contains(all, name) { return index(all " ", " " name " ") }

# Ends the assignment of `key`: adds what may be shown of it to `shown`, and notes its secret and its flaws.
# `raw` is the value as written, `value` is what systemd passes on, and `meant` is that without a trailing comment.
function end_assignment(  name, bytes, removed, sign) {
  sub(/[ \t]+$/, "", key)
  # Blanks at the end count only if they are quoted or escaped, as the first `kept` characters may be.
  bytes = substr(value, kept + 1); sub(/[ \t]+$/, "", bytes); value = substr(value, 1, kept) bytes
  # Check the encoding: take out all valid multi-byte UTF-8 characters. Any byte above 127 that is left is invalid.
  bytes = key "=" value
  gsub("[\302-\337][\200-\277]|(\340[\240-\277]|[\341-\354\356\357][\200-\277]|\355[\200-\237])[\200-\277]|(\360[\220-\277]|[\361-\363][\200-\277]|\364[\200-\217])[\200-\277][\200-\277]", "", bytes)
  if (bytes ~ "[\200-\377]") print "flaw not-utf-8 " began

  # Replace a name that may itself be a secret.
  name = toupper(key)
  if (!is_common_name(key) && (name ~ /[ \t]/ || !contains(used, name))) name = key = name_alias(key)
  if (!commented) meant = value
  sub(/[ \t]+$/, "", meant)

  # Decide what to show: a list without its secrets, a harmless value, or a placeholder. `sign` is the quote around it.
  # redact_list sets `unlisted` to the words that it has removed, and `has_comment`.
  if (is_list(name, meant, contains(lists, name))) { sign = "\""; raw = peers[name] = redact_list(meant); removed = unlisted; commented = commented || has_comment }
  else if (value == "" || is_safe_variable(name, meant, contains(values, name))) { raw = meant; sign = raw ~ /^[A-Za-z0-9_.,:\/-]*$/ ? "" : "\047" }
  else { raw = "(removed)"; removed = value }

  # Note the flaws and the secret by name, so that the last assignment wins.
  if (name ~ /^[A-Z_][A-Z0-9_]*$/) {
    lost[name] = hidden; remarks[name] = commented ? began : 0
    gsub(/\n/, "\\n", removed)
    if (!(name in secret)) names[++count] = name
    secret[name] = removed
  }
  shown = shown key "=" sign raw sign "\n"
  key = value = raw = commented = ""
}

# Collect the whole file: a value may span lines.
{ text = text $0 "\n" }

# systemd's state machine, a character at a time. `hides` is a flaw by which systemd may overlook the next assignment.
# The states:
#   prekey, key          before and in the name
#   prevalue, value      before and in an unquoted part of the value
#   single, double       inside quotes (\047 is the single quote)
#   escape, doublescape  after a backslash, outside and inside double quotes
#   comment              in a comment line
END {
  if (substr(text, 1, 3) == "\357\273\277") { text = substr(text, 4); hides = "byte-order-mark 1" }
  row = 1; state = "prekey"; size = length(text)
  for (p = 1; p <= size; p++) {
    c = substr(text, p, 1); newline = (c == "\n" || c == "\r"); blank = (newline || c == " " || c == "\t")
    # After a comment that ends in a backslash, systemd may take the next line for part of the comment.
    if (newline) hides = escaped && c == "\n" ? "continued-comment " row : ""
    escaped = state == "comment" && c == "\\" && !escaped
    if (c == "\n") row++
    if (state == "prekey") {
      if (c == "#" || c == ";") { shown = shown c; state = "comment" }
      else if (newline) shown = shown c
      else if (!blank) { key = c; began = row; hidden = hides; state = "key" }
    } else if (state == "key") {
      if (newline) { shown = shown "(unparsable line)\n"; key = ""; state = "prekey" }
      else if (c == "=") { raw = value = ""; kept = 0; state = "prevalue" }
      else key = key c
    } else if (state == "comment") {
      if (newline) { shown = shown c; state = "prekey" }
    } else if (newline && (state == "prevalue" || state == "value")) { end_assignment(); state = "prekey" }
    else {
      # Inside a value. To systemd, a `#` here is part of the value, although the author meant a comment.
      if (c == "#" && !commented && raw ~ /[ \t]$/ && (state == "prevalue" || state == "value")) { commented = 1; meant = value }
      raw = raw c
      if (state == "prevalue") {
        if (c == "\047") state = "single"; else if (c == "\"") state = "double"
        else if (c == "\\") state = "escape"; else if (!blank) { value = value c; state = "value" }
      } else if (state == "value") { if (c == "\\") state = "escape"; else value = value c }
      else if (state == "escape") { if (!newline) value = value c; state = "value"; kept = length(value) }
      else if (state == "single") { if (c == "\047") state = "prevalue"; else value = value c }
      else if (state == "double") {
        if (c == "\"") state = "prevalue"; else if (c == "\\") state = "doublescape"; else value = value c
      } else if (state == "doublescape") {
        # The backslash is dropped only before a double quote, backslash, dollar sign, backtick or newline.
        if (c != "\n") value = value (c ~ /["\\$\140]/ ? "" : "\\") c
        state = "double"
      }
      if (state == "single" || state == "double") kept = length(value)
    }
  }

  # The file may end in the middle of an assignment.
  if (state == "key") shown = shown "(unparsable line)\n"
  else if (state != "prekey" && state != "comment") end_assignment()

  # Print the results.
  for (variable in peers) print "peers " peers[variable]
  for (variable in lost) if (lost[variable] != "") print "flaw " lost[variable] " " variable
  for (variable in remarks) if (remarks[variable]) print "flaw trailing-comment " remarks[variable] " " variable
  for (i = 1; i <= count; i++) if (secret[names[i]] != "") print "secret " names[i] " " secret[names[i]]
  sub(/\n+$/, "", shown)
  n = split(shown, line, "\n")
  for (i = 1; i <= (n ? n : 1); i++) print "= environment " line[i]
}
