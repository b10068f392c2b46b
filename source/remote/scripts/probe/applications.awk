# Part of applications.sh: prints units and containers, and works out which unit runs which container. Commands may hold
# secrets, so they don't leave the host.
#
# Variables: weave and router, the names of weave's unit and container.
# Input:     the sections `@ units` (from `systemctl show`), `@ commands` (`UNIT ARGUMENT...` for each running client
#            of Docker) and `@ containers` (in STATE_FORMAT).
# Output:    = related-unit NAME=VALUE;NAME=VALUE...
#            = container-state UNIT STATE...    UNIT is `-` if none is known, and begins with `~` if found by the image
#            = container-traits ID IMAGE POLICY INTERVAL[,START-PERIOD,START-INTERVAL] SERVICE-LABELS
#            ask-error UNIT                     for the first units that have failed

# A backup job may name the containers of a service, so the unit with the higher rank keeps them.
function claim(owners, key, unit) {
  if (key != "" && (!(key in owners) || rank[unit] > rank[owners[key]])) owners[key] = unit
}

function claim_project(path, unit) {
  claim(by_folder, path, unit)
  # Before 1.25, Compose labels a container only with the folder's last part.
  sub(/.*\//, "", path)
  claim(by_project, tolower(path), unit)
}

function resolve(path, base) {
  sub(/^\.(\/|$)/, "", path)
  sub(/\/$/, "", path)
  return path ~ /^\// ? path : base (path == "" ? "" : "/" path)
}

# systemd 219 shows these specifiers unexpanded.
function expand(text, unit,  prefix, instance) {
  prefix = unit
  sub(/\.[a-z]+$/, "", prefix)
  instance = prefix
  sub(/@.*/, "", prefix)
  sub(/^[^@]*@?/, "", instance)
  gsub(/%n/, unit, text)
  gsub(/%p/, prefix, text)
  gsub(/%i/, instance, text)
  return text
}

# Notes the containers that a command of a unit runs: by name, by the folder of a Compose project, or else by image.
function read_command(unit, text,  count, word, at, verb, is_named, path, here) {
  text = expand(text, unit)
  gsub(/["'\\]/, "", text)
  gsub(/;|&&|\|\|/, " ; ", text)
  gsub(/ --name=/, " --name ", text)
  gsub(/ (-f|--file)=/, " -f ", text)
  gsub(/ --project-directory=/, " --project-directory ", text)
  is_named = text ~ / --name /
  here = folder[unit]
  count = split(text, word)
  for (at = 1; at <= count; at++) {
    if (verb == "" && word[at - 1] == "cd") here = resolve(word[at], here)
    else if (word[at] ~ /(^|[\/=])docker-compose$/ || (verb == "docker" && word[at] == "compose")) { verb = "compose"; path = "" }
    else if (verb == "" && word[at] ~ /(^|[\/=])(docker(-current)?|weave)$/) verb = "docker"
    else if (word[at] == ";") verb = ""
    else if (verb == "docker" && word[at] ~ /^(run|create|start|restart|attach|wait|stop|exec|logs)$/) verb = word[at]
    else if (verb ~ /start|attach|wait|stop/) claim(by_name, word[at], unit)
    else if (verb ~ /run|create/) {
      if (word[at - 1] == "--name") claim(by_name, word[at], unit)
      else if (!is_named) claim_image(word[at], unit)
    } else if (verb == "compose") {
      if (word[at - 1] == "--project-directory") path = word[at]
      else if (word[at - 1] ~ /^(-f|--file)$/ && path == "") path = sub(/\/[^\/]*$/, "", word[at]) ? word[at] : "."
      else if (word[at] ~ /^(exec|run|pull|logs)$/) verb = "other"
      else if (word[at] ~ /^(up|start)$/) {
        verb = "up"
        claim_project(resolve(path, here), unit)
      }
    }
    if (verb ~ /^(run|start|up)$/) runs_containers[unit] = 1
  }
}

# An image that several units run tells nothing.
function claim_image(image, unit) {
  if (image in by_image && by_image[image] != unit) unit = "-"
  by_image[image] = unit
}

function end_unit(  at, is_job) {
  if (id != "" && id != weave) {
    folder[id] = working_directory
    is_job = properties ~ /;Type=oneshot/ && properties !~ /;RemainAfterExit=yes/
    rank[id] = is_job ? 0 : 1 + (properties ~ /;ActiveState=activ/)
    for (at = 1; at <= command_count; at++) read_command(id, command[at])
    if (has_failed && ++failures <= 8) print "ask-error", id
  }
  if (id != "") print "= related-unit " substr(properties, 2) (id in runs_containers ? ";RunsContainers=yes" : "")
  id = properties = working_directory = ""
  command_count = has_failed = 0
}

function owner(name, image, project, path,  composer) {
  if (path in by_folder) composer = by_folder[path]
  else if (path == "" && project in by_project) composer = by_project[project]
  if (name in by_name && (composer == "" || rank[by_name[name]] >= rank[composer])) return by_name[name]
  if (composer != "") return composer
  # Docker makes up such a name for a container that was given none.
  return name ~ /^[a-z]+_[a-z]+[0-9]?$/ && image in by_image ? "~" by_image[image] : "-"
}

function check_time(check, name) {
  return match(check, "%22" name "%22%3A[0-9]+") ? substr(check, RSTART + length(name) + 9, RLENGTH - length(name) - 9) : 0
}

# Takes the times from a health check in URL-encoded JSON, whose command may hold secrets.
function check_times(check,  comma) {
  if (!(comma = index(check, ","))) return check
  return substr(check, 1, comma) check_time(check, "StartPeriod") "," check_time(check, "StartInterval")
}

/^@ (units|commands|containers)$/ { end_unit(); section = $2; next }

section == "units" {
  if ($0 == "") end_unit()
  else if (/^ExecSt(art|op)(Pre|Post)?=/) {
    command[++command_count] = $0
    if (/^ExecStop(Post)?=./) properties = properties ";HasStop=yes"
  } else if (sub(/^WorkingDirectory=[!-]?/, "")) { sub(/\/$/, ""); working_directory = $0 }
  else if (/^[A-Za-z]+=[^;]+$/) {
    properties = properties ";" $0
    if (/^Id=/) id = substr($0, 4)
    if (/^(ActiveState=failed|SubState=auto-restart)/) has_failed = 1
  }
}

section == "commands" && NF > 1 { read_command($1, $0) }

# The line ends with `| IMAGE POLICY INTERVAL[,HEALTH-CHECK] SERVICE-LABELS "FOLDER"`.
section == "containers" && $2 != "/" router && (bar = index($0, " | ")) {
  state = substr($0, 1, bar - 1)
  # Stopped containers may be thousands. Docker lists the newest first.
  if (state !~ / running / && ++stopped > 1024) next
  container = $1
  name = substr($2, 2)
  $0 = substr($0, bar + 3)
  compose_folder = substr($0, index($0, "\""))
  gsub(/"/, "", compose_folder)
  print "= container-state", owner(name, $1, substr($4, 1, index($4, "/") - 1), compose_folder), state
  print "= container-traits", container, $1, $2, check_times($3), $4
}
