import { memoize } from '../base/memoize.ts';
import { haveSameFields } from '../base/same-fields.ts';
import type { Millis } from '../base/time.ts';
import { currentReport, type HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { stateFromReport, stateWithoutReport } from '../host/peer-state.ts';
import { upgradeProgress } from '../host/release.ts';
import { ipamStatus, type PeerName } from '../weave/peer-report.ts';
import { differsOnlyInUsage } from '../weave/report-summary.ts';
import {
  allHosts,
  type ClusterView,
  changedHosts,
  changesMembers,
  type PeerView,
  type RunningChange,
} from './cluster-view.ts';
import { isWaitPassing } from './containers.ts';
import { hostLabels } from './describe/labels.ts';
import { currentReports, type HostReport } from './ipam/owners.ts';
import { ipamConsensus, meshMajority } from './ipam/quorum.ts';
import { type RingVersion, readAddressSpace, separateClusters } from './ipam/ring.ts';
import { findRingConflicts } from './ipam/ring-conflicts.ts';
import {
  findConnectedGroups,
  hasOneSidedLink,
  type ReportedLinks,
  reportedLinks,
  trackPendingLinks,
} from './link-states.ts';
import { createEntryResolver } from './members/entry-resolver.ts';
import { findMembers, isFresh } from './members/members.ts';
import { findNewcomers, overruleNewcomers } from './members/newcomers.ts';
import { findForeignHosts } from './members/other-clusters.ts';
import { buildPeerDirectory, type PeerDirectory } from './members/peer-directory.ts';
import { findRemovedPeers, findReturnedPeers } from './members/removed-peers.ts';
import { findMissingLinks } from './missing-links.ts';
import { findIndirectPeers, type IndirectPeers } from './partial-mesh.ts';
import { clockRule, consistencyRules, driftRules, startAtBootRule } from './rules/consistency-rules.ts';
import { passwordInUseRule } from './rules/password-rules.ts';
import { findUnconfiguredPeers } from './rules/peer-list-rules.ts';
import { createRuleContext, hostsInState, type Rule } from './rules/rule.ts';
import type { TrafficTest } from './traffic/traffic-test.ts';
import { trackNewLinks } from './transport.ts';
import { dropUntrustedAnswers } from './trusted-hosts.ts';

type Options = {
  readonly now: Millis;
  /** The view of the last refresh. It has what is remembered over time, and results that may be reused. */
  readonly previous?: ClusterView;
  readonly change?: RunningChange | null;
  /** The command-line options that select the cluster, such as `--cluster prod`. */
  readonly naming?: string;
  readonly traffic?: TrafficTest;
  /** Gives the hosts labels. `frozen` keeps those of the previous view. */
  readonly labels?: 'current' | 'frozen';
};

/** How long the timeline of events waits for both ends of a link to report the same state. */
const SETTLING_TIME: Millis = 10_000;

/** Rules that judge each host by itself, not by the majority. */
const PER_HOST_RULES: readonly Rule[] = [startAtBootRule, passwordInUseRule];

/**
 * Sorts the hosts of the config in two ways:
 * - `members` are the peers of this cluster, and `outside` are all other hosts.
 * - `elsewhere` belong to another cluster, and `ours` are all other hosts.
 *
 * `hostOf` finds the host that an entry of PEERS (the list of peers on each host) stands for.
 */
function classifyHosts(
  hosts: readonly HostState[],
  previous: ClusterView | undefined,
  change: RunningChange | null,
) {
  const { hosts: trusted, duplicates } = dropUntrustedAnswers(hosts);
  const hostOf = createEntryResolver(trusted);
  const elsewhere = findForeignHosts(trusted, hostOf);
  const ours = trusted.filter(({ peer }) => !elsewhere.has(peer.address));
  const removed = findRemovedPeers(ours, hostOf).filter(({ address }) => !elsewhere.has(address));
  const listed = findMembers(ours, hostOf, removed, previous?.memory.members ?? null, change);
  const members = ours.filter(({ peer }) => listed.members.has(peer.address));
  const outside = trusted.filter(
    ({ peer }) => elsewhere.has(peer.address) || !listed.members.has(peer.address),
  );
  return { hostOf, ours, members, outside, elsewhere, removed, duplicates, knownMembers: listed.known };
}

/** Checks the consistency rules on the members. It reuses the previous results while the hosts answer the same. */
function checkRules(
  { hostOf, ours, members, outside }: ReturnType<typeof classifyHosts>,
  { ids }: PeerDirectory,
  reports: readonly HostReport[],
  previous: ClusterView | undefined,
  change: RunningChange | null,
): Pick<ClusterView, 'results' | 'missingInConfig'> {
  // A host that joins or leaves differs for a while, so rules know nothing about it.
  const changing = changesMembers(change) ? changedHosts(change) : [];
  const stable = members.filter(({ peer }) => !changing.includes(peer.address));
  const context = createRuleContext(stable, hostOf, changing);
  // Most rules take the majority to be right. Peers that have not joined yet must not outvote those that have.
  const newcomers = findNewcomers(reports);
  const reusableView =
    previous?.change === change && haveSameAnswers(previous, members, outside) ? previous : undefined;

  const resultsOf = (rule: Rule) => {
    // Clocks drift even if nothing else changes.
    const earlier = rule === clockRule ? undefined : reusableView?.results.get(rule.id);
    if (earlier) return earlier;
    const results = rule.check(context, ids);
    return PER_HOST_RULES.includes(rule) ? results : overruleNewcomers(results, newcomers);
  };
  // While the cluster is still to be created (`isFresh`), it is no fault that weave doesn't start at boot.
  const rules = consistencyRules.filter((rule) => rule !== startAtBootRule || !isFresh(ours));
  return {
    results: new Map(rules.map((rule) => [rule.id, resultsOf(rule)])),
    missingInConfig: reusableView?.missingInConfig ?? findUnconfiguredPeers(context, ids),
  };
}

/**
 * Returns the last view before the reports began to disagree about a link, as they do just after a peer came or went.
 * Returns undefined if they agree, or after `SETTLING_TIME`.
 */
function viewBeforeDisagreement(
  previous: ClusterView | undefined,
  peers: readonly PeerView[],
  reported: ReadonlyMap<HostAddress, ReportedLinks>,
  now: Millis,
): ClusterView | undefined {
  const settled = previous?.memory.settled ?? previous;
  if (settled === undefined) return undefined;
  const isRecent = now - settled.at < SETTLING_TIME;
  const lacksLinks = peers.some(({ links }) => links.established < links.expected);
  return isRecent && lacksLinks && hasOneSidedLink(reported) ? settled : undefined;
}

/** Returns the last view before the running change began; undefined if none runs. */
function viewBeforeChange(previous: ClusterView | undefined, change: RunningChange | null) {
  if (change === null) return undefined;
  return previous?.change ? previous.memory.beforeChange : previous;
}

/**
 * Builds the view of a cluster from the latest polls and readings of its hosts. It runs at each refresh, so it must be
 * fast.
 */
export function buildView(
  name: string,
  hosts: readonly HostState[],
  { now, previous, change = null, naming = previous?.naming, traffic, labels }: Options,
): ClusterView {
  const memory = previous?.memory;
  const target = change?.target ?? null;

  const classified = classifyHosts(hosts, previous, change);
  const { hostOf, ours, members, outside, elsewhere, removed, duplicates, knownMembers } = classified;

  const directory = buildPeerDirectory(members, memory?.directory);
  const reports = reuseIfUnchanged(currentReports(members), previous?.reports);
  const reported = linksByPeer(reports, directory, memory?.links);
  const stopped = members
    .filter((host) => stateWithoutReport(host) === 'stopped')
    .map(({ peer }) => peer.address);
  const groups = findConnectedGroups(directory.ids, reported, new Set(stopped));
  // A failed link to a host of another cluster is no fault of this one. `to` is null if the other end is no member.
  const isInOtherCluster = (address: string) => elsewhere.has(hostOf(address) ?? '');
  const faults = [...reported.values()]
    .flatMap((links) => links.faults)
    .filter((fault) => fault.to !== null || !isInOtherCluster(fault.address));

  // A ring is weave's table of which peer owns which addresses. Each peer reports its own copy.
  // Peers whose first rings came from different elections are "seeded apart": separate clusters, which never merge.
  const space = readAddressSpace(reports);
  const clusters = separateClusters(space.rings, groups, faults);
  const isSplit = clusters.length > 1 || faults.some(({ fault }) => fault === 'seeded-apart');
  const { conflicts, differences } = findRingConflicts(
    clusters,
    { hosts: members, directory, groups, now },
    memory?.differences,
  );

  const { results, missingInConfig } = checkRules(classified, directory, reports, previous, change);

  const indirect = findIndirectPeers(members, reported, directory);
  const missingLinks = findMissingLinks(reports, reported, target, indirect);
  const peers = buildPeerViews(members, directory, reported, indirect, { results, clusters, missingLinks });
  // These hosts are searched for removed peers that have returned. A change may itself start and stop weave on its
  // target, so that host counts only once it reports as a member.
  const steadyHosts = ours.filter(
    ({ peer }) => peer.address !== target || reports.some(({ id }) => id === target),
  );
  const settled = viewBeforeDisagreement(previous, peers, reported, now);
  return {
    cluster: name,
    naming,
    labels: labels && hostLabels({ peers, outside }, previous?.labels, labels === 'frozen'),
    at: now,
    reports,
    peers,
    quorum: {
      ipam: ipamConsensus(peers, space, isSplit),
      mesh: meshMajority(peers, groups, missingInConfig.count),
    },
    space,
    clusters,
    conflicts,
    faults,
    missingLinks,
    results,
    isFresh: isFresh(ours),
    duplicates,
    missingInConfig,
    removed,
    returned: findReturnedPeers(removed, reports, steadyHosts),
    outside,
    elsewhere,
    change,
    traffic,
    memory: {
      members: knownMembers,
      directory,
      links: reported,
      pending: trackPendingLinks(members, reported, memory?.pending),
      linkedAt: trackNewLinks(peers, previous, now),
      differences,
      settled,
      beforeChange: viewBeforeChange(previous, change),
    },
  };
}

/**
 * Whether two states of a host have the same answers, apart from its containers and their addresses, which no rule
 * reads.
 */
const isSameForRules = (before: HostState | undefined, now: HostState): boolean => {
  if (before?.peer !== now.peer || before.reading?.kind !== now.reading?.kind) return false;
  const oldFacts = before.lastReading?.facts;
  const newFacts = now.lastReading?.facts;
  return (
    (oldFacts && newFacts ? haveSameFields(oldFacts, newFacts, 'containers') : oldFacts === newFacts) &&
    differsOnlyInUsage(currentReport(before), currentReport(now)) &&
    differsOnlyInUsage(before.lastReport?.report, now.lastReport?.report)
  );
};

/** Whether the rules would say the same about these hosts as in an earlier view. */
const haveSameAnswers = (
  view: ClusterView,
  members: readonly HostState[],
  outside: readonly HostState[],
): boolean => {
  const before = allHosts(view);
  const now = [...members, ...outside];
  return (
    members.length === view.peers.length &&
    before.length === now.length &&
    now.every((host, at) => isSameForRules(before[at], host))
  );
};

/** Returns the earlier list if no report changed, so that what was cached for it stays valid. */
const reuseIfUnchanged = (
  reports: readonly HostReport[],
  before: readonly HostReport[] = [],
): readonly HostReport[] => {
  if (reports.length !== before.length) return reports;
  const isUnchanged = reports.every(
    ({ id, report }, at) => before[at]?.id === id && before[at].report === report,
  );
  return isUnchanged ? before : reports;
};

/**
 * Returns the links that each peer reports.
 * If none changed it returns `before`, so that what was cached for it stays valid.
 */
const linksByPeer = (
  reports: readonly HostReport[],
  directory: PeerDirectory,
  before: ReadonlyMap<HostAddress, ReportedLinks> | undefined,
): ReadonlyMap<HostAddress, ReportedLinks> => {
  const links = reports.map(({ id, report }) => [id, reportedLinks(report, id, directory)] as const);
  const isUnchanged =
    before?.size === links.length && links.every(([id, peerLinks]) => before.get(id) === peerLinks);
  return isUnchanged ? before : new Map(links);
};

/** Returns, for each peer, the other peers that see it. */
const observersByPeer = memoize(
  (reported: ReadonlyMap<HostAddress, ReportedLinks>, { ids }: PeerDirectory) => {
    const seenBy = new Map(ids.map((id): [HostAddress, HostAddress[]] => [id, []]));
    for (const [other, { sees }] of reported)
      for (const id of sees) if (id !== other) seenBy.get(id)?.push(other);
    return seenBy;
  },
);

/** Builds the view of each member: its state, its links, its share of the addresses, and the settings that differ. */
function buildPeerViews(
  members: readonly HostState[],
  directory: PeerDirectory,
  reported: ReadonlyMap<HostAddress, ReportedLinks>,
  indirect: IndirectPeers,
  { results, clusters, missingLinks }: Pick<ClusterView, 'results' | 'clusters' | 'missingLinks'>,
): readonly PeerView[] {
  const isUpgrading = upgradeProgress(members.flatMap(({ lastReport }) => lastReport?.report ?? [])) !== null;

  const atFault = new Set(missingLinks.flatMap((link) => link.atFault));
  // Versions are meant to differ during an upgrade.
  const differing = driftRules
    .filter(({ kind }) => kind !== 'version' || !isUpgrading)
    .map(({ rule, kind }) => ({ kind, hosts: hostsInState(results.get(rule.id), 'problem') }));
  return members.map((host): PeerView => {
    const id = host.peer.address;
    const report = currentReport(host);
    const links = reported.get(id) ?? null;
    // For a peer without a report, the other ends of its links are counted.
    const linkedPeers =
      links?.established ??
      directory.ids.filter((other) => reported.get(other)?.states.get(id) === 'established');
    // A link is expected to every other member, except where neither of the two dials the other (`indirect`).
    const otherMembers = members.length - 1;
    const expected = otherMembers - (indirect.get(id)?.size ?? 0);
    // A ref is weave's name and nickname for a peer.
    const ref = directory.refs.get(id);
    const refOrGuess = directory.likely?.id === id ? directory.likely.ref : ref;
    const ring = ringForPeer(id, refOrGuess?.name, clusters);
    const listedShare = ring?.shares.find(({ name }) => name === refOrGuess?.name);
    // A peer that the ring doesn't list owns nothing. Without a ring or a certain peer name, its share is not known.
    const share = listedShare ?? (ring && ref ? { size: 0, share: 0 } : undefined);
    const driftKinds = differing.filter(({ hosts }) => hosts.includes(id)).map(({ kind }) => kind);
    return {
      id,
      host,
      state: report
        ? stateFromReport(report, !atFault.has(id), isWaitPassing(host))
        : (stateWithoutReport(host) ?? 'unseen'),
      nickname: refOrGuess?.nickname || null,
      name: ref?.name ?? null,
      version: (report ?? host.lastReport?.report)?.version || null,
      links: { established: linkedPeers.length, expected },
      indirect: indirect.get(id),
      reported: links,
      ipam: { ...ipamStatus(report), owned: share?.size ?? null, share: share?.share ?? null },
      drift: [...new Set(driftKinds)],
      seenBy: observersByPeer(reported, directory).get(id) ?? [],
    };
  });
}

/**
 * Returns the ring that most peers hold.
 * If clusters were seeded apart, it returns the ring of the peer's own cluster.
 */
function ringForPeer(
  id: HostAddress,
  name: PeerName | undefined,
  clusters: readonly (readonly RingVersion[])[],
): RingVersion | undefined {
  const rings = clusters.flat();
  if (clusters.length < 2) return rings[0];
  return (
    rings.find(({ observers }) => observers.includes(id)) ??
    rings.find(({ shares }) => shares.some((owner) => owner.name === name))
  );
}
