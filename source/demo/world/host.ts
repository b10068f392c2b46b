import { createHash } from 'node:crypto';
import type { Millis } from '../../base/time.ts';
import type { FirewallVerdict, RouterLinkFault } from '../../host/bridge-facts.ts';
import type { AttachMethod, ForeignName } from '../../host/containers.ts';
import type { PeerName, PeerRef } from '../../weave/peer-report.ts';
import type { Random } from './random.ts';
import type { Ring } from './ring.ts';

// The state of the demo's simulated hosts, and of weave's router (`Weaver`) on each. Routers carry packets by fast
// datapath in the kernel, or by the slower sleeve.

/** The id of a simulated host, such as `h1`. It names the host's folder, and is usually its host name. */
export type HostId = string;

/** The volume container `weavedb`, which survives a restart of weave. */
type Volume = { readonly name: PeerName; readonly ring: Ring };

type LogLine = { readonly at: Millis; readonly from: string; readonly text: string };

/** A simulated container that uses the weave network, or once did. */
export type Container = {
  /** Docker's id: 64 hex digits. */
  readonly id: string;
  readonly name: string;
  readonly method: AttachMethod;
  readonly restartPolicy: string;
  /** Its process, which is another one after each start; null while it is stopped. */
  pid: number | null;
  /** The host's end of its link; null if it has none. */
  link: 'ok' | 'down' | 'off-bridge' | null;
  /** The addresses that weave keeps for it, also while it has no link: `10.32.0.7/12`. */
  addresses: readonly string[];
  dnsNames: readonly string[];
  removedDnsNames: readonly string[];
  /** Whether a reset has deleted the entry point that weave's proxy gave it, so that it can't start again. */
  lacksEntryPoint: boolean;
};

export const SIGKILL_EXIT_CODE = 137;

/** The MTU that weave gives a bridge for sleeve. */
export const SLEEVE_MTU = 65_535;

/** The MTU that weave gives a bridge for fast datapath. */
export const FASTDP_MTU = 1376;

/** The path that the traffic of containers takes on a simulated host. It is in the kernel, so a boot makes it anew. */
type Path = {
  isBridgeUp: boolean;
  /** The MTU of the bridge, which is set when weave makes it. */
  mtu: number;
  /** Whether weave has made the bridge with fast datapath. */
  hasFastdp: boolean;
  /** Whether weave has made the link from the bridge to the router. It outlasts a bridge that is deleted by hand. */
  hasRouterLink: boolean;
  routerLinkFaults: readonly RouterLinkFault[];
  /** Whether weave's rules are in the chain FORWARD, whose policy is DROP. Each start of weave adds them. */
  hasWeaveRules: boolean;
  /** A rule of the site that stops containers before weave's rules. A restart of weave leaves it. */
  blockingRule: Extract<FirewallVerdict, { kind: 'rule' }> | null;
  /** What firewalld lets containers do; null if it doesn't run. */
  firewalld: { readonly forwards: boolean; readonly answersLookups: boolean } | null;
  /** The names that were added by hand for addresses that are not on this host. */
  foreignNames: readonly ForeignName[];
  conntrack: { readonly count: number; readonly max: number };
};

/** Returns the path of a host that has just booted. */
export const newPath = (): Path => ({
  isBridgeUp: true,
  mtu: SLEEVE_MTU,
  hasFastdp: false,
  hasRouterLink: false,
  routerLinkFaults: [],
  hasWeaveRules: false,
  blockingRule: null,
  firewalld: null,
  foreignNames: [],
  conntrack: { count: 112, max: 262_144 },
});

/** A simulated host. Its files are real and belong to `Machine`. */
export type Host = {
  readonly id: HostId;
  readonly name: string;
  address: string;
  machineId: string;
  bootId: string;
  up: boolean;
  /** When it booted, oldest first. */
  boots: Millis[];
  /** Drops UDP on 6783 and 6784. */
  udpBlocked: boolean;
  /** Since when it drops UDP on 6784, which only fast datapath needs; null if it doesn't. */
  vxlanBlockedAt: Millis | null;
  /** The container `weave`, running or exited. */
  weaver: Weaver | null;
  volume: Volume | null;
  /** MAC of the bridge `weave`. While the bridge exists, this is the peer's name. */
  bridge: PeerName | null;
  /**
   * The MTU that a new bridge gets if WEAVE_MTU is not set, as copied from a real host; null for weave's default.
   * `SLEEVE_MTU` means that the kernel has no fast datapath.
   */
  defaultMtu: number | null;
  path: Path;
  readonly containers: Container[];
  /** The pid of the container that started last. */
  lastPid: number;
  /** Journal of weave.service, oldest first. */
  readonly log: LogLine[];
};

/** Returns a random UUID, as Linux makes one at each boot. */
export const newBootId = (random: Random): string =>
  `${random.hex(8)}-${random.hex(4)}-4${random.hex(3)}-a${random.hex(3)}-${random.hex(12)}`;

/** Creates a host that is up and has never run weave. */
export const newHost = (id: HostId, address: string, random: Random, name = id): Host => ({
  id,
  name,
  address,
  machineId: random.hex(32),
  bootId: newBootId(random),
  up: true,
  boots: [-20_000],
  udpBlocked: false,
  vxlanBlockedAt: null,
  weaver: null,
  volume: null,
  bridge: null,
  defaultMtu: null,
  path: newPath(),
  containers: [],
  lastPid: 70_000,
  log: [],
});

/**
 * Returns the peer name (a MAC address) that weave derives from a host's machine id.
 * So cloned hosts get the same name.
 */
export const derivePeerName = ({ machineId }: Host): PeerName => {
  const digest = createHash('sha256').update(machineId).digest('hex');
  // A 2 as the second digit marks a MAC address as locally administered and unicast.
  return [`${digest.slice(0, 1)}2`, ...(digest.slice(2, 12).match(/../g) ?? [])].join(':');
};

const MAX_JOURNAL_LINES = 400;
const TRIMMED_LINES = 150;
const KEPT_SYSTEMD_LINES = 50;

/**
 * Adds a line to a host's journal, and trims a full one. Old lines of systemd are kept longer than others.
 * `from` is the program that wrote it.
 */
export const appendToJournal = (host: Host, at: Millis, text: string, from = 'docker'): void => {
  host.log.push({ at, from, text });
  if (host.log.length <= MAX_JOURNAL_LINES) return;
  const old = host.log.splice(0, TRIMMED_LINES);
  host.log.unshift(...old.filter((line) => line.from === 'systemd').slice(-KEPT_SYSTEMD_LINES));
};

/** Options of `weave launch`. */
export type LaunchOptions = {
  /** The peers as typed: addresses or names. */
  readonly peers: readonly string[];
  readonly name: PeerName | null;
  readonly nickname: string | null;
  readonly password: string | null;
  /** `--ipalloc-range`. */
  readonly range: string;
  /** `--mtu`, or WEAVE_MTU. */
  readonly mtu?: number | undefined;
  /** Whether it was launched without `--no-restart`. */
  readonly restarts?: boolean;
  /** The arguments that the weave script passes on as they are. Default: the peers. */
  readonly typed?: readonly string[];
  /** The variables that the weave script got, without the password. */
  readonly variables?: Readonly<Record<string, string>>;
};

/** An address that weave connects to (`connection_maker.go`). */
export type Target = {
  /** `suspended`: there is no need to dial it, since that peer is connected already. */
  state: 'waiting' | 'attempting' | 'connected' | 'suspended';
  lastError: string | null;
  /** Time of the next attempt; null for never. */
  tryAfter: Millis | null;
  tryInterval: Millis;
};

/** One end of a TCP connection. Each end notices by itself, and late, that the other one is gone. */
export type LinkEnd = {
  readonly link: Link;
  readonly owner: Weaver;
  readonly peer: Weaver;
  readonly outbound: boolean;
  /** Remote TCP address. */
  readonly address: string;
  /** Local TCP address, for error messages. */
  readonly local: string;
  up: boolean;
  /** Cancels the timeout that runs while this end doesn't hear the other. */
  cancelTimeout?: (() => void) | null;
};

/** A TCP connection between two weavers, with the end that dialled and the end that accepted. */
export type Link = {
  readonly dialer: LinkEnd;
  readonly acceptor: LinkEnd;
  /** UDP heartbeats work in both directions. */
  established: boolean;
};

/** The election of the first ring, as seen by the peer that runs it. */
export type Election = {
  /** How many peers must take part. It is fixed when the election starts. */
  readonly quorum: number;
  /** Everybody heard of so far. A restarted peer counts twice, as in weave. */
  readonly known: Set<Weaver>;
  /** A quorum is reached, and the ring is about to be made. */
  forming: boolean;
};

/** A callback that waits for the first ring. It gets true once there is one, or false if weave stops first. */
export type Waiter = (done: boolean) => void;

/** Weave's router process on a host: one run of the container `weave`. A restart makes a new one. */
export type Weaver = {
  readonly host: Host;
  readonly name: PeerName;
  readonly nickname: string;
  readonly version: string;
  readonly pid: number;
  readonly options: LaunchOptions;
  startedAt: Millis;
  /** When its flows, the forwarding rules cached in the kernel, were last deleted by a command. */
  flowsClearedAt?: Millis;
  running: boolean;
  /** Set by `docker update --restart=no`. */
  staysDown?: boolean;
  /** SIGSTOP: accepts connections but never answers. */
  hung: boolean;
  /** Set once `weave reset` has asked it to hand its addresses over. It allocates none from then on. */
  isShuttingDown?: boolean;
  exitCode: number;
  /** The peers that it was told to dial: at launch, plus `weave connect`, minus `weave forget`. */
  direct: string[];
  /** The state of its attempts to connect, by `IP:PORT`, for direct and discovered peers. */
  readonly targets: Map<string, Target>;
  readonly ends: Set<LinkEnd>;
  /** The other peers it knows, and since when each is unreachable; null while it is reachable. */
  readonly known: Map<Weaver, Millis | null>;
  /** How many of its connections have ended: `TerminationCount` in the report. */
  terminations: number;
  ring: Ring;
  election: Election | null;
  readonly waiters: Set<Waiter>;
  /** Allocated addresses, as numbers. */
  readonly allocated: number[];
  /** Cancels the timer of the next connection attempt. */
  cancelCheck: () => void;
};

/** Returns the name and nickname of a weaver, as a ring records them. */
export const seedOf = (weaver: Weaver): PeerRef => ({ name: weaver.name, nickname: weaver.nickname });

/** Formats a peer as weave does: `12:e0:96:5c:ff:26(h1)`. */
export const formatPeer = (weaver: Weaver): string => `${weaver.name}(${weaver.nickname})`;

/** Whether Docker starts the container again at boot. */
export const restartsAtBoot = ({ options, staysDown }: Weaver): boolean =>
  options.restarts === true && !staysDown;

/** Returns the weaver that runs on a host, even if it hangs. Null if there is none, or the host is down. */
export const runningWeaver = (host: Host): Weaver | null =>
  host.up && host.weaver?.running === true ? host.weaver : null;

/** Returns the opposite end of the same connection. */
export const otherEnd = (end: LinkEnd): LinkEnd =>
  end === end.link.dialer ? end.link.acceptor : end.link.dialer;

/** Whether a weaver runs and doesn't hang. */
export const isResponsive = (weaver: Weaver) => weaver.running && !weaver.hung;

/** Whether weave also dials the peers that it learns of from others. */
export const hasDiscovery = ({ options }: Weaver): boolean => !options.typed?.includes('--no-discovery');
