# Part of unit.awk: removes possible secrets from a command line, and notes whether the line runs weave.
#
# Example: `/usr/bin/weave launch --password abc $PEERS` becomes `/usr/bin/weave launch --password (removed) $PEERS`.
#
# Start reading at the end. redact_commands handles a line, and calls redact_command_word for each word. That calls
# redact_launch_argument for the words after `weave launch`. They share the state within one command line:
#   expects_program  whether the next word stands where the name of a program does
#   verb             the subcommand of weave that is being read, such as "launch"; "comment" after a `#`; or empty
#   open_option      the option whose value the next word may be, such as "--port"; or empty
#   in_shell         whether a shell runs the line
# They leave these results for unit.awk:
#   controls_weave   whether the line runs weave, or a command such as `docker stop`
#   launches_weave   whether any line so far runs `weave launch`
#   peers, programs  the peers on the launch line, and the other programs that the lines run
#
# Functions that are not defined here come with unit-words.awk, unit-values.awk and redact.awk.
# Parameters after two blanks are local variables. \047 is the single quote.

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
  # Within a word, systemd expands only `${NAME}`.
  if (name != word) return option_name(name) "=" option_value(name, substr(word, length(name) + 2), !in_shell && word !~ /[$][{]/)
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
  in_shell = syntax == "sh"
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
