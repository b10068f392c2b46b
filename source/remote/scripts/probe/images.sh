# Part of probe.sh: weave's images, and what a start of weave would have to pull or download.
#
# Uses, besides common.sh and the arguments of probe.sh:
#   $unit_text           the text of the unit and its drop-ins (unit.sh)
#   $settings            the unit's variables for Docker and weave, as NAME=VALUE words (container.sh)
#   $config              the arguments and variables of weave's container (container.sh)
#   $release             the SCRIPT_VERSION of the weave script, perhaps in quotes (probe.sh)

start_commands_awk=$(cat ./probe/start-commands.awk)

# Sets $images to a line `NAME ID` for each image, and $has_images if Docker has listed them.
read_images() {
  renew_gate
  has_images=yes
  images=$(ask_docker images --format '{{.Repository}}:{{.Tag}} {{.ID}}') || has_images= images=
}

# follow_start TEXT: runs start-commands.awk on the text of a unit, and sets $followed to its output.
follow_start() {
  # shellcheck disable=SC2116 # echo joins the lines.
  followed=$(printf %s "$1" | $sudo $timeout awk -v root="$root" -v images="$(echo $images)" "$start_commands_awk")
}

# emit_followed start|boot: prints the commands in $followed that need another machine.
emit_followed() {
  IFS=$nl
  for line in $followed; do
    case $line in 'fetch '*) emit fetch "$1 ${line#* }" ;; 'maybe '*) emit fetch "$1? ${line#* }" ;; esac
  done
  unset IFS
}

# Prints what the unit, and the services that it requires, fetch as they start. Sets $launch_settings.
emit_fetches() {
  launch_settings=
  if [ -z "$unit_text" ]; then
    # Without a unit there is nothing to run.
    if contains "$unit_state" LoadState=not-found; then emit fetches-known yes; fi
    return
  fi
  follow_start "$unit_text" || { emit_unknown fetches-known failed awk; return; }
  emit_followed start
  required=
  IFS=$nl
  for line in $followed; do
    case $line in
    'set '*) launch_settings="$launch_settings ${line#* }" ;;
    'requires '*) required="$required ${line#* }" ;;
    esac
  done
  unset IFS
  for other in $required; do
    # A unit that doesn't exist has no text, and gives exit code 1.
    text=$($sudo $timeout systemctl cat -- "$other") || [ $? = 1 ] || { emit_unknown fetches-known failed 'systemctl cat'; return; }
    text=$(printf '%s\n' "$text" | sed 's|^# \(/[^ ]*\)$|=> \1|')
    follow_start "$text" || { emit_unknown fetches-known failed awk; return; }
    case $followed in remains*) emit_followed boot ;; *) emit_followed start ;; esac
  done
  emit fetches-known yes
}

# Sets $launch_owner and $launch_tag to the DOCKERHUB_USER and WEAVE_VERSION that the next launch gets, if any.
# Where a script computes one, the image from which weave was last launched tells its value.
read_launch_settings() {
  launched= launch_owner= launch_tag=
  case $config in *"${nl}EXEC_IMAGE="*) launched=${config#*"${nl}EXEC_IMAGE="}; launched=${launched%%"$nl"*} ;; esac
  default_owner=$(image_owner "$weave") inherited=
  # systemd gives its own variables to every unit. That is rare, and would show in the last launch.
  case $launched in
  '' | "$default_owner/weaveexec:$(script_tag)") ;;
  *) inherited=$($timeout systemctl show-environment | weave_settings) ;;
  esac
  for word in $inherited $settings $launch_settings; do
    case $word in
    'DOCKERHUB_USER=?') launch_owner=${launched%/*} ;;
    'WEAVE_VERSION=?') launch_tag=${launched##*:} ;;
    DOCKERHUB_USER=*) launch_owner=${word#*=} ;;
    WEAVE_VERSION=*) launch_tag=${word#*=} ;;
    esac
  done
}

# Prints weave's images on the host, and which of them the next launch uses.
emit_images() {
  emit_fetches
  read_launch_settings
  [ -n "$has_images" ] || return
  emit images-known yes
  # Somebody may have written a fixed owner into the script.
  owner=${launch_owner:-${default_owner:-${launched%/*}}} has_data_image=no
  owner=${owner#docker.io/}
  for image in $images; do
    image=${image#docker.io/}
    [ -z "$owner" ] || [ "${image%/*}" = "$owner" ] || continue
    case ${image##*/} in weave:* | weaveexec:*) emit image "${image##*/}" ;; weavedb:latest) has_data_image=yes ;; esac
  done
  [ -n "$owner" ] || { emit_unknown image-owner no-owner; return; }
  emit image-owner "$owner"
  emit data-image $has_data_image
  if [ -n "$launch_tag" ]; then emit image-tag "$launch_tag"; fi
}

# Prints the tag of the images that the weave script uses by default.
script_tag() {
  tag=${release#\"}; tag=${tag%\"}
  [ "$tag" != unreleased ] || tag=latest
  echo "$tag"
}

# image_owner SCRIPT: prints the Docker Hub account from which a weave script pulls its images by default.
# Example: `weaveworks` for the line `DOCKERHUB_USER=${DOCKERHUB_USER:-weaveworks}`.
# sed finds the first such line, and deletes everything up to `:-`, the closing brace and any quotes.
image_owner() { is_special "$1" || $sudo sed -n '/^DOCKERHUB_USER=.*:-/{s///;s/[}"]//g;p;q;}' "$1"; }

# Whether a call of the weave script would make Docker pull its image, by read_images. A probe must change nothing.
would_pull() (
  # Work out the image's name as the weave script does, in a subshell with the unit's variables.
  for word in $settings; do export "${word?}"; done
  owner=${DOCKERHUB_USER:-$(image_owner "$weave")}
  wanted=${owner#docker.io/}/weaveexec:${WEAVE_VERSION:-$(script_tag)}
  case $nl$images in *"$nl$wanted "* | *"${nl}docker.io/$wanted "*) return 1 ;; esac
)
