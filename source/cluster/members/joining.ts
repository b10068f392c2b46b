import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isLinked } from '../../weave/peer-report.ts';
import type { ClusterView } from '../cluster-view.ts';
import { nameWithAddress } from '../describe/peer-status.ts';

/**
 * Returns the host that a running change adds, with the number of peers that report a link to it (`links`). Returns null
 * if no host is being added, or once the host counts as a member.
 */
export const joiningHost = ({
  change,
  outside,
  reports,
}: ClusterView): { readonly id: HostAddress; readonly links: number } | null => {
  const host =
    change?.effect === 'adds' ? outside.find(({ peer }) => peer.address === change.target) : undefined;
  if (host === undefined) return null;
  const name = currentReport(host)?.name;
  const { length: links } = reports.filter(({ report }) => name !== undefined && isLinked(report, name));
  return { id: host.peer.address, links };
};

/** Returns a line such as `joining: h6 (10.0.0.16), linked with 5 of 5 peers`; null if no host is being added. */
export const describeJoining = (view: ClusterView): string | null => {
  const host = joiningHost(view);
  return (
    host &&
    `joining: ${nameWithAddress(view, host.id)}, linked with ${host.links} of ${view.peers.length} peers`
  );
};
