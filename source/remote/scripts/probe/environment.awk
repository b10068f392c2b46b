# Part of probe.sh: parses an environment file like systemd (src/basic/env-file.c), and removes everything that may be
# secret:
# - the text of comments and of lines that can't be parsed,
# - the names of variables, except common ones and those that weave's commands use,
# - the values of variables, except plain values of weave's own variables and of harmless options,
# - in PEERS and other lists of weave's arguments: all but peers and harmless options.
#
# Example: the lines `# old key` and `WEAVE_PASSWORD=abc` are shown as `#` and `WEAVE_PASSWORD=(removed)`.
# Start reading at END, at the bottom. It feeds each character to one of the `read_` functions, by the parser's state.
#
# Needs:  redact.awk, and three lists of variable names, which unit.awk has found in the systemd unit:
#           used    the variables that `weave launch` or `weave expose` uses
#           values  the variables that hold the value of a harmless option
#           lists   the variables that hold arguments of weave
# Input:  the file.
# Output: `peers LIST`
#         `flaw KIND LINE NAME` where systemd may not read what the author meant. KIND is byte-order-mark,
#         continued-comment, trailing-comment (the value is shown without it), not-utf-8 (without NAME) or skipped.
#         `secret NAME VALUE` for each removed value, as systemd passes it on. The shell replaces it by a digest.
#         `= environment LINE` for each line of the remaining text.

# Parameters after two blanks are local variables. \047 is the single quote, and \140 the backtick.
# The globals about the current assignment:
#   key, first_row  its name, and the line on which it begins
#   raw, value      its value as written, and as systemd passes it on
#   quoted_length   the length of `value` up to its last quoted or escaped character
#   is_commented    whether the value ends in ` # ...`; `meant` is the value without that
#   key_flaw        `KIND LINE` of a flaw by which systemd may overlook the assignment, or empty
# Those about the file:
#   shown              its redacted text so far
#   flaw_of[NAME]      the `key_flaw` of each variable
#   comment_row[NAME]  the line of its assignment if that has a trailing comment, or 0
#   secret[NAME]       what was removed from its value; names[1..count] has the order
#   taken[NAME]        its value, as systemd passes it on
#   kind_of_row[LINE]  comment, assignment (its first line) or value (its further lines); empty if systemd skips it
# The parser's `state` is one of:
#   prekey, key            before and in the name
#   prevalue, value        before and in an unquoted part of the value
#   single, double         inside quotes
#   escape, double-escape  after a backslash, outside and inside double quotes
#   comment                in a comment line

# Whether a list of words, each after a blank, has this one.
function contains(all, name) { return index(all " ", " " name " ") }

function is_newline(ch) { return ch == "\n" || ch == "\r" }
function is_blank(ch) { return ch == " " || ch == "\t" }
function is_unquoted() { return state == "prevalue" || state == "value" }

function trim_end(string) {
  sub(/[ \t]+$/, "", string)
  return string
}

# Whether a text is valid UTF-8: without its valid characters of two, three and four bytes, it must be ASCII.
function is_utf8(bytes) {
  gsub("[\302-\337][\200-\277]|(\340[\240-\277]|[\341-\354\356\357][\200-\277]|\355[\200-\237])[\200-\277]|(\360[\220-\277]|[\361-\363][\200-\277]|\364[\200-\217])[\200-\277][\200-\277]", "", bytes)
  return bytes !~ "[\200-\377]"
}

# Notes the flaws of the current assignment, and what was removed from it. The last assignment to a name wins.
function note_assignment(name, removed) {
  flaw_of[name] = key_flaw
  comment_row[name] = is_commented ? first_row : 0
  gsub(/\n/, "\\n", removed)
  if (!(name in secret)) names[++count] = name
  secret[name] = removed
}

# Notes the lines of the current assignment if systemd takes it, and it means no other variable than its own.
function note_rows(  at_row) {
  if (key !~ /^[A-Za-z_][A-Za-z0-9_]*$/ || key == "Environment") return
  if (key != toupper(key) && toupper(key) ~ /^WEAVE_/ && !contains(used, toupper(key))) return
  taken[key] = value
  kind_of_row[first_row] = "assignment"
  for (at_row = first_row + 1; at_row <= last_row; at_row++) kind_of_row[at_row] = "value"
}

# Prints the flaw of a line that names a variable of weave, unless systemd passes that on as the line says.
function judge_row(at_row,  text, name) {
  text = rows[at_row]
  if (kind_of_row[at_row] == "comment") return
  if (kind_of_row[at_row] == "") name = named_setting(text, "^[\"\047]?([ \t]*[+?]?[=:]|[ \t]+[^ \t\r])", used)
  else {
    # Within a value, a setting was swallowed. Quotes, comments and options such as `-e` have theirs on purpose.
    if (kind_of_row[at_row] == "assignment") sub(/^[^=]*=/, "", text)
    text = " " text
    gsub(/"[^"]*"|\047[^\047]*\047|[ \t]#.*|[ \t"\047]-[-a-z]+[ \t=]+[^ \t]+/, " ", text)
    name = named_setting(text, "^=", used)
  }
  if (name == "") return
  text = trim_end(after_name)
  # `export A B` sets nothing, and a second line with the same value loses nothing.
  if (name in taken) {
    if (!sub(/^[^=:]*[=:][ \t]*/, "", text)) return
    gsub(/^["\047]|["\047]?\r?$/, "", text)
    if (text == taken[name]) return
  }
  print "flaw skipped " at_row " " name
}

# Ends the current assignment, and adds what may be shown of it to `shown`.
function end_assignment(  name, shown_value, removed) {
  key = trim_end(key)
  # Blanks at the end count only if they are quoted or escaped.
  value = substr(value, 1, quoted_length) trim_end(substr(value, quoted_length + 1))
  if (!is_utf8(key "=" value)) print "flaw not-utf-8 " first_row

  note_rows()

  # Replace a name that may itself be a secret.
  name = toupper(key)
  if (!is_common_name(key) && (name ~ /[ \t]/ || !contains(used, name))) name = key = name_alias(key)
  if (!is_commented) meant = value
  meant = trim_end(meant)

  if (is_list(name, meant, contains(lists, name))) {
    # redact_list also sets `removed_words` and `has_comment`.
    peers[name] = redact_list(meant)
    shown_value = "\"" peers[name] "\""
    removed = removed_words
    if (has_comment) is_commented = 1
  } else if (value == "" || is_safe_variable(name, meant, contains(values, name))) {
    shown_value = meant
    if (meant !~ /^[A-Za-z0-9_.,:\/-]*$/) shown_value = "\047" meant "\047"
  } else {
    shown_value = "(removed)"
    removed = value
  }

  if (name ~ /^[A-Z_][A-Z0-9_]*$/) note_assignment(name, removed)
  shown = shown key "=" shown_value "\n"
  key = value = raw = is_commented = ""
  state = "prekey"
}

function read_before_key(ch) {
  if (ch == "#" || ch == ";") {
    shown = shown ch
    kind_of_row[row] = "comment"
    state = "comment"
  } else if (is_newline(ch)) {
    shown = shown ch
  } else if (!is_blank(ch)) {
    key = ch
    first_row = row
    key_flaw = line_flaw
    state = "key"
  }
}

function read_key(ch) {
  if (is_newline(ch)) {
    shown = shown "(unparsable line)\n"
    key = ""
    state = "prekey"
  } else if (ch == "=") {
    raw = value = ""
    quoted_length = 0
    state = "prevalue"
  } else key = key ch
}

function read_comment(ch) {
  if (!is_newline(ch)) return
  shown = shown ch
  state = "prekey"
}

function read_value(ch) {
  # To systemd, a `#` here is part of the value, although the author meant a comment.
  if (ch == "#" && !is_commented && raw ~ /[ \t]$/ && is_unquoted()) {
    is_commented = 1
    meant = value
  }
  raw = raw ch
  if (state == "prevalue") {
    if (ch == "\047") state = "single"
    else if (ch == "\"") state = "double"
    else if (ch == "\\") state = "escape"
    else if (!is_blank(ch)) {
      value = value ch
      state = "value"
    }
  } else if (state == "value") {
    if (ch == "\\") state = "escape"
    else value = value ch
  } else if (state == "escape") {
    if (!is_newline(ch)) value = value ch
    quoted_length = length(value)
    state = "value"
  } else if (state == "single") {
    if (ch == "\047") state = "prevalue"
    else value = value ch
  } else if (state == "double") {
    if (ch == "\"") state = "prevalue"
    else if (ch == "\\") state = "double-escape"
    else value = value ch
  } else if (state == "double-escape") {
    # The backslash is dropped only before a double quote, backslash, dollar sign, backtick or newline.
    if (ch ~ /["\\$\140]/) value = value ch
    else if (ch != "\n") value = value "\\" ch
    state = "double"
  }
  if (state == "single" || state == "double") quoted_length = length(value)
}

# Sets `row` to the current line's number, and `line_flaw` to a flaw by which systemd may overlook this line.
# After a comment that ends in a backslash, systemd may take the next line for part of the comment.
function track_line(ch) {
  if (ch == "\n" && is_comment_escape) line_flaw = "continued-comment " row
  else if (is_newline(ch)) line_flaw = ""
  is_comment_escape = state == "comment" && ch == "\\" && !is_comment_escape
  last_row = row
  if (ch == "\n") row++
}

# Collect the whole file: a value may span lines.
{ text = text $0 "\n"; rows[NR] = $0 }

# Run systemd's state machine, a character at a time.
END {
  if (substr(text, 1, 3) == "\357\273\277") {
    text = substr(text, 4)
    line_flaw = "byte-order-mark 1"
  }
  row = 1
  state = "prekey"
  size = length(text)
  for (at = 1; at <= size; at++) {
    ch = substr(text, at, 1)
    track_line(ch)
    if (state == "prekey") read_before_key(ch)
    else if (state == "key") read_key(ch)
    else if (state == "comment") read_comment(ch)
    else if (is_newline(ch) && is_unquoted()) end_assignment()
    else read_value(ch)
  }

  # The file may end in the middle of an assignment.
  if (state == "key") shown = shown "(unparsable line)\n"
  else if (state != "prekey" && state != "comment") end_assignment()

  # Print the results.
  for (variable in peers) print "peers " peers[variable]
  for (variable in flaw_of) if (flaw_of[variable] != "") print "flaw " flaw_of[variable] " " variable
  for (variable in comment_row) if (comment_row[variable]) print "flaw trailing-comment " comment_row[variable] " " variable
  for (i = 1; i <= NR; i++) judge_row(i)
  for (i = 1; i <= count; i++) if (secret[names[i]] != "") print "secret " names[i] " " secret[names[i]]
  sub(/\n+$/, "", shown)
  n = split(shown, line, "\n")
  # An empty file still gets one line.
  for (i = 1; i <= (n ? n : 1); i++) print "= environment " line[i]
}
