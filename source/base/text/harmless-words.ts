// Decides which text from a host may be shown without redaction. A secret has no format to look for, so the test is an
// allowlist: whatever it doesn't recognise may be a secret.

/**
 * The vocabulary of weave, Docker, systemd, the C library and our own scripts. A general dictionary would be unsafe,
 * because passphrases consist of dictionary words.
 */
const PROGRAM_WORDS = new Set(
  `abnormal abort aborting about above accept accepted access accessing account accounting action active
  added addr address addresses adjust administrator advertise afraid after again agent ago alias all
  allocate allocation allocator allow allowed already also always am ambient an and anode another answer
  any apart api app application apr archive are args argument arguments arrive arrived as ask assert
  assign assuming at attach attached attempt attempted attempting audit aug authentication authority
  available avoided away awk back backend bad bash be because been before begin being beside bin bind
  binds bits block boot both bounding bridge bridged broke broken buffer build built burst busy but by
  byte bytes cache call can candidate cannot capabilities capability caused certificate cgroup chain
  change changed channel character check checks checksum child clause cleaning client close closed cluster
  code collision com command common communication complete completed condition conf config configuration
  conflict conflicts connect connected connecting connection connections console consult consumed contact
  contain container containers content context control copy core corp corrupt corrupted could count cpu
  create created credential credentials cross csh curl current currently cut daemon data deactivated dead
  deadline deadlock debug dec decrypt default defined delay delegate delete deleted demo denied
  dependencies dependency description descriptor desired destination details detected dev device devices
  dial did didn died different differs digest dir directly directory disabled discovered disk dns do
  docker dockerhub docs documentation does doesn domain don done down download downloaded driver dropped
  due during each echo edit effective either else empty enabled enablement encrypted end ended endpoint
  engine entries entry env environment eof ephemeral error errors established etc eth ever every example
  exceeded exchange exec executable exist existing exists exit exited exiting expected expired export
  expose extracting fail failed failure failures false family fastdp fata fatal fault feb field file files
  finished firewall first flock folder for forbidden force forking format forwarders found free fri from
  fsync full fully function further gateway get github give given go gone got grep group growing guarded
  guess half halted handle handshake harmless has have head header healed held help here hex hide hold
  home host hosts how http https identifier idle if ignore ignoring illegal image images implemented in
  inappropriate includes incoming incompatible incomplete inconsistent incorrect infinity info inherit
  init initialising input inside inspect install installed interface internal interrupted interval into
  invalid io ioctl ip ipalloc ipam ips iptables is isn it its jan job join journal journalctl jul jun just
  keep kept kernel key kill killed killing known kubernetes large last latest launch launched layer lease
  leaves left less let level levels lib libraries library like limit line lines link linkdown links list
  listen lists live lives load loaded loading local localhost lock locks log logged login logs long look
  looked looks lookup lost low lower mac machine made main maintenance make man manage managed manager
  manifest many map mar mark marked max maximum may mb me meanwhile medium memory mesh message min minimum
  minute missing mixed mode module modules moment mon more mount moved msg mtu multi multibyte multihop
  multiple must name named names nameserver namespace need needed needs net network networking networks
  new newer next nice nickname no node noexec nofile nologin non none nor nosuchhost not nothing notify
  nov now nproc null number numerical object obstacle oct of off ok old older on once one oneshot online
  only oom open openssl operation option options or org other otherwise our ours ourself out output over
  overlaps overlay override own owned owner package packet panic parameter part pass passphrase password
  path paused peer peers pending permission permitted persisted pid pids pipe pipes place plan please
  plugin pool port post practice pre present prime print printf prints private privileged privileges
  problem process processes program programs progress protect proto protocol provides proxy proxyconnect
  ps pull pulling quickly quorum quota rajchaudhuri range ranges reach reached read reader reads ready
  reason receive received reclaimed record reference references refuse refused registry release reload
  remain remote remove removed repeated replace replaced reply report repository request requested require
  required requires requisite reset resolv resolve resource resources response restart restarted
  restarting result retry retrying return returned ring rm rmpeer room root route router routes row rule
  run running runs runtime safely same sat save say says scheduled scope score script sec second seconds
  secret section sed see seeded seek sees semaphores send sep server service services session set setting
  severed sh shared shasum shell should show shows shutdown shutting sighup sigint sigkill sign signal
  signed sigterm silently simple simulation since site size sleeve slice slot snapshot so sock socket
  software some somebody something sorry source sources space special specific specified splice split src
  srmount ssh stale stand standard start started starting starts state status stay stderr still stop
  stopped stopping stream streams strict string structure sub subnet succeeded success successfully such
  sudo sudoers sun supplied supply support supported swapped switch symbolic sync synchronized syntax
  sysconfig syslog system systemctl systemd table tables tail taken takes talk tar target task tasks tcp
  tell temporarily temporary terminal terminated terminating text than that the their them then there
  these they this those three through thu time timed timeout timer tls tmp tmpdir to token tokens too tool
  transport true try trying tty tue turned two type udp umask unable unauthorized unavailable unencrypted
  unexpected unique unit units unix unknown unreachable unreadable unsupported unsure until up update
  upgrade url usage use used user users using utc valid value values var variables variant verb
  verification verified verify version via virtual volume vpn wait waiting waits want wanted wants warn
  warning was watchdog way we weave weavedb weaveexec weaver weaveworks wed were what when where which
  while who whole whom why wide will wiped with within without word words work working works would
  writable write written wrong xenix yes yet you your`.split(/\s+/),
);

/** What Docker says of containers and pulls in the errors that can't be shown whole. */
const DOCKER_WORDS =
  'anonymous attempts blobs contains desc fetch fs getting nul oauth oci register rootfs rpc runc shim stat toomanyrequests variable'.split(
    ' ',
  );

/** What a site's hooks commonly say of a drain or a replica. */
const HOOK_WORDS =
  `alert alerts backup balancer behind catch catching caught commit database drain drained draining
  election etcd firing follower haproxy health healthy hook lag lagging leader leadership leads member members primary
  proposal queue recovering recovery replica replicas replication requests sessions standby syncing took traffic
  transferred unhealthy warming`.split(/\s+/);

const WORDS = new Set([...PROGRAM_WORDS, ...DOCKER_WORDS, ...HOOK_WORDS]);

/** Matches text that is harmless because of its format, whatever its letters are. */
const HARMLESS_FORM = new RegExp(
  [
    // The name of a peer, or a MAC address.
    /\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b/,
    // An IPv6 address in brackets.
    /\[[0-9a-f]*:[0-9a-f:]+\]/,
    // A time.
    /\b\d{4}[-/]\d\d[-/]\d\dT[\d:.]+Z?|\b\d\d:\d\d:\d\d\.\d+/,
    // A path in one of the usual folders.
    /(?<![\w/.:-])\/(?:etc|usr|opt|s?bin|var|run|srv|lib|proc|sys|dev|tmp)\/[\w./-]*/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

/** Matches up to seven digits, also as a version, size or duration: `6783`, `v2`, `512MiB`, `30ms`. */
const SMALL_NUMBER = /^v?\d{1,7}(?:[kmgt]i?b?|[mnu]?s|min|h)?$/i;

/** Matches between the words of `ExecStart` or `CPUQuota`. */
const CAMEL_CASE_BOUNDARY = /(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/;

/** Whether a run of letters and digits is a small number, a single letter, or made of known words. */
const isHarmlessPiece = (piece: string): boolean => {
  if (SMALL_NUMBER.test(piece)) return true;
  // A word or a single letter may end in a short number, as `docker0` and `h12` do.
  const word = piece.toLowerCase().replace(/\d{1,2}$/, '');
  if (word.length === 1 || WORDS.has(word)) return true;
  return piece.split(CAMEL_CASE_BOUNDARY).every((part) => WORDS.has(part.toLowerCase()));
};

/**
 * Whether a text is known to hold no secret: it has only known words, small numbers, addresses and usual punctuation.
 */
export const isHarmlessText = (text: string): boolean => {
  const rest = text.replace(HARMLESS_FORM, ' ');
  const hasOnlyUsualCharacters = /^[\w\s.,:;=/()[\]{}<>|'"`‘’“”…%+*?!\\-]*$/.test(rest);
  if (!hasOnlyUsualCharacters) return false;
  const pieces = rest.match(/[A-Za-z\d]+/g) ?? [];
  return pieces.every(isHarmlessPiece);
};
