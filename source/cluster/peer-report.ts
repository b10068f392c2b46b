import { memoize } from './memoize.ts';
/** A weave peer name: six hex pairs, or the value of `--name`. */
export type PeerName = string;

/** How reports refer to a peer. */
export type PeerRef = { readonly name: PeerName; readonly nickname: string };

/** The states in `connection_maker.go` of weave's mesh; `unknown` for any other word. */
export type ConnectionState =
  | 'established'
  | 'pending'
  | 'connecting'
  | 'retrying'
  | 'failed'
  | 'waiting'
  | 'unknown';

/** Why there is no connection. `connection-info.ts` has the texts of weave. */
export type ConnectionFault =
  | 'ourself'
  | 'refused'
  | 'timeout'
  | 'no-route'
  | 'reset'
  | 'seeded-apart'
  | 'range-mismatch'
  | 'name-collision'
  | 'password'
  | 'version'
  | 'clock'
  | 'no-forwarders'
  | 'duplicate'
  | 'ring-conflict'
  | 'unresolvable'
  | 'limit'
  | 'not-weave'
  | 'flavour'
  | 'too-large'
  | 'other';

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

export type IpamPhase =
  | 'absent'
  | 'idle'
  | 'priming'
  | 'awaiting-consensus'
  | 'ready'
  | 'waiting-for-space'
  | 'owners-unreachable';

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

export const entriesOf = (report: PeerReport): readonly RingEntry[] => report.ipam?.entries ?? [];

/** How many addresses a peer owns by this report; without a name, how many anybody owns. */
export const ownedBy = (report: PeerReport, name?: PeerName): number =>
  entriesOf(report)
    .filter(({ owner }) => name === undefined || owner === name)
    .reduce((sum, { size }) => sum + size, 0);

export const hasRing = (report: PeerReport): boolean => entriesOf(report).length > 0;

// Checks ask these for every pair of peers.
const seenIn = memoize(({ peers }: PeerReport) => new Set(peers.map(({ name }) => name)));
const linkedIn = memoize(
  ({ connections }: PeerReport) =>
    new Set(connections.map(({ state, peer }) => state === 'established' && peer?.name)),
);

export const sees = (report: PeerReport, name: PeerName): boolean => seenIn(report).has(name);
export const isLinked = (report: PeerReport, name: PeerName): boolean => linkedIn(report).has(name);
export const hasFault = ({ connections }: PeerReport, fault: ConnectionFault): boolean =>
  connections.some((row) => row.fault === fault);

export const areLinked = (a: PeerReport, b: PeerReport): boolean =>
  isLinked(a, b.name) && isLinked(b, a.name);
