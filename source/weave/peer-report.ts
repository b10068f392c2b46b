import { memoize } from '../base/memoize.ts';

/** The states of a connection, as in `connection_maker.go` of weave's mesh. */
export const CONNECTION_STATES = [
  'established',
  'pending',
  'connecting',
  'retrying',
  'failed',
  'waiting',
] as const;
type ConnectionState = (typeof CONNECTION_STATES)[number] | 'unknown';

/** The kinds of connection errors, each with the texts by which weave 2.8.1 reports it. The first match counts. */
export const FAULT_PATTERNS = [
  ['ourself', /cannot connect to ourself/],
  ['seeded-apart', /IP allocation was seeded by different peers/],
  ['range-mismatch', /Incompatible IP allocation (?:ranges|subnets)/],
  ['ring-conflict', /Received update for IP range I own|Inconsistent entries for|which I think I own/],
  [
    'bad-ring',
    /Merge of incoming data causes|reporting too much free space|Ring not sorted|Token (?:appears twice|is out of range)/,
  ],
  ['name-collision', /peer names collision/],
  ['password', /but peer requested an (?:un)?encrypted connection|Unable to decrypt|message authentication/],
  ['version', /version range \[?.*incompatible|incompatible with ours/],
  ['clock', /host clock skew/],
  ['duplicate', /Multiple connections to /],
  ['no-forwarders', /no working forwarders to |waiting for UDP heartbeat/],
  ['no-overlay', /no overlays in common/],
  ['no-files', /too many open files/],
  ['no-source', /bind: cannot assign requested address/],
  ['limit', /Connection limit reached/],
  ['not-weave', /remote protocol header not recognised|Bad encryption flag/],
  ['flavour', /Peer name flavour mismatch/],
  ['too-large', /message exceeds maximum size/],
  ['refused', /connection refused/],
  [
    'no-route',
    /no route to host|network is unreachable|host is down|operation not permitted|connect: permission denied/,
  ],
  ['timeout', /i\/o timeout|timed out|deadline exceeded/],
  ['reset', /connection reset by peer|broken pipe|\bEOF\b/],
  ['unresolvable', /no such host|server misbehaving|lookup \S+/],
] as const;
/** The kind of error for which a connection between two peers failed. */
export type ConnectionFault = (typeof FAULT_PATTERNS)[number][0] | 'other';

/**
 * The errors with which weave gives a link up over a network that works, and that have nothing to do with passwords
 * or addresses.
 */
export const OWN_FAULTS: readonly ConnectionFault[] = [
  'limit',
  'bad-ring',
  'no-overlay',
  'no-files',
  'no-source',
  'not-weave',
  'flavour',
  'too-large',
];

/** A weave peer name: six hex pairs, or the value of `--name`. */
export type PeerName = string;

/** The name and nickname by which reports refer to a peer. */
export type PeerRef = { readonly name: PeerName; readonly nickname: string };

/** How one end of an established link sends the packets of containers: through the kernel, or through user space. */
export type Transport = {
  readonly name: 'fastdp' | 'sleeve';
  readonly isEncrypted: boolean;
  readonly mtu: number | null;
};

/** A flow of fast datapath: the kernel sends frames from this MAC address through VXLAN to these IP addresses. */
export type Flow = { readonly mac: string; readonly tunnels: readonly string[] };

/** A row of `weave status connections`. */
export type Connection = {
  /** `IP:PORT`. Inbound connections have ephemeral ports, so this doesn't identify a peer. */
  readonly address: string;
  readonly outbound: boolean;
  readonly state: ConnectionState;
  /** Weave's text about the connection: the peer at the other end, or the error. */
  readonly info: string;
  /** The other end; null if weave doesn't name it, as after a failed dial. */
  readonly peer: PeerRef | null;
  /** The kind of the error in `info`; null if there is none. */
  readonly fault: ConnectionFault | null;
  /** Time of the next try as weave prints it, or `never`. */
  readonly retry: string | null;
  readonly transport?: Transport;
};

/** A connection of another peer, known by gossip. */
type GossipLink = PeerRef & {
  readonly address: string;
  readonly outbound: boolean;
  readonly established: boolean;
};

/** A peer that the reporting peer knows: an entry of Router.Peers. Short reports have neither `uid` nor `links`. */
export type KnownPeer = PeerRef & {
  /** An id that changes with each start of weave. It is a 64-bit number, so it is kept as text. */
  readonly uid: string | null;
  /** The connections of that peer. */
  readonly links: readonly GossipLink[] | null;
};

/** An entry of the ring: a range of addresses and the peer that owns it. */
export type RingEntry = {
  /** The first address of the range. */
  readonly token: string;
  readonly size: number;
  readonly owner: PeerName;
  readonly nickname: string;
  /** Whether the reporting peer can reach the owner. */
  readonly known: boolean;
  /** A counter that rises with each change of the entry. */
  readonly version: number;
};

/** The state of weave's IP address manager (IPAM) on one peer. */
export type IpamReport = {
  /** The election that first divides the range: whether this peer leads it, and how many peers it knows and needs. */
  readonly paxos: { readonly elector: boolean; readonly known: number; readonly quorum: number } | null;
  readonly range: string;
  readonly rangeSize: number;
  /** Addresses that are in use on this peer; absent if weave doesn't say. */
  readonly activeIps?: number;
  readonly defaultSubnet: string;
  /** The ring; empty until the cluster is primed. */
  readonly entries: readonly RingEntry[];
  /** The numbers of requests that wait: for a particular address, and for any free address. */
  readonly pendingClaims: number;
  readonly pendingAllocates: number;
  /** Who waits for an address, and in which subnet. `id` is that of a container, unless weave's plugin has asked. */
  readonly waits?: readonly { readonly id: string | null; readonly subnet: string | null }[];
};

/** The status that a peer returns for GET /report. All its texts are safe to print. */
export type PeerReport = {
  readonly ready: boolean;
  readonly version: string;
  readonly name: PeerName;
  readonly nickname: string;
  /** Whether the peer encrypts its connections; null if the report doesn't say. */
  readonly encryption: boolean | null;
  /** Set if it dials only its `targets`, and not the peers that it learns of. */
  readonly hasNoDiscovery?: true;
  /** The addresses that the peer dials: those of `weave launch`, as changed by `weave connect` and `forget`. */
  readonly targets: readonly string[];
  readonly connections: readonly Connection[];
  /** All peers that it knows, directly or by gossip, including itself. */
  readonly peers: readonly KnownPeer[];
  /** Null if weave runs without address allocation. */
  readonly ipam: IpamReport | null;
  /** Whether the peer can use fast datapath; a snapshot may lack it. */
  readonly hasFastdp?: boolean;
  /** Its flows to other peers, only while it `usesSleeveAnyway`. */
  readonly flows?: readonly Flow[];
};

/** Whether a peer that could send through the kernel (fastdp) has a link that goes through user space (sleeve). */
export const usesSleeveAnyway = (report: PeerReport | null): boolean =>
  report?.hasFastdp === true && report.connections.some(({ transport }) => transport?.name === 'sleeve');

/** The phases of address allocation on a peer. */
export const ipamPhases = [
  'absent', // Weave runs without IPAM.
  'idle', // Nobody has run `weave prime`, which starts the election.
  'priming', // Another peer leads the election.
  'awaiting-consensus', // This peer leads the election, and waits for a quorum.
  'ready', // It has a ring.
  'waiting-for-space', // It has a ring, but requests wait for a free address.
  'owners-unreachable', // It has a ring, but reaches no peer that owns addresses.
] as const;
type IpamPhase = (typeof ipamPhases)[number];

/** Returns the phase of address allocation on a peer. It decides in the same order as `weave status ipam`. */
export function ipamPhase({ ipam }: PeerReport): IpamPhase {
  if (!ipam) return 'absent';
  if (ipam.entries.length > 0) {
    if (!ipam.entries.some((entry) => entry.size > 0 && entry.known)) return 'owners-unreachable';
    return ipam.pendingAllocates > 0 ? 'waiting-for-space' : 'ready';
  }
  if (!ipam.paxos) return 'idle';
  return ipam.paxos.elector ? 'awaiting-consensus' : 'priming';
}

/**
 * The IPAM phase of a peer. While it waits for a quorum, `quorum` is the number of peers that it needs, and `known` the
 * number that it has counted. Weave counts a restarted peer twice.
 */
export type IpamStatus = {
  readonly phase: IpamPhase | 'unknown';
  readonly quorum: number | null;
  readonly known: number | null;
};

/** Returns the IPAM phase and the quorum figures in a report. Without a report the phase is `unknown`. */
export const ipamStatus = (report: PeerReport | null): IpamStatus => {
  const phase = report === null ? 'unknown' : ipamPhase(report);
  const paxos = phase === 'awaiting-consensus' ? report?.ipam?.paxos : null;
  return { phase, quorum: paxos?.quorum ?? null, known: paxos?.known ?? null };
};

/** Returns the ring in a report; empty if the peer has none. */
export const ringEntries = (report: PeerReport): readonly RingEntry[] => report.ipam?.entries ?? [];

/**
 * Whether two rings are equal apart from the versions of their entries, which rise whenever a container starts or
 * stops.
 */
export const differOnlyInVersions = (a: readonly RingEntry[], b: readonly RingEntry[]): boolean =>
  a.length === b.length &&
  a.every((entry, at) => {
    const other = b[at];
    return (
      entry === other ||
      (entry.token === other?.token &&
        entry.size === other.size &&
        entry.owner === other.owner &&
        entry.nickname === other.nickname &&
        entry.known === other.known)
    );
  });

/** Returns how many addresses the named peer owns by this report. Without a name, it counts those of all owners. */
export const countOwnedAddresses = (report: PeerReport, name?: PeerName): number =>
  ringEntries(report)
    .filter(({ owner }) => name === undefined || owner === name)
    .reduce((sum, { size }) => sum + size, 0);

/** Whether the reporting peer has a ring. A peer gets one by prime, or when it joins. */
export const hasRing = (report: PeerReport): boolean => ringEntries(report).length > 0;

// These two are cached, because checks use them for every pair of peers.
const knownPeerNames = memoize(({ peers }: PeerReport) => new Set(peers.map(({ name }) => name)));
/** Returns the names of the peers to which the reporting peer has an established connection. */
export const linkedPeerNames = memoize(({ connections }: PeerReport): ReadonlySet<PeerName> => {
  const linked = new Set<PeerName>();
  for (const { state, peer } of connections) if (state === 'established' && peer) linked.add(peer.name);
  return linked;
});

/** Whether the reporting peer knows the named peer, directly or through other peers. */
export const seesPeer = (report: PeerReport, name: PeerName): boolean => knownPeerNames(report).has(name);
/** Whether the reporting peer has an established connection to the named peer. */
export const isLinked = (report: PeerReport, name: PeerName): boolean => linkedPeerNames(report).has(name);

/** Whether a connection has got past its handshake. */
export const isLive = ({ state }: Connection): boolean => state === 'established' || state === 'pending';

/**
 * Returns the error of a connection; null while weave retries, because it then shows an error that may be long out
 * of date.
 */
export const currentFault = ({ state, fault }: Connection): ConnectionFault | null =>
  state === 'retrying' ? null : fault;
/** Whether any connection of the peer currently fails with this kind of error. */
export const hasFault = ({ connections }: PeerReport, fault: ConnectionFault): boolean =>
  connections.some((row) => currentFault(row) === fault);

/** Whether both peers report an established connection to each other. */
export const areLinked = (a: PeerReport, b: PeerReport): boolean =>
  isLinked(a, b.name) && isLinked(b, a.name);
