import { memoize } from '../base/memoize.ts';
import type { Millis } from '../base/time.ts';
import type { HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { PeerState } from '../host/peer-state.ts';
import type { IpamStatus, PeerName } from '../weave/peer-report.ts';
import type { Identities } from './identity/identities.ts';
import type { HostReport } from './ipam/owners.ts';
import type { AddressSpace, RingVersion } from './ipam/ring.ts';
import type { RingConflict, RingDifferenceTimes } from './ipam/ring-conflicts.ts';
import type { LinkFault, ReportedLinks } from './link-states.ts';
import type { Decisions } from './members/decisions.ts';
import type { ForeignHosts } from './members/other-clusters.ts';
import type { RemovedPeer } from './members/removed-peers.ts';
import type { OutdatedMark, ReturnedPeer } from './members/returned-peers.ts';
import type { MissingLink } from './missing-links.ts';
import type { PendingLinks } from './pending-links.ts';
import type { DriftKind } from './rules/consistency-rules.ts';
import type { RuleResult } from './rules/rule.ts';
import type { TrafficTest } from './traffic/traffic-test.ts';

/** A change in progress, whether this console runs it or another one. */
export type RunningChange = {
  /** The id of its procedure, such as `add-peer`. */
  readonly kind: string;
  /** What it does to its target, or to all peers in turn. */
  readonly effect?: 'adds' | 'removes' | 'resets' | 'restarts-all';
  readonly target: HostAddress | null;
  /** The hosts that it adds besides what it does to its target. */
  readonly newHosts?: readonly HostAddress[];
  /** Whether its target is a peer, once the change has verified that. The new hosts are peers from then on. */
  readonly isPeer?: boolean;
};

/** The work of a change whose console is alive, as its lock record tells of it. */
export type Maintenance = {
  /** The id of its lock. */
  readonly id: string;
  /** The change and how far it has come, in the words that its operator sees. `position` may be empty. */
  readonly title: string;
  readonly position: string;
  readonly who: string;
  readonly reason: string;
  /** When the turn of `hosts` began, as ISO. */
  readonly since: string;
  /** The hosts that are in their turn, as the record calls them. Ask `hostsInMaintenance` who they are. */
  readonly hosts: 'all' | readonly string[];
  /** Whether the hosts' settings may differ because of it. */
  readonly edits: boolean;
  /** The title of the step that has failed, and waits for the operator. */
  readonly failedStep?: string;
};

/** Returns the hosts that a change is about: its target and its new hosts. */
export const changedHosts = (
  change: Pick<RunningChange, 'target' | 'newHosts'> | null | undefined,
): readonly HostAddress[] => {
  const { target = null, newHosts = [] } = change ?? {};
  return [...new Set(target === null ? newHosts : [target, ...newHosts])];
};

/** Returns the hosts that a change makes peers. */
export const addedHosts = (
  change: Pick<RunningChange, 'effect' | 'target' | 'newHosts'> | null | undefined,
): readonly HostAddress[] => (change?.effect === 'adds' ? changedHosts(change) : (change?.newHosts ?? []));

/**
 * Whether a change adds, removes or resets its target. The PEERS files may then disagree about that host for
 * a while.
 */
export const changesMembers = (change: RunningChange | null | undefined): boolean =>
  change?.effect !== undefined && change.effect !== 'restarts-all';

/** All that is known of one member of the cluster. */
export type PeerView = {
  readonly id: HostAddress;
  readonly host: HostState;
  readonly state: PeerState;
  /** Null if not known. Either may be a guess: `identities.peerOf` tells. */
  readonly nickname: string | null;
  readonly name: PeerName | null;
  readonly version: string | null;
  /** How many links to other members it has, and should have. */
  readonly links: { readonly established: number; readonly expected: number };
  /** The peers with which it has no direct link because neither dials the other, if there are any. */
  readonly indirect?: ReadonlySet<HostAddress>;
  /** What it says about the other peers; null if it gives no report. */
  readonly reported: ReportedLinks | null;
  readonly ipam: IpamStatus & {
    /** The number of addresses that it owns; null if not known. */
    readonly owned: number | null;
    /** Its share of the IP range, from 0 to 1; null if not known, or if no addresses are allocated. */
    readonly share: number | null;
  };
  /** The kinds of settings in which it differs from the other peers. */
  readonly drift: readonly DriftKind[];
  /** The peers whose report lists this one as part of the mesh, linked directly or not. */
  readonly seenBy: readonly HostAddress[];
};

/** The cluster-wide state of the election that first divides the addresses. Weave needs its quorum only this once. */
export type IpamConsensus = Omit<IpamStatus, 'phase'> & {
  readonly phase: 'ready' | 'idle' | 'awaiting-consensus' | 'priming' | 'split' | 'unknown';
};

/** How many peers see each other now, and whether they are a majority. */
export type MeshMajority = {
  /** The number of peers that PEERS names. */
  readonly configured: number;
  /** The size of the largest group of peers that see each other. */
  readonly connected: number;
  /** The number of peers that make a majority. */
  readonly majority: number;
  /** Groups of peers that see each other, largest first. */
  readonly cliques: readonly (readonly HostAddress[])[];
  /** The number of members that gave a report. */
  readonly answering: number;
  /**
   * Whether the largest group is a majority.
   * It is `lost` only if the reports prove it: silent peers may see each other.
   */
  readonly majorityState: 'held' | 'lost' | 'unknown';
};

/** The evidence that decides who has a row among the peers. */
export type Roster = {
  /** The members by PEERS alone. */
  readonly listed: ReadonlySet<HostAddress>;
  /** The hosts that were removed, even if a peer that has missed that still lists them. */
  readonly removed: ReadonlySet<HostAddress>;
  /** The hosts that are linked with the members, and are meant to be in no PEERS. */
  readonly observers: ReadonlySet<HostAddress>;
  readonly decisions: Decisions;
};

/** What the next view needs from this one, to tell how long something lasts. */
type Memory = {
  /** The members according to the last lists of peers that could be read; null if none ever could. */
  readonly members: ReadonlySet<HostAddress> | null;
  /** The links that each peer reports. */
  readonly links: ReadonlyMap<HostAddress, ReportedLinks>;
  /** The links that weave reports as pending: TCP works, and UDP has not answered yet. */
  readonly pending: PendingLinks;
  /** When each peer got a link, if that was only seconds ago. */
  readonly linkedAt: ReadonlyMap<HostAddress, Millis>;
  /** When each difference between the peers' versions of the ring was first seen. */
  readonly differences: RingDifferenceTimes;
  /** While only some reports show that a peer came or went: the view before that. Events skip the views in between. */
  readonly settled?: ClusterView;
  /**
   * While a change runs: the view before it. A finding that the change hides is solved only if it is gone afterwards.
   */
  readonly beforeChange?: ClusterView;
};

/**
 * The short label of each host, with the name that it stands for.
 * `isKept` marks labels that were held fixed while the set of hosts changed.
 */
export type HostLabels = ReadonlyMap<
  HostAddress,
  { readonly name: string; readonly label: string; readonly isKept?: true }
>;

/** All that is known of a cluster at one moment. Findings, checks and screens read only this. */
export type ClusterView = {
  readonly cluster: string;
  /** The command-line options that select the cluster, such as `--cluster prod`. */
  readonly naming?: string;
  /** Set in a view for people. Without it, as for JSON and metrics, texts have the full names of hosts. */
  readonly labels?: HostLabels;
  readonly at: Millis;
  readonly identities: Identities;
  /** Set while the logs that may tell who a missing host is are being read. */
  readonly awaitsRecords?: boolean;
  readonly roster: Roster;
  /** The members of the cluster, with its observers. */
  readonly peers: readonly PeerView[];
  /** The reports of the members that answer. */
  readonly reports: readonly HostReport[];
  readonly quorum: { readonly ipam: IpamConsensus; readonly mesh: MeshMajority };
  /** The IP range, and the peers' versions of the ring. */
  readonly space: AddressSpace;
  /** The versions of the ring, grouped so that those that can never merge are apart. Normally there is one group. */
  readonly clusters: readonly (readonly RingVersion[])[];
  /** The disagreements between rings by which two peers may hand out the same address. */
  readonly conflicts: readonly RingConflict[];
  /** The errors that the peers report for their connections. */
  readonly faults: readonly LinkFault[];
  readonly missingLinks: readonly MissingLink[];
  /** The results of `consistencyRules` for the members, by the id of the rule. */
  readonly results: ReadonlyMap<string, readonly RuleResult[]>;
  /** Whether the cluster is still to be created: weave never ran on any host. */
  readonly isFresh: boolean;
  /** Groups of hosts in the config that lead to the same machine. */
  readonly duplicates: readonly (readonly HostAddress[])[];
  /** The hosts that are not members. */
  readonly outside: readonly HostState[];
  /** The hosts of the config that belong to another cluster. */
  readonly elsewhere: ForeignHosts;
  readonly change?: RunningChange | null;
  readonly maintenance?: Maintenance;
  /** For a single reading: the change whose console holds the lock. It hides only what it will put right by itself. */
  readonly lockedChange?: RunningChange | null;
  /** For a single reading during a change: the hosts that it is adding to the lists of peers, or removing from them. */
  readonly relistedHosts?: readonly HostAddress[];
  /** The last traffic test from this machine. Its failures are findings until the next test. */
  readonly traffic?: TrafficTest;
  /** Peers that were removed as dead. */
  readonly removed: readonly RemovedPeer[];
  /** The removed peers that run again. */
  readonly returned: readonly ReturnedPeer[];
  /** The marks of peers that have joined again. They are in neither of the two lists above. */
  readonly outdatedMarks: readonly OutdatedMark[];
  readonly memory: Memory;
};

/** Returns the states of all hosts: first the members, then the others. */
export const allHosts = memoize(
  ({ peers, outside }: Pick<ClusterView, 'peers' | 'outside'>): readonly HostState[] => [
    ...peers.map(({ host }) => host),
    ...outside,
  ],
);

/** Returns the address range that the peers last reported, even if none answers now. */
export const lastKnownRange = ({ peers }: ClusterView): string | null =>
  peers.flatMap(({ host }) => host.lastReport?.report.ipam?.range || [])[0] ?? null;

/**
 * Returns the peer with the fewest links, because resetting it breaks the fewest.
 * In a tie it returns the last one, and without any `ids` an empty string.
 */
export const leastLinkedPeer = ({ peers }: Pick<ClusterView, 'peers'>, ids: readonly HostAddress[]) => {
  const linksOf = (id: HostAddress) => peers.find((peer) => peer.id === id)?.links.established ?? 0;
  return ids.toReversed().sort((a, b) => linksOf(a) - linksOf(b))[0] ?? '';
};
