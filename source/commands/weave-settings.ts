/** They choose the script's image, and how it talks to Docker and the firewall. */
const NAMES = 'DOCKERHUB_USER|WEAVE_VERSION|WEAVE_PORT|DOCKER_API_VERSION|IPTABLES_BACKEND';

/**
 * `weave_settings` turns an environment file on its input into words for `env` or `export`. The unit gives these variables to the
 * weave script, but a login doesn't: a host with images from its own registry would pull others. Only plain values are taken.
 */
export const WEAVE_SETTINGS = String.raw`weave_settings() {
  LC_ALL=C sed -n -E "s#^[[:space:]]*(${NAMES})[[:space:]]*=[[:space:]]*[\"']?([A-Za-z0-9][A-Za-z0-9._:/-]*)?[\"']?[[:space:]]*\$#\1=\2#p"
}
`;
