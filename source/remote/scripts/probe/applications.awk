# Part of applications.sh: prints units and containers, and works out which unit runs which container. Commands may hold
# secrets, so they don't leave the host.
#
# Variables: weave, the name of weave's unit.
# Input:     the sections `@ units` (from `systemctl show`), `@ commands` (`UNIT ARGUMENT...` for each running client
#            of Docker) and `@ containers` (in STATE_FORMAT).
# Output:    = related-unit NAME=VALUE;NAME=VALUE...
#            = container-state UNIT STATE...    UNIT is `-` if none is known, and begins with `~` if found by the image
#            ask-error UNIT                     for the first units that have failed

# Notes the containers that a command of a unit runs: by name, by the folder of a Compose project, or else by image.
function read_command(unit, text,  count, word, at, verb, is_named) {
  gsub(/["'\\]/, "", text)
  gsub(/;|&&|\|\|/, " ; ", text)
  is_named = text ~ / --name[ =]/
  count = split(text, word)
  for (at = 1; at <= count; at++) {
    if (word[at] ~ /(^|[\/=])docker-compose$/ || (verb == "docker" && word[at] == "compose")) {
      verb = "compose"
      if (folder[unit] != "") by_folder[folder[unit]] = unit
    } else if (verb == "" && word[at] ~ /(^|[\/=])(docker|weave)$/) verb = "docker"
    else if (word[at] == ";") verb = ""
    else if (verb == "docker" && word[at] ~ /^(run|create|start|restart|attach|wait|stop|exec|logs)$/) verb = word[at]
    else if (verb ~ /start|attach|wait|stop/) { if (!(word[at] in by_name)) by_name[word[at]] = unit }
    else if (verb ~ /run|create/) {
      if (word[at - 1] == "--name" || sub(/^--name=/, "", word[at])) by_name[word[at]] = unit
      else if (!is_named) claim_image(word[at], unit)
    } else if (verb == "compose" && word[at - 1] ~ /^(-f|--file)$/ && sub(/\/[^\/]*$/, "", word[at])) by_folder[word[at]] = unit
  }
}

# An image that several units run tells nothing.
function claim_image(image, unit) {
  if (image in by_image && by_image[image] != unit) unit = "-"
  by_image[image] = unit
}

function end_unit(  at) {
  if (id != "") print "= related-unit " substr(properties, 2)
  if (id != "" && id != weave) {
    folder[id] = working_directory
    for (at = 1; at <= command_count; at++) read_command(id, command[at])
    if (has_failed && ++failures <= 8) print "ask-error", id
  }
  id = properties = working_directory = ""
  command_count = has_failed = 0
}

function owner(name, image, project) {
  if (name in by_name) return by_name[name]
  if (project in by_folder) return by_folder[project]
  # Docker makes up such a name for a container that was given none.
  return name ~ /^[a-z]+_[a-z]+[0-9]?$/ && image in by_image ? "~" by_image[image] : "-"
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

# The line ends with `| IMAGE "FOLDER"`.
section == "containers" && (bar = index($0, " | ")) {
  state = substr($0, 1, bar - 1)
  name = substr($2, 2)
  $0 = substr($0, bar + 3)
  project = substr($0, length($1) + 2)
  gsub(/"/, "", project)
  # Stopped containers may be thousands. Docker lists the newest first.
  if (state ~ / running / || ++stopped <= 1024) print "= container-state", owner(name, $1, project == "" ? "-" : project), state
}
