import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isLinked } from '../../weave/peer-report.ts';
import { addedHosts, type ClusterView } from '../cluster-view.ts';
import { hostDisplayName, nameWithAddress } from '../describe/peer-status.ts';

/**
 * Returns the hosts that a running change adds and that don't count as members yet, each with the number of peers that
 * report a link to it (`links`).
 */
export const joiningHosts = ({
  change,
  outside,
  reports,
}: ClusterView): readonly { readonly id: HostAddress; readonly links: number }[] =>
  outside
    .filter(({ peer }) => addedHosts(change).includes(peer.address))
    .map((host) => {
      const name = currentReport(host)?.name;
      const linked = reports.filter(({ report }) => name !== undefined && isLinked(report, name));
      return { id: host.peer.address, links: linked.length };
    });

/** Returns a line such as `joining: h6 (10.0.0.16), linked with 5 of 5 peers`; null if no host is being added. */
export const describeJoining = (view: ClusterView): string | null => {
  const hosts = joiningHosts(view);
  const names = hosts.map(({ id }) => (hosts.length === 1 ? nameWithAddress : hostDisplayName)(view, id));
  return hosts.length === 0
    ? null
    : `joining: ${names.join(' ')}, linked with ${hosts.map(({ links }) => links).join(', ')} of ${view.peers.length} peers`;
};
