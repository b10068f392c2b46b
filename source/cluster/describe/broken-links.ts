import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { isInMaintenance } from '../maintenance.ts';
import { renderForView } from './names.ts';
import { displayName } from './peer-status.ts';

/**
 * Returns for each peer the peers to which one end reports no established link.
 * Two peers without a report have no entry, nor has one in maintenance.
 */
function brokenPairs(view: ClusterView): Map<HostAddress, Set<HostAddress>> {
  const peers = view.peers.filter(({ id }) => !isInMaintenance(view, id));
  const pairs = new Map(peers.map(({ id }) => [id, new Set<HostAddress>()]));
  for (const { id, reported, links, indirect } of peers) {
    if (reported === null || links.established >= links.expected) continue;
    for (const { id: other } of peers)
      if (other !== id && !indirect?.has(other) && reported.states.get(other) !== 'established') {
        pairs.get(id)?.add(other);
        pairs.get(other)?.add(id);
      }
  }
  return pairs;
}

/**
 * Returns sentences that name each pair of peers without a link once.
 * The peer that lacks the most links comes first, so a dead peer of a hundred is one sentence.
 */
export const describeBrokenLinks = memoize((view: ClusterView): readonly string[] => {
  const pairs = brokenPairs(view);
  const worstFirst = [...pairs].sort(([, a], [, b]) => b.size - a.size);
  return worstFirst.flatMap(([id, unlinkedIds]) => {
    if (unlinkedIds.size === 0) return [];
    // This sentence covers these pairs, so they are removed from the peers that come later.
    for (const other of unlinkedIds) pairs.get(other)?.delete(id);
    const unlinkedPeers = view.peers.filter((peer) => unlinkedIds.has(peer.id));
    const isAlone = unlinkedPeers.length > 1 && unlinkedPeers.length === view.peers.length - 1;
    const partners = isAlone ? 'any peer' : renderForView(view, listHosts(unlinkedPeers));
    return `${displayName(view, id)} has no link to ${partners}.`;
  });
});
