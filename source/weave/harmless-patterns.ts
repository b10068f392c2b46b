// Patterns for the parts of a host's files that are known to hold no secret.
// Both awk on the host and `redaction.ts` use them, so they keep to the syntax that mawk and JavaScript share.

/** Joins patterns that are separated by white space into alternatives: `a b` becomes `a|b`. */
const anyOf = (patterns: string): string => patterns.trim().split(/\s+/).join('|');

const SHOWN_WEAVE_SUFFIX = anyOf(`
  MTU NO_FASTDP NO_BRIDGED_FASTDP NO_PLUGIN NO_MULTICAST_ROUTE DEBUG PORT HTTP_ADDR STATUS_ADDR METRICS_ADDR
  CONTAINER_NAME VERSION CIDR PEERS EXPOSE_IP LOG_LEVEL`);

const SHOWN_VARIABLE_NAME = anyOf(`
  WEAVE_(${SHOWN_WEAVE_SUFFIX}) CHECKPOINT_DISABLE IPALLOC_(RANGE|INIT|DEFAULT_SUBNET) HOSTNAME_(MATCH|REPLACEMENT)
  CONN_LIMIT EXPECT_NPC NO_MASQ_LOCAL LOG_LEVEL IPTABLES_BACKEND DOCKER_(BRIDGE|HOST|API_VERSION)
  LD_[A-Z_]+ PATH ENV BASH_ENV`);

/**
 * Matches the names of variables whose values may be shown: weave's harmless ones, and those that decide which code
 * runs.
 */
export const SHOWN_VARIABLE = `^(${SHOWN_VARIABLE_NAME})$`;

const SHOWN_OPTION_NAME = anyOf(`
  ipalloc-(range|init|default-subnet) name nickname port host log-level mtu conn-limit trusted-subnets
  dns-(domain|fallback-timeout|(effective-)?listen-address|ttl) http-addr status-addr metrics-addr datapath
  no-restart resume no-discovery no-dns without-dns no-fastdp no-multicast-route no-rewrite-hosts
  no-default-ipalloc plugin proxy hostname-(from-label|match|replacement) rewrite-inspect H
  tls(verify|cacert|cert|key)? no-detect-tls iprange advertise-address awsvpc bufsz db-prefix docker-(api|bridge)
  weave-bridge expect-npc host-root min-protocol-version no-bridged-fastdp no-masq-local pkt-debug
  plugin-(v2|v2-multicast|socket|mesh-socket) proc-path profile resolv-conf`);

/** Matches the options of `weave launch` that hold no secret. */
export const SHOWN_OPTION = `^--?(${SHOWN_OPTION_NAME})(=.*)?$`;
/** Matches lower-case names that suggest a secret. A variable with such a name is never taken for a list of peers. */
export const SECRET_NAME = 'pass|secret|token|credential|private|key|pw';

const NAME_WORD = anyOf(`
  addr address advertise all api arg args auth backend bash bridge ca cert checkpoint cidr client cluster config
  conn container context credential credentials debug default dir disable dns docker dockerhub domain enable env
  exec expect export expose extra fastdp file flags ftp gomaxprocs home host hostname hosts http https id image init
  ip ipalloc iptables key label lang launch ld level library limit local log masq match metrics mode mtu name net
  network nickname no node npc option options opts other pass passwd password path peer peers plugin port preload
  private proxy public pw rack range region registry replacement role router secret server site socket status subnet
  subnets timeout tls token trusted tz url user username verify version weave weaveexec zone`);

/**
 * Matches lower-case names of variables and options that consist of common words.
 * Any other name may be a piece of a key.
 */
export const COMMON_NAME = `^-*((${NAME_WORD})[-_ ])*(${NAME_WORD})[0-9]?$`;

const VARIABLE_OF_WEAVE = anyOf(`
  WEAVE[A-Za-z0-9_]* PEERS AWSVPC CHECKPOINT_DISABLE COVERAGE IPTABLES_BACKEND PROXY_HOST DOCKERHUB_USER
  DOCKER_(API_VERSION|BRIDGE|CERT_PATH|CLIENT_ARGS|CLIENT_HOST|CONFIG|CONTEXT|HOST|TLS_VERIFY)`);

/** Matches the variables that the weave script reads, or the Docker client that it calls. */
export const READ_BY_WEAVE = `^(${VARIABLE_OF_WEAVE})$`;

/** The prefix that a host sends, followed by a salted checksum, in place of a name that is not known to be harmless. */
export const NAME_ALIAS = 'HIDDEN_NAME_';

const REFERENCE = '[$][{]?[A-Za-z_][A-Za-z0-9_]*[}]?';
const IPV4 = '[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+';

/** Matches a harmless value: a name, a path, a URL without credentials, or some addresses. */
export const PLAIN_VALUE = String.raw`^([A-Za-z0-9_.,:%\/-]|\[|\]|${REFERENCE}|(consensus|seed)=| (ip:|net:)?${IPV4})*$`;
/** Matches the lower-case names of the variables and options that take only a `NUMERIC_VALUE`. */
export const NUMERIC_SETTING =
  '(^|[-_])(mtu|port|limit|range|iprange|subnets?|ip|ttl|bufsz|debug|disable|npc|resume|no[-_].*)$';
/** Matches a number, an address, a range, a boolean, or a reference to a variable. */
export const NUMERIC_VALUE = String.raw`^((ip:|net:)?([0-9.,\/]|${REFERENCE})*|true|false|yes|no|on|off)$`;
/** Matches the settings whose value is a regular expression, or its replacement. */
export const PATTERN_SETTING = 'hostname[-_](match|replacement)$';
const HOST_AND_PORT = `([A-Za-z0-9_.%-]|${REFERENCE})+(:([0-9]+|${REFERENCE}))?`;
const IPV6_AND_PORT = String.raw`\[?[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*(\](:[0-9]+)?)?`;

/** Matches a peer: a name or an address, perhaps with a port. */
export const PEER_WORD = `^(${HOST_AND_PORT}|${IPV6_AND_PORT})$`;
/** Matches an argument of `weave expose`. */
export const EXPOSED_WORD = String.raw`^(-h|--without-masquerade|net:default|(ip:|net:)?([0-9.\/]|${REFERENCE})+)$`;
/** Matches an IPv4 address, perhaps with a prefix length or a port. */
export const ADDRESS_WORD = String.raw`^${IPV4}([\/:][0-9]+)?$`;
/** Matches a path in one of the usual folders. */
export const PATH_WORD = String.raw`^\/(etc|usr|opt|bin|sbin|var|run|srv|home|root|lib|snap)\/[A-Za-z0-9_.\/@%+-]*$`;
const PROGRAM_PATH = String.raw`(%[a-zA-Z]|[.]+|${REFERENCE})?\/[A-Za-z0-9_.\/%+-]+`;
const COMMON_PROGRAM = anyOf(`
  weave docker env exec [.] source then do done if else fi while until (ba|da|a)?sh sleep tail true echo cat test
  curl ip iptables modprobe sysctl systemctl mkdir rm`);

/** Matches the first word of a command, with the prefixes of systemd: a path, or a common program. */
export const PROGRAM_WORD = `^[-@:+!]*(${PROGRAM_PATH}|${COMMON_PROGRAM})$`;
export const UNIT_NAME = '^[A-Za-z0-9_.@%-]+[.](service|target|socket|mount|timer|path|slice|device)$';

/** Options of the `weave` script and of weaver whose value is the next word. The same in 2.8.1 and 2.9.0. */
export const OPTIONS_WITH_VALUE = new Set(
  `H advertise-address bufsz conn-limit datapath db-prefix dns-domain dns-fallback-timeout
  dns-listen-address dns-ttl docker-api docker-bridge host host-root hostname-from-label hostname-match
  hostname-replacement http-addr ipalloc-default-subnet ipalloc-init ipalloc-range iprange log-level
  metrics-addr min-protocol-version mtu name nickname password peer-discovery-url plugin-mesh-socket
  plugin-socket port proc-path profile resolv-conf status-addr tlscacert tlscert tlskey token
  trusted-subnets weave-bridge`.split(/\s+/),
);
