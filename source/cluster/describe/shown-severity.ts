import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { describePeer } from './peer-status.ts';

/**
 * Returns the severity in which a problem of these peers is shown; without `ids`, of any peers.
 * A warning is red if one of them is red in its row, so that one fault has one colour.
 */
export const shownSeverity = <Tone extends string>(
  view: ClusterView,
  tone: Tone,
  ids?: readonly HostAddress[],
): Tone | 'critical' => {
  if (tone !== 'warning') return tone;
  const peers = ids ? view.peers.filter(({ id }) => ids.includes(id)) : view.peers;
  const hasCriticalPeer = peers.some((peer) => describePeer(peer, view).tone === 'critical');
  return hasCriticalPeer ? 'critical' : tone;
};
