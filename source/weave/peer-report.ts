import { memoize } from '../base/memoize.ts';

/** As in `connection_maker.go` of weave's mesh. */
export const STATES = ['established', 'pending', 'connecting', 'retrying', 'failed', 'waiting'] as const;
type ConnectionState = (typeof STATES)[number] | 'unknown';

/** Error texts of weave 2.8.1 and its mesh. The first match counts. */
export const FAULTS = [
  ['ourself', /cannot connect to ourself/],
  ['seeded-apart', /IP allocation was seeded by different peers/],
  ['range-mismatch', /Incompatible IP allocation (?:ranges|subnets)/],
  ['ring-conflict', /Received update for IP range I own|Inconsistent entries for/],
  ['name-collision', /peer names collision/],
  ['password', /but peer requested an (?:un)?encrypted connection|Unable to decrypt|message authentication/],
  ['version', /version range \[?.*incompatible|incompatible with ours/],
  ['clock', /host clock skew/],
  ['duplicate', /Multiple connections to /],
  ['no-forwarders', /no working forwarders to /],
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
export type ConnectionFault = (typeof FAULTS)[number][0] | 'other';

/** A weave peer name: six hex pairs, or the value of `--name`. */
export type PeerName = string;

/** How reports refer to a peer. */
export type PeerRef = { readonly name: PeerName; readonly nickname: string };

/** A row of `weave status connections`. */
export type Connection = {
  /** `IP:PORT`. Inbound connections have ephemeral ports, so this doesn't identify a peer. */
  readonly address: string;
  readonly outbound: boolean;
  readonly state: ConnectionState;
  readonly info: string;
  /** The other end; null if weave doesn't name it, as after a failed dial. */
  readonly peer: PeerRef | null;
  readonly fault: ConnectionFault | null;
  /** Time of the next try as weave prints it, or `never`. */
  readonly retry: string | null;
};

/** A connection of another peer, known by gossip. */
type GossipLink = PeerRef & {
  readonly address: string;
  readonly outbound: boolean;
  readonly established: boolean;
};

/** An entry of Router.Peers. Short reports have neither `uid` nor `links`. */
export type KnownPeer = PeerRef & {
  /** Changes with each start of weave. A 64-bit number, so it is text. */
  readonly uid: string | null;
  readonly links: readonly GossipLink[] | null;
};

/** A range of addresses and its owner. */
export type RingEntry = {
  /** The first address. */
  readonly token: string;
  readonly size: number;
  readonly owner: PeerName;
  readonly nickname: string;
  /** Whether the reporting peer can reach the owner. */
  readonly known: boolean;
  readonly version: number;
};

/** The IP address manager of weave. */
export type IpamReport = {
  /** The election for the first addresses. */
  readonly paxos: { readonly elector: boolean; readonly known: number; readonly quorum: number } | null;
  readonly range: string;
  readonly rangeSize: number;
  /** Addresses that are in use on this peer; absent if weave doesn't say. */
  readonly activeIps?: number;
  readonly defaultSubnet: string;
  readonly entries: readonly RingEntry[];
  readonly pendingClaims: number;
  readonly pendingAllocates: number;
};

/** GET /report of a peer, as clean text. */
export type PeerReport = {
  readonly ready: boolean;
  readonly version: string;
  readonly name: PeerName;
  readonly nickname: string;
  readonly encryption: boolean | null;
  readonly targets: readonly string[];
  readonly connections: readonly Connection[];
  readonly peers: readonly KnownPeer[];
  readonly ipam: IpamReport | null;
};

export const ipamPhases = [
  'absent',
  'idle',
  'priming',
  'awaiting-consensus',
  'ready',
  'waiting-for-space',
  'owners-unreachable',
] as const;
type IpamPhase = (typeof ipamPhases)[number];

/** Decides in the same order as `weave status ipam`. */
export function ipamPhase({ ipam }: PeerReport): IpamPhase {
  if (!ipam) return 'absent';
  if (ipam.entries.length > 0) {
    if (!ipam.entries.some((entry) => entry.size > 0 && entry.known)) return 'owners-unreachable';
    return ipam.pendingAllocates > 0 ? 'waiting-for-space' : 'ready';
  }
  if (!ipam.paxos) return 'idle';
  return ipam.paxos.elector ? 'awaiting-consensus' : 'priming';
}

/** The phase of a peer. While it waits for a quorum: how many peers it needs, and counts. A restarted one counts twice. */
export type Vote = {
  readonly phase: IpamPhase | 'unknown';
  readonly quorum: number | null;
  readonly known: number | null;
};

export const voteOf = (report: PeerReport | null): Vote => {
  const phase = report === null ? 'unknown' : ipamPhase(report);
  const paxos = phase === 'awaiting-consensus' ? report?.ipam?.paxos : null;
  return { phase, quorum: paxos?.quorum ?? null, known: paxos?.known ?? null };
};

export const entriesOf = (report: PeerReport): readonly RingEntry[] => report.ipam?.entries ?? [];

/** How many addresses a peer owns by this report; without a name, how many anybody owns. */
export const ownedBy = (report: PeerReport, name?: PeerName): number =>
  entriesOf(report)
    .filter(({ owner }) => name === undefined || owner === name)
    .reduce((sum, { size }) => sum + size, 0);

export const hasRing = (report: PeerReport): boolean => entriesOf(report).length > 0;

// Checks ask these for every pair of peers.
const seenIn = memoize(({ peers }: PeerReport) => new Set(peers.map(({ name }) => name)));
export const linkedIn = memoize(({ connections }: PeerReport): ReadonlySet<PeerName> => {
  const linked = new Set<PeerName>();
  for (const { state, peer } of connections) if (state === 'established' && peer) linked.add(peer.name);
  return linked;
});

export const sees = (report: PeerReport, name: PeerName): boolean => seenIn(report).has(name);
export const isLinked = (report: PeerReport, name: PeerName): boolean => linkedIn(report).has(name);

/** The error of a connection. While weave dials again it shows the error of the last try, which may be long out of date. */
export const faultOf = ({ state, fault }: Connection): ConnectionFault | null =>
  state === 'retrying' ? null : fault;
export const hasFault = ({ connections }: PeerReport, fault: ConnectionFault): boolean =>
  connections.some((row) => faultOf(row) === fault);

export const areLinked = (a: PeerReport, b: PeerReport): boolean =>
  isLinked(a, b.name) && isLinked(b, a.name);
