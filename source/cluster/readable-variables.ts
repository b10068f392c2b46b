/** Variables whose values are shown: weave's own without secrets, and those that decide which code runs. */
export const SHOWN_VARIABLE =
  '^(WEAVE_(MTU|NO_FASTDP|NO_PLUGIN|NO_MULTICAST_ROUTE|DEBUG|PORT|HTTP_ADDR|STATUS_ADDR|METRICS_ADDR|CONTAINER_NAME|VERSION|CIDR|PEERS|EXPOSE_IP|LOG_LEVEL)|CHECKPOINT_DISABLE|IPALLOC_(RANGE|INIT|DEFAULT_SUBNET)|HOSTNAME_(MATCH|REPLACEMENT)|CONN_LIMIT|EXPECT_NPC|NO_MASQ_LOCAL|LOG_LEVEL|DOCKER_(BRIDGE|HOST|API_VERSION)|LD_[A-Z_]+|PATH|ENV|BASH_ENV)$';
/** Options of `weave launch` that are no secrets. */
export const SHOWN_OPTION =
  '^--?(ipalloc-(range|init|default-subnet)|name|nickname|port|host|log-level|mtu|conn-limit|trusted-subnets|dns-[a-z-]+|http-addr|status-addr|metrics-addr|bridge-[a-z-]+|datapath|no-restart|resume|no-discovery|no-dns|without-dns|no-fastdp|no-multicast-route|no-rewrite-hosts|no-default-ipalloc|plugin|proxy|hostname-(from-label|match|replacement)|rewrite-inspect|H|tls(verify|cacert|cert|key)?|no-detect-tls|iprange|advertise-address|awsvpc|bufsz|db-prefix|docker-(api|bridge)|weave-bridge|expect-npc|host-root|min-protocol-version|no-bridged-fastdp|no-masq-local|pkt-debug|plugin-(v2|v2-multicast|socket|mesh-socket)|proc-path|profile|resolv-conf)(=.*)?$';
/** Names of secrets, and URLs with an account. Matches lower-case text. */
export const SECRET_TEXT = 'pass|secret|token|credential|private|:\\/\\/[^ \\t\\n]*@';

/** Options of the `weave` script and of weaver whose value is the next word. The same in 2.8.1 and 2.9.0. */
export const TAKES_VALUE = new Set(
  `H advertise-address bufsz conn-limit datapath db-prefix dns-domain dns-fallback-timeout dns-listen-address dns-ttl
  docker-api docker-bridge host host-root hostname-from-label hostname-match hostname-replacement http-addr
  ipalloc-default-subnet ipalloc-init ipalloc-range iprange log-level metrics-addr min-protocol-version mtu name nickname
  password peer-discovery-url plugin-mesh-socket plugin-socket port proc-path profile resolv-conf status-addr tlscacert
  tlscert tlskey token trusted-subnets weave-bridge`.split(/\s+/),
);
