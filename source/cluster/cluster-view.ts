import type { Millis } from './connection-problem.ts';
import type { Finding } from './findings.ts';
import type { HostState } from './host-state.ts';
import type { PeerId } from './inventory.ts';
import type { PendingLinks, ReportedLinks } from './links.ts';
import type { RunningChange } from './members.ts';
import type { Elsewhere } from './other-clusters.ts';
import type { PeerDirectory } from './peer-directory.ts';
import type { IpamPhase, PeerName, RingEntry } from './peer-report.ts';
import type { Removed } from './removed.ts';

/** State of a peer in `status --json`. `describePeer` has the words for people. */
export type PeerState =
  /** not polled yet */
  | 'unseen'
  /** SSH doesn't work, so the state of weave is unknown */
  | 'silent'
  /** SSH works, and weave runs but doesn't answer */
  | 'hung'
  /** SSH works, and weave doesn't run */
  | 'stopped'
  /** something answers that isn't weave */
  | 'garbled'
  /** links are missing, or IPAM isn't ready */
  | 'degraded'
  /** not primed */
  | 'idle'
  /** waiting for quorum */
  | 'waiting'
  | 'ready';

/** State of a link as one of its ends reports it. */
export type LinkState = 'established' | 'pending' | 'connecting' | 'retrying' | 'failed' | 'none' | 'unknown';

/** What differs from the other peers, as `status --json` calls it. */
export type DriftKind =
  | 'peers'
  | 'settings'
  | 'unit'
  | 'boot'
  | 'version'
  | 'range'
  | 'encryption'
  | 'targets'
  | 'clock';

/** A member of the cluster. */
export type PeerView = {
  readonly id: PeerId;
  readonly host: HostState;
  readonly state: PeerState;
  /** As the peer reports them, or else the other peers; null if not known. */
  readonly nickname: string | null;
  readonly name: PeerName | null;
  readonly version: string | null;
  readonly links: { readonly established: number; readonly expected: number };
  /** What it says about the other peers; null if it gives no report. */
  readonly reported: ReportedLinks | null;
  readonly ipam: {
    readonly phase: IpamPhase | 'unknown';
    readonly quorum: number | null;
    readonly known: number | null;
    /** Addresses that it owns; null if not known. */
    readonly owned: number | null;
    /** 0..1 of the range; null if not known, or if no addresses are allocated. */
    readonly share: number | null;
  };
  readonly drift: readonly DriftKind[];
  /** It was removed, and runs again with its old data. */
  readonly returned?: true;
  /** Peers whose report has this one in Router.Peers. */
  readonly seenBy: readonly PeerId[];
};

/** The election that allocates the first addresses. Weave needs its quorum only once. */
export type IpamConsensus = {
  readonly phase: 'ready' | 'idle' | 'awaiting-consensus' | 'priming' | 'split' | 'unknown';
  /** As reported by a peer in an election; else null. */
  readonly quorum: number | null;
  readonly known: number | null;
};

/** How many peers see each other now. */
export type MeshMajority = {
  /** All that PEERS names, in the config here or not. */
  readonly configured: number;
  /** Size of the largest group. */
  readonly connected: number;
  readonly majority: number;
  /** Groups of peers that see each other, largest first. */
  readonly cliques: readonly (readonly PeerId[])[];
  readonly answering: number;
  /** `lost` only if the reports prove it: silent peers may still see each other. */
  readonly standing: 'held' | 'lost' | 'unknown';
};

/** An owner of addresses. */
export type Share = {
  readonly name: PeerName;
  readonly nickname: string;
  readonly size: number;
  /** 0..1 of the range. */
  readonly share: number;
  /** False if no peer can reach the owner. */
  readonly known: boolean;
};

/** One version of the address allocation (weave's ring), and the peers that hold it. */
export type RingVersion = {
  readonly key: string;
  readonly observers: readonly PeerId[];
  readonly shares: readonly Share[];
  readonly entries: readonly Omit<RingEntry, 'known'>[];
};

export type AddressSpace = {
  readonly range: string | null;
  readonly rangeSize: number | null;
  /** The version that most peers hold comes first. More than one for longer than gossip takes is an alarm. */
  readonly rings: readonly RingVersion[];
};

/** What the next view needs from this one, to tell how long something lasts. */
export type Memory = {
  /** Members by the last readable files; null if there were none. */
  readonly members: ReadonlySet<PeerId> | null;
  readonly directory: PeerDirectory;
  readonly pending: PendingLinks;
  /** When each difference between ring versions was first seen. */
  readonly differences: ReadonlyMap<string, Millis>;
  /** When each finding was first seen, by its title. */
  readonly found: ReadonlyMap<string, Millis>;
  /** Whom each peer was linked with at any time. */
  readonly everLinked: ReadonlyMap<PeerId, ReadonlySet<PeerId>>;
};

/** All that is known of a cluster at one moment. Screens, `status` and checks read only this. */
export type ClusterView = {
  readonly cluster: string;
  readonly peers: readonly PeerView[];
  readonly quorum: { readonly ipam: IpamConsensus; readonly mesh: MeshMajority };
  readonly space: AddressSpace;
  readonly findings: readonly Finding[];
  /** Hosts of the config that are no members. */
  readonly outside: readonly HostState[];
  readonly elsewhere: Elsewhere;
  readonly change?: RunningChange | null;
  /** Peers that were removed as dead. */
  readonly removed: readonly Removed[];
  readonly memory: Memory;
};
