# weave_curl ARGUMENT...: runs the host's curl, or else that in weave's container, which shares the host's network.
# It ignores ~/.curlrc and proxies. Needs lib/weave-setup.sh.
weave_curl() {
  if command -v curl >/dev/null; then prefix=; else prefix="gated docker exec $container"; fi
  $prefix curl -q -gsS --noproxy '*' "$@"
}
