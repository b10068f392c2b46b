import { currentReport } from '../../host/host-state.ts';
import { isLinked } from '../../weave/peer-report.ts';
import type { ClusterView } from '../cluster-view.ts';
import { hostDisplayName, nameWithAddress } from '../describe/peer-status.ts';
import { outsidersIn } from './queries.ts';

/**
 * Returns a line about the joining hosts, such as
 * `joining: h6 (10.0.0.16), linked with 5 of 5 peers`; null if there are none.
 */
export const describeJoining = (view: ClusterView): string | null => {
  const hosts = outsidersIn(view, 'joining');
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
