import { memoize } from '../base/memoize.ts';
import type { Millis } from '../base/time.ts';
import type { HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { PeerState } from '../host/peer-state.ts';
import type { PeerName, Vote } from '../weave/peer-report.ts';
import type { Reported } from './ipam/owners.ts';
import type { AddressSpace, RingVersion } from './ipam/ring.ts';
import type { Differences, RingConflict } from './ipam/ring-conflicts.ts';
import type { LinkFault, PendingLinks, ReportedLinks } from './links.ts';
import type { Elsewhere } from './members/other-clusters.ts';
import type { PeerDirectory } from './members/peer-directory.ts';
import type { Removed, Returned } from './members/removed.ts';
import type { MissingLink } from './missing-links.ts';
import type { NotInConfig } from './rules/lists.ts';
import type { Result } from './rules/rule.ts';
import type { DriftKind } from './rules/same.ts';

/** A change that runs now, on any console. */
export type RunningChange = {
  readonly kind: string;
  /** What it does to its target, or to all peers in turn. */
  readonly effect?: 'adds' | 'removes' | 'resets' | 'restarts-all';
  readonly target: HostAddress | null;
  /** Whether its target is a peer, once the change has verified that. */
  readonly isPeer?: boolean;
};

/** Whether a change makes its target join or leave. The files of the peers then disagree about it for a while. */
export const changesMembers = (change: RunningChange | null | undefined): boolean =>
  change?.effect !== undefined && change.effect !== 'restarts-all';

/** A member of the cluster. */
export type PeerView = {
  readonly id: HostAddress;
  readonly host: HostState;
  readonly state: PeerState;
  /** As the peer reports them, or else the other peers; null if not known. */
  readonly nickname: string | null;
  readonly name: PeerName | null;
  readonly version: string | null;
  readonly links: { readonly established: number; readonly expected: number };
  /** What it says about the other peers; null if it gives no report. */
  readonly reported: ReportedLinks | null;
  readonly ipam: Vote & {
    /** Addresses that it owns; null if not known. */
    readonly owned: number | null;
    /** 0..1 of the range; null if not known, or if no addresses are allocated. */
    readonly share: number | null;
  };
  readonly drift: readonly DriftKind[];
  /** Peers whose report has this one in Router.Peers. */
  readonly seenBy: readonly HostAddress[];
};

/** The election that allocates the first addresses. Weave needs its quorum only once. */
export type IpamConsensus = Omit<Vote, 'phase'> & {
  readonly phase: 'ready' | 'idle' | 'awaiting-consensus' | 'priming' | 'split' | 'unknown';
};

/** How many peers see each other now. */
export type MeshMajority = {
  /** All that PEERS names, in the config here or not. */
  readonly configured: number;
  /** Size of the largest group. */
  readonly connected: number;
  readonly majority: number;
  /** Groups of peers that see each other, largest first. */
  readonly cliques: readonly (readonly HostAddress[])[];
  readonly answering: number;
  /** `lost` only if the reports prove it: silent peers may still see each other. */
  readonly standing: 'held' | 'lost' | 'unknown';
};

/** What the next view needs from this one, to tell how long something lasts. */
type Memory = {
  /** Members by the last readable files; null if there were none. */
  readonly members: ReadonlySet<HostAddress> | null;
  readonly directory: PeerDirectory;
  readonly pending: PendingLinks;
  readonly differences: Differences;
  /** While only some reports show that a peer came or went: the view before that. Events skip the views in between. */
  readonly settled?: ClusterView;
  /** While a change runs: the view before it. What the change hides is solved only if it is gone afterwards. */
  readonly beforeChange?: ClusterView;
};

/** All that is known of a cluster at one moment. Findings, checks and screens read only this. */
export type ClusterView = {
  readonly cluster: string;
  /** The options that name the cluster in a command. */
  readonly naming?: string;
  readonly at: Millis;
  readonly peers: readonly PeerView[];
  /** Of the members that answer. */
  readonly reports: readonly Reported[];
  readonly quorum: { readonly ipam: IpamConsensus; readonly mesh: MeshMajority };
  readonly space: AddressSpace;
  /** Rings that can never merge are in different clusters. */
  readonly clusters: readonly (readonly RingVersion[])[];
  readonly conflicts: readonly RingConflict[];
  readonly faults: readonly LinkFault[];
  readonly missingLinks: readonly MissingLink[];
  /** Results of `sameRules` for the members, by the id of the rule. */
  readonly results: ReadonlyMap<string, readonly Result[]>;
  /** Weave never ran on any host. */
  readonly isFresh: boolean;
  /** Hosts of the config that are one machine. */
  readonly duplicates: readonly (readonly HostAddress[])[];
  readonly missingInConfig: NotInConfig;
  /** Hosts of the config that are no members. */
  readonly outside: readonly HostState[];
  readonly elsewhere: Elsewhere;
  readonly change?: RunningChange | null;
  /** Peers that were removed as dead. */
  readonly removed: readonly Removed[];
  readonly returned: readonly Returned[];
  readonly memory: Memory;
};

export const allHosts = memoize(
  ({ peers, outside }: Pick<ClusterView, 'peers' | 'outside'>): readonly HostState[] => [
    ...peers.map(({ host }) => host),
    ...outside,
  ],
);

/** The IP range of the peers, even if none answers now. */
export const lastRange = ({ peers }: ClusterView): string | null =>
  peers.flatMap(({ host }) => host.lastReport?.report.ipam?.range || [])[0] ?? null;
