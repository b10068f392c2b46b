# Part of images.sh: follows the commands with which a unit starts, also into the scripts that they run, and finds those
# that need a registry or another server. Of their text it prints only fixed words and the settings of weave's images.
#
# Needs:  the variables `root`, a prefix for paths, and `images`, Docker's list of `NAME ID` in one line.
# Input:  the unit and its drop-ins, each after a line `=> PATH`. What follows `=! PATH` is skipped.
# Output: fetch LINE PATH COMMAND  such as `fetch 7 /etc/systemd/system/weave.service docker pull`
#         maybe LINE PATH COMMAND  the same, if the command may not run, or its failure may not end the start
#         set NAME=VALUE           DOCKERHUB_USER or WEAVE_VERSION, as a command or a script gives it to the launch.
#                                  The value is `?` if it is computed.
#         requires UNIT            a service without which the unit doesn't start
#         remains                  the unit stays active after its commands, so that they run once for each boot
#
# Parameters after two blanks are local variables. \047 is the single quote, and \140 the backtick.

BEGIN { HARMLESS = 0; SUSPECT = 1; FATAL = 2 }

# Whether one of the words is an image that Docker has.
function names_present_image(words, n,  at, name) {
  for (at = 1; at <= n; at++) {
    name = words[at]
    sub(/^docker[.]io\/(library\/)?/, "", name)
    if (index(images, " " name " ") || index(images, " " name ":latest ")) return 1
  }
  return 0
}

function overwrites_weave(text) { return text ~ /( -[a-zA-Z]*[oO] ?| --output[^ ]*[ =]|> ?)[^ ]*\/weave / }

# Returns the name of a command that needs another machine, or nothing. `text` begins and ends with a blank.
function fetch_name(text, words, n,  docker) {
  docker = "[ /${](docker|DOCKER[}]?)( -[^ ]+( [^ ]*[:/][^ ]*)?)* "
  if (tolower(text) ~ /weave[^ \/]* setup /) return "weave setup"
  if (text ~ docker "(image )?pull " || text ~ /[ \/]docker[ -]compose .*pull /) return "docker pull"
  if (text ~ docker "login ") return "docker login"
  if (text ~ docker "(container )?(run|create) ") {
    if (text ~ / --pull[= ]always /) return "docker run --pull always"
    return text ~ / --pull[= ]never / || names_present_image(words, n) ? "" : "docker run"
  }
  if (match(text, /[ \/](git (clone|fetch|pull)|(apt|apt-get|dnf|yum) (-[^ ]+ )*(install|update)|aws s3|gsutil|scp) /)) {
    split(substr(text, RSTART + 1), words, " ")
    return words[1]
  }
  # Units often wait for weave's own API.
  if (text ~ /[ \/](127[.][0-9.]+|localhost|\[::1\])[:\/ ]| --unix-socket|WEAVE_HTTP_ADDR/ && !overwrites_weave(text)) return ""
  return match(text, /[ \/](curl|wget) /) ? substr(text, RSTART + 1, 4) : ""
}

# Notes the image settings among the words. They reach a later launch only if they are exported.
function note_settings(words, n, is_exported,  at, name) {
  for (at = 1; at <= n; at++) {
    if (!match(words[at], /^(DOCKERHUB_USER|WEAVE_VERSION)(=|$)/)) continue
    name = words[at]
    if (sub(/=.*/, "", name)) assigned[name] = substr(words[at], length(name) + 2)
    if (is_exported) exported[name] = 1
  }
}

function print_settings(  name) {
  for (name in assigned)
    if (name in exported) print "set " name "=" (assigned[name] ~ /^[A-Za-z0-9][A-Za-z0-9._:\/-]*$/ ? assigned[name] : "?")
}

# Follows one command. `weight` is HARMLESS, SUSPECT or FATAL: what its failure means for the start.
function follow_command(text, place, weight, depth,  words, n, at, name) {
  n = split(text, words, " ")
  for (at = 1; words[at] ~ /^(exec|if|then|else|do|while|until|!|[{]|-.*|[0-9]+[sm]?|[A-Za-z_0-9]+=.*|(.*\/)?(env|sudo|timeout|(ba|da|a)?sh))$/;) at++
  if (words[at] ~ /^(.*\/)?(echo|printf|logger|which|type|hash|test|\[)$/ || text ~ /command -v /) return
  if (text ~ /^ *set -[a-z]*a|allexport/) exports_all = 1
  text = " " text " "
  if (tolower(text) ~ /weave[^ \/]*[}]? launch /) {
    note_settings(words, n, 1)
    print_settings()
    return
  }
  if (at > n || words[at] == "export") note_settings(words, n, exports_all || words[at] == "export")
  if (words[at] ~ /^([.]|source)$/) return follow_script(words[at + 1], weight, depth, 1)
  # A site's script that is found by PATH is most likely here.
  if (words[at] ~ /weave|[.]sh$/ && words[at] !~ /\//) words[at] = "/usr/local/bin/" words[at]
  if (words[at] ~ /^\// && words[at] !~ /\/(docker|weave)$/) {
    note_settings(words, at - 1, 1)
    follow_script(words[at], weight, depth, 0)
  }
  name = fetch_name(text, words, n)
  # A download that may fail still overwrites its file, perhaps with nothing.
  if (name ~ /curl|wget/ && overwrites_weave(text)) weight = FATAL
  if (name != "" && weight != HARMLESS) print (weight == FATAL ? "fetch" : "maybe"), place, name
}

# Returns a line without its comment and quotes, and with single blanks.
function plain_line(text) {
  sub(/(^|[ \t])#.*/, "", text)
  gsub(/["\047]/, "", text)
  gsub(/[ \t]+/, " ", text)
  return text
}

function lesser(a, b) { return a < b ? a : b }

function sets_errexit(text) { return text ~ /(^#!.*|(^|[ ;\/])(set|[a-z]*sh)) (-[a-z]+ )*(-[a-z]*e|-o errexit)/ }

# `passes_on`: a failure of the line's last command is one of its script, as under `set -e`.
function follow_line(text, place, weight, depth, passes_on,  commands, n, at, list) {
  list = text
  if (sub(/[|][|] ?exit( [1-9$][^ ;]*)? ?$/, "", list)) passes_on = 1
  if (!sets_errexit(list) && list ~ /;/ || list ~ /[|]|(^|[ ;])(if|elif|while|until|!) /) passes_on = 0
  if (!passes_on) weight = lesser(weight, SUSPECT)
  if (text ~ /[|][|] ?(true|:|\/bin\/true|echo [^;]*) ?$/) weight = HARMLESS
  # In `$(dirname $0)/lib.sh`, the slash continues a word, and begins no command.
  gsub(/[)]\//, ")$/", text)
  n = split(text, commands, /[;&|()\140]/)
  for (at = 1; at <= n; at++) follow_command(commands[at], place, weight, depth)
}

# Follows a shell script, unless it is weave's own. One that `is_sourced` needs no `#!`.
function follow_script(path, weight, depth, is_sourced,  lines, n, at, text, first, errexit, nesting, words) {
  if (path !~ /^\/[A-Za-z0-9_.\/@+-]+$/ || path ~ /^\/(dev|proc)\// || depth > 3 || ++scripts > 200) return
  if (index(path, root) != 1) path = root path
  # mawk exits if it reads a folder, and any awk waits for a pipe.
  if (system("test -f \047" path "\047") != 0) return
  while (n < 2000 && (getline text < path) > 0) {
    lines[++n] = text
    if (text ~ /^SCRIPT_VERSION=/ || n == 1 && !is_sourced && text !~ /^#!.*sh/) {
      n = 0
      break
    }
  }
  close(path)
  errexit = sets_errexit(lines[1])
  while (n > 0 && plain_line(lines[n]) ~ /^ ?$/) n--
  for (at = 1; at <= n; at++) {
    first = at
    for (text = lines[at]; at < n && sub(/\\$/, " ", text);) text = text lines[++at]
    text = plain_line(text)
    if (text ~ /^ ?set /) errexit = sets_errexit(text) || errexit && text !~ / [+][a-z]*e/
    # What stands in a branch, a loop or a function may never run. `set -e` ignores a failure before `&&`.
    follow_line(text, first " " path, nesting > 0 ? lesser(weight, SUSPECT) : weight, depth + 1, at == n || errexit && text !~ /&&/)
    words = " " text " "
    nesting += gsub(/[ ;](if|case|for|while|until|[{]) /, " ", words) - gsub(/[ ;](fi|esac|done|[}])[ ;]/, " ", words)
  }
}

/^=[>!] \// {
  source = substr($0, 4)
  in_script = /^=!/
  row = 0
  line = ""
  next
}

# Collect the commands. An empty value resets the earlier ones of its key.
{
  row++
  sub(/\r$/, "")
  if (in_script || /^[ \t]*[#;]/) next
  if (line == "") first_row = row
  line = line $0
  if (sub(/\\$/, " ", line)) next
  key = value = line
  line = ""
  gsub(/^[ \t]+|[ \t]*=.*/, "", key)
  sub(/^[^=]*=[ \t]*/, "", value)
  if (key ~ /^(Requires|BindsTo)$/) required = required " " value
  if (key == "RemainAfterExit") remains = tolower(value) ~ /^(yes|true|on|1)/
  if (key !~ /^Exec(Condition|Start|StartPre|StartPost)$/) next
  if (value == "") for (at = 1; at <= count; at++) if (keys[at] == key) values[at] = ""
  keys[++count] = key
  values[count] = value
  places[count] = first_row " " source
}

END {
  images = " " images " "
  gsub(/ docker[.]io\//, " ", images)
  if (remains) print "remains"
  for (at = 1; at <= count; at++) {
    value = values[at]
    sub(/^[-@:+!]+/, "", value)
    follow_line(plain_line(value), places[at], values[at] ~ /^[@:+!]*-/ ? HARMLESS : FATAL, 0, 1)
    # Each command is a process of its own.
    split("", assigned)
    split("", exported)
    exports_all = 0
  }
  count = split(required, units, " ")
  for (at = 1; at <= count; at++)
    if (units[at] ~ /^[A-Za-z0-9][A-Za-z0-9_.@-]*[.]service$/ && units[at] !~ /^(snap[.])?(docker|containerd)([.]dockerd)?[.]service$/)
      print "requires " units[at]
}
