/** Variables that choose the image of the weave script, and how it talks to Docker, to weave and to the firewall. */
const NAMES =
  `DOCKERHUB_USER DOCKER_API_VERSION DOCKER_HOST DOCKER_CONTEXT DOCKER_TLS_VERIFY DOCKER_CERT_PATH DOCKER_BRIDGE
  IPTABLES_BACKEND WEAVE_VERSION WEAVE_PORT WEAVE_HTTP_ADDR WEAVE_CONTAINER_NAME`.split(/\s+/);

/** Variables that only a login has. `eval $(weave env)` in a profile, for one, leads Docker through weave's proxy. */
const OF_LOGIN = 'DOCKER_CONFIG DOCKER_CLIENT_ARGS WEAVEEXEC_DOCKER_ARGS WEAVE_DEBUG';

/**
 * Lets a script see Docker and weave as the unit does. It drops what the account's shell has set.
 * `weave_settings` turns an environment file on its input into words for `env` or `export`; only plain values are taken.
 * `unit_variables` turns the lines `Environment=` on its input into such a file.
 */
export const UNIT_ENVIRONMENT = String.raw`unset ${NAMES.join(' ')} ${OF_LOGIN}
weave_settings() {
  LC_ALL=C sed -n -E "s#^[[:space:]]*(${NAMES.join('|')})[[:space:]]*=[[:space:]]*[\"']?([A-Za-z0-9/][A-Za-z0-9._:/-]*)?[\"']?[[:space:]]*\$#\1=\2#p"
}
unit_variables() { sed -n 's/^ *Environment *=//p' | tr ' "' '\n\n'; }
`;

/** `as_unit UNIT FILE` exports the unit's settings. As for systemd, its environment files win over `Environment=`. */
export const AS_UNIT = String.raw`${UNIT_ENVIRONMENT}as_unit() {
  properties=$(systemctl show -p Environment,EnvironmentFiles -- "$1" 2>/dev/null </dev/null)
  for setting in $({
    printf '%s\n' "$properties" | unit_variables
    for file in $(printf '%s\n' "$properties" | sed -n 's/^EnvironmentFiles*=\(.*\) (.*/\1/p') "$2"; do
      [ ! -f "$file" ] || { cat -- "$file"; echo; }
    done
  } | weave_settings); do export "$setting"; done
}
`;
