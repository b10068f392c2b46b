import { memoize } from '../base/memoize.ts';
import { currentReport, type HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { stateFromReport, stateWithoutReport } from '../host/peer-state.ts';
import { upgradeProgress } from '../host/release.ts';
import { ipamStatus, type PeerName } from '../weave/peer-report.ts';
import type { ClusterView, PeerView } from './cluster-view.ts';
import { isWaitPassing } from './containers/waits.ts';
import type { PeerDirectory } from './identity/directory.ts';
import type { Identities } from './identity/identities.ts';
import type { RingVersion } from './ipam/ring.ts';
import type { ReportedLinks } from './link-states.ts';
import type { IndirectPeers } from './partial-mesh.ts';
import { driftRules } from './rules/consistency-rules.ts';
import { hostsInState } from './rules/rule.ts';

/** Builds the view of each member: its state, its links, its share of the addresses, and the settings that differ. */
export function buildPeerViews(
  members: readonly HostState[],
  { directory, peerOf }: Identities,
  reported: ReadonlyMap<HostAddress, ReportedLinks>,
  indirect: IndirectPeers,
  { results, clusters, missingLinks }: Pick<ClusterView, 'results' | 'clusters' | 'missingLinks'>,
): readonly PeerView[] {
  const hostsByDriftKind = findDrift(members, results);
  const atFault = new Set(missingLinks.flatMap((link) => link.atFault));
  return members.map((host): PeerView => {
    const id = host.peer.address;
    const report = currentReport(host);
    const reportedLinks = reported.get(id) ?? null;
    const linkCounts = countLinks(id, members.length, directory, reported, indirect);
    const ref = directory.refs.get(id);
    // What a host calls itself is better than a guess.
    const refOrGuess = ref ?? (host.lastReading ? null : peerOf(id));
    const ring = ringForPeer(id, refOrGuess?.name, clusters);
    const share = shareInRing(ring, refOrGuess?.name, Boolean(ref));
    const driftKinds = hostsByDriftKind.filter(({ hosts }) => hosts.includes(id)).map(({ kind }) => kind);
    return {
      id,
      host,
      state: report
        ? stateFromReport(report, !atFault.has(id), isWaitPassing(host))
        : (stateWithoutReport(host) ?? 'unseen'),
      nickname: refOrGuess?.nickname || null,
      name: ref?.name ?? null,
      version: (report ?? host.lastReport?.report)?.version || null,
      links: linkCounts,
      indirect: indirect.get(id),
      reported: reportedLinks,
      ipam: { ...ipamStatus(report), owned: share?.size ?? null, share: share?.share ?? null },
      drift: [...new Set(driftKinds)],
      seenBy: seenByPeer(reported, directory).get(id) ?? [],
    };
  });
}

/** Returns, for each kind of setting, the hosts on which it differs. Versions are meant to differ during an upgrade. */
function findDrift(members: readonly HostState[], results: ClusterView['results']) {
  const isUpgrading = upgradeProgress(members.flatMap(({ lastReport }) => lastReport?.report ?? [])) !== null;
  return driftRules
    .filter(({ kind }) => kind !== 'version' || !isUpgrading)
    .map(({ rule, kind }) => ({ kind, hosts: hostsInState(results.get(rule.id), 'problem') }));
}

/** Counts the links that a peer has, and those that it should have. */
function countLinks(
  id: HostAddress,
  memberCount: number,
  directory: PeerDirectory,
  reported: ReadonlyMap<HostAddress, ReportedLinks>,
  indirect: IndirectPeers,
): PeerView['links'] {
  // For a peer without a report, the other ends of its links are counted.
  const linkedPeers =
    reported.get(id)?.established ??
    directory.ids.filter((other) => reported.get(other)?.states.get(id) === 'established');
  // A link is expected to every other member, except where neither of the two dials the other (`indirect`).
  const otherMembers = memberCount - 1;
  const expected = otherMembers - (indirect.get(id)?.size ?? 0);
  return { established: linkedPeers.length, expected };
}

/**
 * Returns the ring that most peers hold. If the peers form separate clusters, it returns the ring of the peer's own
 * cluster.
 */
function ringForPeer(
  id: HostAddress,
  name: PeerName | undefined,
  clusters: readonly (readonly RingVersion[])[],
): RingVersion | undefined {
  const rings = clusters.flat();
  if (clusters.length < 2) return rings[0];
  return (
    rings.find(({ reporters }) => reporters.includes(id)) ??
    rings.find(({ shares }) => shares.some((owner) => owner.name === name))
  );
}

/** Returns a peer's share of the addresses; undefined if not known. A peer that the ring doesn't list owns nothing. */
function shareInRing(ring: RingVersion | undefined, peerName: PeerName | undefined, isNameCertain: boolean) {
  const listedShare = ring?.shares.find(({ name }) => name === peerName);
  return listedShare ?? (ring && isNameCertain ? { size: 0, share: 0 } : undefined);
}

/** Returns, for each peer, the other peers that see it. */
const seenByPeer = memoize((reported: ReadonlyMap<HostAddress, ReportedLinks>, { ids }: PeerDirectory) => {
  const seenBy = new Map(ids.map((id): [HostAddress, HostAddress[]] => [id, []]));
  for (const [other, { sees }] of reported)
    for (const id of sees) if (id !== other) seenBy.get(id)?.push(other);
  return seenBy;
});
