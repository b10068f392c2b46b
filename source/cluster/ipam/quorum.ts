import { majorityOf } from '../../base/majority.ts';
import { currentReport } from '../../host/host-state.ts';
import { linkedPeerNames } from '../../weave/peer-report.ts';
import type { ClusterView, IpamConsensus, MeshMajority, PeerView } from '../cluster-view.ts';
import { findPrimingPeer } from './election.ts';
import type { AddressSpace } from './ring.ts';
import { isProvenConflict } from './ring-conflicts.ts';

/**
 * Returns the cluster-wide state of the election that `weave prime` holds to divide the addresses.
 * If several peers wait for a quorum, the figures are those of the one that lacks the fewest peers.
 */
export function ipamConsensus(
  peers: readonly PeerView[],
  space: AddressSpace,
  isSplit: boolean,
): IpamConsensus {
  const withoutCounts = (phase: IpamConsensus['phase']): IpamConsensus => ({
    phase,
    quorum: null,
    known: null,
  });
  if (peers.every(({ ipam }) => ipam.phase === 'unknown' || ipam.phase === 'absent'))
    return withoutCounts('unknown');
  if (isSplit) return withoutCounts('split');
  if (space.rings.length > 0) return withoutCounts('ready');
  const primingPeer = findPrimingPeer({ peers });
  const { phase, quorum = null, known = null } = peers.find(({ id }) => id === primingPeer)?.ipam ?? {};
  return phase === 'awaiting-consensus' || phase === 'priming'
    ? { phase, quorum, known }
    : withoutCounts('idle');
}

/** The headline for a proven address conflict. */
export const ADDRESS_CONFLICT = 'ADDRESS CONFLICT';

/** Whether it is proven that two peers hand out the same addresses. */
export const hasAddressConflict = ({ conflicts, faults, returned }: ClusterView): boolean =>
  faults.some(({ fault }) => fault === 'ring-conflict') ||
  conflicts.some(isProvenConflict) ||
  returned.some(({ isStale }) => isStale);

/** Returns a headline if two containers can or may get the same address; null if there is no sign of that. */
export const describeAddressConflict = (view: ClusterView): string | null => {
  if (hasAddressConflict(view)) return ADDRESS_CONFLICT;
  return view.conflicts.length > 0 ? 'possible address conflict' : null;
};

/**
 * Returns the majority as screens show it, which differs from `quorum.mesh` only during a replacement.
 * While a peer is replaced, the new host counts as soon as it is linked, and from then on the old one counts only
 * while it is linked, too. For checks the members stay the same until the change is over.
 */
export function shownMajority({ quorum: { mesh }, change, outside, peers }: ClusterView): MeshMajority {
  // A replacement is a change that removes its target and has a new host.
  const newHost = outside.find(
    ({ peer }) => change?.effect === 'removes' && change.newHosts?.includes(peer.address),
  );
  const report = newHost && currentReport(newHost);
  if (!report) return mesh;
  const [largestGroup = []] = mesh.cliques;
  const staying = peers.filter(({ id }) => id !== change?.target && largestGroup.includes(id));
  const links = linkedPeerNames(report);
  if (!staying.every(({ name }) => name !== null && links.has(name))) return mesh;
  const replaced = peers.find(({ id }) => id === change?.target);
  const connected = mesh.connected + 1;
  const hasOldPeerLeft = replaced !== undefined && !largestGroup.includes(replaced.id);
  const configured = hasOldPeerLeft ? mesh.configured : mesh.configured + 1;
  const majority = majorityOf(configured);
  const majorityState = connected >= majority ? 'held' : mesh.majorityState;
  return { ...mesh, connected, configured, majority, majorityState };
}

/**
 * Counts the non-members that have a link to a group.
 * It goes by links, since weave lists a lost peer for some seconds.
 */
const countLinkedNonMembers = (group: readonly string[], peers: readonly PeerView[]): number => {
  const members = new Set(peers.map(({ name }) => name));
  const reports = peers
    .filter(({ id }) => group.includes(id))
    .flatMap(({ host }) => currentReport(host) ?? []);
  const linked = reports.flatMap((report) => [...linkedPeerNames(report)]);
  return new Set(linked.filter((name) => !members.has(name))).size;
};

/**
 * Works out whether a majority of the peers see each other. `cliques` are the groups of members that are known to.
 * `notInConfig` counts the non-members: peers that the hosts' PEERS lists name, but this console's config lacks. They
 * are never polled, so they count for a group only if one of its members reports a link to them.
 */
export function meshMajority(
  peers: readonly PeerView[],
  cliques: readonly (readonly string[])[],
  notInConfig: number,
): MeshMajority {
  const groups = cliques.map((group) => {
    const nonMembers = notInConfig === 0 ? 0 : Math.min(notInConfig, countLinkedNonMembers(group, peers));
    return { nonMembers, size: group.length + nonMembers };
  });
  const connected = Math.max(0, ...groups.map(({ size }) => size));
  const configured = peers.length + notInConfig;
  const majority = majorityOf(configured);
  const answering = peers.filter(({ reported }) => reported !== null).length;
  const grouped = new Set(cliques.flat());
  const silentPeers = peers.filter(
    ({ id, reported, state }) => reported === null && state !== 'stopped' && !grouped.has(id),
  );
  // The majority is lost only if the best case misses it too. In that case, either the silent peers that somebody sees
  // belong to the largest group, or all silent peers form a group of their own with the remaining non-members.
  const sizeIfJoined = connected + silentPeers.filter(({ seenBy }) => seenBy.length > 0).length;
  const otherNonMembers = notInConfig - Math.max(0, ...groups.map(({ nonMembers }) => nonMembers));
  const sizeIfSeparate = silentPeers.length + otherNonMembers;
  const largestPossibleGroup = Math.max(sizeIfJoined, sizeIfSeparate);
  let majorityState: MeshMajority['majorityState'] = 'unknown';
  if (connected >= majority) majorityState = 'held';
  else if (largestPossibleGroup < majority) majorityState = 'lost';
  return { configured, connected, majority, cliques, answering, majorityState };
}
