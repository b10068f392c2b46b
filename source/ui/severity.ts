import type { ClusterView } from '../cluster/cluster-view.ts';
import { describePeer, type Severity } from '../cluster/describe/peer-status.ts';
import type { HostAddress } from '../host/inventory.ts';

/**
 * Returns the severity in which a problem of these peers is shown. A warning is red if one of them is red in its row, so
 * that one fault has one colour.
 */
export const shownSeverity = (
  view: ClusterView,
  severity: Severity,
  ids: readonly HostAddress[],
): Severity =>
  severity === 'warning' &&
  view.peers.some(
    (peer) => peer.state !== 'ready' && ids.includes(peer.id) && describePeer(peer, view).tone === 'critical',
  )
    ? 'critical'
    : severity;
