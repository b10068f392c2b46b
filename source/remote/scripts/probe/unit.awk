# Part of probe.sh: reports how a systemd unit starts weave, without revealing a secret. It keeps only the directives
# (`KEY=VALUE` lines) that matter for the start, and of these only the words that are known to be harmless.
# host/files/unit-directives.ts splits the lines in the same way.
#
# Example: `ExecStart=/usr/bin/weave launch --password abc $PEERS` is shown with `(removed)` in place of `abc`, and
# also yields `launches /usr/bin/weave`, `secret --password abc`, `name PEERS` and `list PEERS`.
#
# Needs:  the variable `host`, the short name of this host, and the functions that unit.sh puts before this file:
#           redact.awk         which words are harmless
#           unit-words.awk     splits a command line into words
#           unit-values.awk    redact_variables and redact_directive; fills `rest` and `kind_of`
#           unit-commands.awk  redact_commands; sets `controls_weave`, `launches_weave`, `peers` and `programs`
# Input:  the unit and its drop-ins, each after a line `=> PATH`, and the scripts that the unit runs, each after
#         `=! PATH`.
# Output: for the console:
#           = unit-source PATH            the file of the lines that follow
#           = unit-line NUMBER KEY=VALUE  a directive. A line of a script has the key `Script` if it controls weave, or
#                                         `ScriptSets` and no value if it only may set an argument of `weave launch`.
#           = unit-skipped NUMBER NAME PATH  a line that names a variable of weave, and that systemd doesn't take
#         For unit.sh, which runs this program:
#           launches SCRIPT    the weave script that the unit launches
#           program PATH       if it launches none: each other program that it runs
#           list NAME          a variable that holds arguments of weave
#           value NAME         a variable that holds the value of a harmless option
#           name NAME          each variable that `weave launch` or `weave expose` uses
#           peers WORDS        the peers on the launch line or in a variable
#           secret NAME VALUE  a removed value
#           rest TEXT          all that is not printed, for a digest

# The pattern rules collect the directives, and END redacts and prints them. For each directive 1..count, the arrays
# `keys`, `values`, `rows` and `sources` hold its key, value, line number and file.
# Parameters after two blanks are local variables.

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

# Only a directive for commands or variables can set a variable, and only in its section.
!in_script && section line !~ /^\[Service\](Exec[A-Za-z]+|(Unset)?Environment)[ \t]*=|^\[Unit\](Description|Documentation|Condition|Assert)/ {
  skipped = named_setting(line, "^[ \t]*=", "")
  if (skipped != "") print "= unit-skipped " first_row " " skipped " " source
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
    # A copy leaves a host its restart after a crash, so that is no difference of units, and has a finding of its own.
    else if (key !~ /^(Restart|RestartSec|StartLimitInterval|StartLimitBurst)$/) rest = rest " " section key "=" value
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
