import type { Millis } from '../base/time.ts';
import type { HostState } from '../host/host-state.ts';
import type { IdentityRecord } from '../host/identity-record.ts';
import type { HostAddress } from '../host/inventory.ts';
import { stateWithoutReport } from '../host/peer-state.ts';
import type { ClusterView, Maintenance, RunningChange } from './cluster-view.ts';
import { hostLabels } from './describe/labels.ts';
import { currentReports, type HostReport } from './ipam/owners.ts';
import { ipamConsensus, meshMajority } from './ipam/quorum.ts';
import { readAddressSpace, separateClusters } from './ipam/ring.ts';
import { findRingConflicts } from './ipam/ring-conflicts.ts';
import type { ReportedLinks } from './link-states.ts';
import { type ClassifiedHosts, classifyHosts } from './members/classify-hosts.ts';
import { isFresh } from './members/fresh-cluster.ts';
import { fixedPeers, isRefusalOfRemoved, isRemovedAddress } from './members/queries.ts';
import { findReturnedPeers, separateOutdatedMarks } from './members/returned-peers.ts';
import { findMissingLinks } from './missing-links.ts';
import { findIndirectPeers } from './partial-mesh.ts';
import { findConnectedGroups } from './partitions.ts';
import { buildPeerViews } from './peer-views.ts';
import { trackPendingLinks } from './pending-links.ts';
import { checkRules } from './rules/check-rules.ts';
import type { TrafficTest } from './traffic/traffic-test.ts';
import { trackNewLinks } from './transport.ts';
import { linksByPeer, reuseIfUnchanged, viewBeforeChange, viewBeforeDisagreement } from './view-memory.ts';

type Options = {
  readonly now: Millis;
  /** The view of the last refresh. It has what is remembered over time, and results that may be reused. */
  readonly previous?: ClusterView;
  readonly change?: RunningChange | null;
  readonly maintenance?: Maintenance;
  /** The command-line options that select the cluster, such as `--cluster prod`. */
  readonly naming?: string;
  readonly traffic?: TrafficTest;
  /** Who the hosts were, for those that can't say it now. */
  readonly records?: readonly IdentityRecord[];
  readonly awaitsRecords?: boolean;
  /** Gives the hosts labels. `frozen` keeps those of the previous view. */
  readonly labels?: 'current' | 'frozen';
};

/**
 * Builds the view of a cluster from the latest polls and readings of its hosts. It runs at each refresh, so it must be
 * fast.
 */
export function buildView(
  name: string,
  hosts: readonly HostState[],
  {
    now,
    previous,
    change = null,
    maintenance,
    naming = previous?.naming,
    traffic,
    labels,
    records,
    awaitsRecords,
  }: Options,
): ClusterView {
  const memory = previous?.memory;
  const target = change?.target ?? null;

  // `members` are the peers of this cluster, and `outside` all other hosts.
  // `elsewhere` are the hosts that belong to another cluster, and `ours` all that don't.
  const classified = classifyHosts(hosts, records, previous, change);
  const { identities, ours, members, outside, elsewhere, removed, roster, duplicates, knownMembers } =
    classified;

  // The links: who is connected to whom, according to the status report of each member's weave.
  const { directory } = identities;
  const reports = reuseIfUnchanged(currentReports(members), previous?.reports);
  const linksOfPeers = linksByPeer(reports, directory, memory?.links);
  const groups = findConnectedGroups(directory.ids, linksOfPeers, stoppedHosts(members));
  const faults = ownLinkFaults(linksOfPeers, classified);

  // The container addresses: whether the peers agree on the ring.
  const space = readAddressSpace(reports);
  const clusters = separateClusters(space.rings, groups, faults);
  const isSplit = isSeededApart(clusters, faults);
  const { conflicts, differences } = findRingConflicts(
    clusters,
    { hosts: members, directory, groups, now },
    memory?.differences,
  );

  // The configuration: rules such as that each host lists all peers.
  const results = checkRules(classified, reports, previous, change);

  // The state of each peer. Two peers are `indirect` if neither dials the other, so they need no direct link.
  const indirect = findIndirectPeers(members, linksOfPeers, directory);
  const missingLinks = findMissingLinks(reports, linksOfPeers, target, indirect);
  const peers = buildPeerViews(members, identities, linksOfPeers, indirect, {
    results,
    clusters,
    missingLinks,
  });
  const steadyHosts = withoutUnsteadyTarget(ours, target, reports);
  const removedHostAt = (address: string) =>
    isRemovedAddress(roster.decisions, address) ? (identities.hostOnRecord(address) ?? address) : null;
  const returned = findReturnedPeers(removed, reports, steadyHosts, removedHostAt);
  // Just after a peer came or went, the reports disagree. The last view on which they agreed is kept meanwhile.
  const settled = viewBeforeDisagreement(previous, peers, linksOfPeers, now);
  return {
    cluster: name,
    naming,
    labels: labels && hostLabels({ peers, outside }, previous?.labels, labels === 'frozen'),
    at: now,
    identities,
    awaitsRecords,
    roster,
    reports,
    peers,
    quorum: {
      ipam: ipamConsensus(peers, space, isSplit),
      mesh: meshMajority(fixedPeers({ peers, roster }), groups),
    },
    space,
    clusters,
    conflicts,
    faults,
    missingLinks,
    results,
    isFresh: isFresh(ours),
    duplicates,
    ...separateOutdatedMarks(removed, returned, reports, roster.decisions.logs.finished, directory.ids),
    outside,
    elsewhere,
    change,
    ...(maintenance && { maintenance }),
    traffic,
    memory: {
      members: knownMembers,
      links: linksOfPeers,
      pending: trackPendingLinks(members, linksOfPeers, memory?.pending),
      linkedAt: trackNewLinks(peers, previous, now),
      differences,
      settled,
      beforeChange: viewBeforeChange(previous, change),
    },
  };
}

function stoppedHosts(hosts: readonly HostState[]): ReadonlySet<HostAddress> {
  const stopped = hosts.filter((host) => stateWithoutReport(host) === 'stopped');
  return new Set(stopped.map(({ peer }) => peer.address));
}

/** Returns the failed links, except those to hosts of another cluster. `to` is null if the other end is no member. */
function ownLinkFaults(
  linksOfPeers: ReadonlyMap<HostAddress, ReportedLinks>,
  { elsewhere, roster, identities: { hostOf } }: ClassifiedHosts,
): ClusterView['faults'] {
  const isInOtherCluster = (address: string) => elsewhere.has(hostOf(address) ?? '');
  return [...linksOfPeers.values()]
    .flatMap((links) => links.faults)
    .filter((fault) => fault.to !== null || !isInOtherCluster(fault.address))
    .filter((fault) => !isRefusalOfRemoved(roster.decisions, fault));
}

/**
 * Whether peers got their first rings from different elections.
 * Such peers form separate clusters, which never merge.
 */
function isSeededApart(clusters: ClusterView['clusters'], faults: ClusterView['faults']): boolean {
  return clusters.length > 1 || faults.some(({ fault }) => fault === 'seeded-apart');
}

/** Leaves out the target of a change until it reports as a member: the change may itself start and stop weave there. */
function withoutUnsteadyTarget(
  hosts: readonly HostState[],
  target: HostAddress | null,
  reports: readonly HostReport[],
): readonly HostState[] {
  return hosts.filter(({ peer }) => peer.address !== target || reports.some(({ id }) => id === target));
}
