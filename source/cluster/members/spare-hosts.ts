import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isLive } from '../../weave/peer-report.ts';
import { addedHosts, type ClusterView } from '../cluster-view.ts';

/**
 * Returns the hosts of the config that could become peers. It leaves out one that was removed as dead, which must
 * be reset first, and one whose weave has links, such as a peer at its new address during a move.
 */
export const spareHosts = ({ outside, removed, change }: ClusterView): readonly HostAddress[] =>
  outside
    .filter((host) => !currentReport(host)?.connections.some(isLive))
    .map(({ peer }) => peer.address)
    .filter((id) => !addedHosts(change).includes(id) && !removed.some(({ address }) => address === id));
