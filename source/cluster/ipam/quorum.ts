import { majorityOf } from '../../base/majority.ts';
import { currentReport } from '../../host/host-state.ts';
import { linkedPeerNames } from '../../weave/peer-report.ts';
import type { ClusterView, IpamConsensus, MeshMajority, PeerView } from '../cluster-view.ts';
import { fixedPeers, leavingPeer } from '../members/queries.ts';
import { findPrimingPeer } from './election.ts';
import type { AddressSpace } from './ring.ts';
import { isProvenConflict } from './ring-conflicts.ts';

// Three verdicts on the whole cluster: whether the peers have agreed how to divide the containers' addresses (IPAM),
// whether two of them hand out the same addresses, and whether a majority of them is connected.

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
export const hasAddressConflict = ({
  conflicts,
  faults,
  returned: removedButRunning,
}: ClusterView): boolean =>
  faults.some(({ fault }) => fault === 'ring-conflict') ||
  conflicts.some(isProvenConflict) ||
  removedButRunning.some(({ data }) => data === 'stale');

/** Returns a headline if two containers can or may get the same address; null if there is no sign of that. */
export const describeAddressConflict = (view: ClusterView): string | null => {
  if (hasAddressConflict(view)) return ADDRESS_CONFLICT;
  return view.conflicts.length > 0 ? 'possible address conflict' : null;
};

/**
 * Returns the majority for display. Unlike `quorum.mesh`, which checks and the lock use, it leaves out a peer that has
 * left, and counts the one that replaces it.
 */
export function shownMajority(view: ClusterView): MeshMajority {
  const { quorum } = view;
  const peers = fixedPeers(view);
  const withNewHost = majorityWithNewHost(view);
  const leaving = leavingPeer(view);
  if (withNewHost !== quorum.mesh || leaving === undefined || peers.length === 1) return withNewHost;
  return meshMajority(
    peers.filter((peer) => peer !== leaving),
    quorum.mesh.cliques,
  );
}

/**
 * The new host of a replacement is not a member yet, but is counted once it is linked. A cluster of three then shows
 * 4 of 4 connected, and 3 of 3 when the old peer has left.
 */
function majorityWithNewHost({
  quorum: { mesh },
  change,
  outside: hostsOutsideCluster,
  peers,
}: ClusterView): MeshMajority {
  // A replacement is a change that removes its target and has a new host.
  const newHost = hostsOutsideCluster.find(
    ({ peer }) => change?.effect === 'removes' && change.newHosts?.includes(peer.address),
  );
  const report = newHost && currentReport(newHost);
  if (!report) return mesh;

  const [largestGroup = []] = mesh.cliques;
  const staying = peers.filter(({ id }) => id !== change?.target && largestGroup.includes(id));
  const links = linkedPeerNames(report);
  const isNewHostLinked = staying.every(({ name }) => name !== null && links.has(name));
  if (!isNewHostLinked) return mesh;

  const replaced = peers.find(({ id }) => id === change?.target);
  const connected = mesh.connected + 1;
  const hasOldPeerLeft = replaced !== undefined && !largestGroup.includes(replaced.id);
  const configured = hasOldPeerLeft ? mesh.configured : mesh.configured + 1;
  const majority = majorityOf(configured);
  const majorityState = connected >= majority ? 'held' : mesh.majorityState;
  return { ...mesh, connected, configured, majority, majorityState };
}

/** Works out whether a majority of the peers is connected. `cliques` are the groups of members that see each other. */
export function meshMajority(
  peers: readonly PeerView[],
  cliques: readonly (readonly string[])[],
): MeshMajority {
  const counted = new Set(peers.map(({ id }) => id));
  const connected = Math.max(0, ...cliques.map((group) => group.filter((id) => counted.has(id)).length));
  const configured = peers.length;
  const majority = majorityOf(configured);
  const answering = peers.filter(({ reported }) => reported !== null).length;

  const grouped = new Set(cliques.flat());
  const silentPeers = peers.filter(
    ({ id, reported, state }) => reported === null && state !== 'stopped' && !grouped.has(id),
  );
  // Peers that don't answer us may still be connected, so the majority is `lost` only if both best cases fall short.
  // First case: every silent peer that another peer sees belongs to the largest group.
  const sizeIfJoined = connected + silentPeers.filter(({ seenBy }) => seenBy.length > 0).length;
  // Second case: all silent peers form a group of their own.
  const largestPossibleGroup = Math.max(sizeIfJoined, silentPeers.length);

  let majorityState: MeshMajority['majorityState'] = 'unknown';
  if (connected >= majority) majorityState = 'held';
  else if (largestPossibleGroup < majority) majorityState = 'lost';
  return { configured, connected, majority, cliques, answering, majorityState };
}
