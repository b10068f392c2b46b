# Lets a script see Docker and weave as the unit does, whatever the account's login shell has set.

# The variables that choose the image of the weave script, and how it talks to Docker, to weave and to the firewall.
setting_names="DOCKERHUB_USER|DOCKER_API_VERSION|DOCKER_HOST|DOCKER_CONFIG|DOCKER_CONTEXT|DOCKER_TLS_VERIFY|DOCKER_CERT_PATH|DOCKER_BRIDGE|IPTABLES_BACKEND|WEAVE_VERSION|WEAVE_PORT|WEAVE_HTTP_ADDR|WEAVE_CONTAINER_NAME"

# Drop these, and those that only a login has.
# `eval $(weave env)` in a profile, for one, leads Docker through weave's proxy.
IFS="|"
# shellcheck disable=SC2086 # Split into names.
unset $setting_names DOCKER_CLIENT_ARGS WEAVEEXEC_DOCKER_ARGS WEAVE_DEBUG
unset IFS

# Filter: turns an environment file into NAME=VALUE words for `env` or `export`.
# Takes only plain values of these variables.
weave_settings() {
  # It matches a line NAME=VALUE, with optional blanks and quotes, and prints it without them.
  LC_ALL=C sed -n -E "s#^[[:space:]]*($setting_names)[[:space:]]*=[[:space:]]*[\"']?([A-Za-z0-9/][A-Za-z0-9._:/-]*)?[\"']?[[:space:]]*\$#\1=\2#p"
}

# Filter: turns the `Environment=` lines of a unit into an environment file.
# shellcheck disable=SC2020 # Both blanks and quotes become line ends.
unit_variables() { sed -n 's/^ *Environment *=//p' | tr ' "' '\n\n'; }
