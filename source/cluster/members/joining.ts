import { currentHost, currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { areLinked, isLinked } from '../../weave/peer-report.ts';
import { addedHosts, allHosts, type ClusterView } from '../cluster-view.ts';
import { hostDisplayName, nameWithAddress } from '../describe/peer-status.ts';
import { currentReports, groupByOwnership } from '../ipam/owners.ts';

/** Returns the hosts that a running change adds, and that don't count as members yet. */
export const joiningHosts = ({ outside, change }: ClusterView) =>
  outside.filter(({ peer }) => addedHosts(change).includes(peer.address));

/**
 * Returns a line about the joining hosts, such as
 * `joining: h6 (10.0.0.16), linked with 5 of 5 peers`; null if there are none.
 */
export const describeJoining = (view: ClusterView): string | null => {
  const hosts = joiningHosts(view);
  if (hosts.length === 0) return null;
  const names = hosts.map(({ peer }) =>
    hosts.length === 1 ? nameWithAddress(view, peer.address) : hostDisplayName(view, peer.address),
  );
  const linkCounts = hosts
    .map(currentReport)
    .map(
      (joinerReport) =>
        view.reports.filter(({ report }) => joinerReport && isLinked(report, joinerReport.name)).length,
    );
  return `joining: ${names.join(' ')}, linked with ${linkCounts.join(', ')} of ${view.peers.length} peers`;
};

/** Whether weave on a host is linked with a peer, and agrees with it on the addresses. PEERS may still lack the host. */
export function hasJoined(view: ClusterView, id: HostAddress): boolean {
  const own = currentReports(allHosts(view)).find((host) => host.id === id);
  if (own === undefined || view.removed.some(({ name }) => name === own.report.name)) return false;
  const linked = view.reports.filter((other) => other.id !== id && areLinked(own.report, other.report));
  return linked.length > 0 && groupByOwnership([own, ...linked]).sides.length === 1;
}

/** Returns the other members whose PEERS could be read, by whether it names this host. */
export function listingPeers({ peers, identities }: ClusterView, id: HostAddress) {
  const lists = peers.flatMap((peer) => {
    const list = peer.id === id ? null : launchPeers(currentHost(peer.host).facts);
    return list ? { id: peer.id, isListed: list.some((entry) => identities.hostOf(entry) === id) } : [];
  });
  const where = (wanted: boolean) => lists.flatMap((list) => (list.isListed === wanted ? list.id : []));
  return { listing: where(true), lacking: where(false) };
}
