import { memoize } from '../../base/memoize.ts';
import { currentHost } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isNotSetUp, runsWeave } from '../../host/peer-state.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';

/**
 * Whether no host of the view is a peer any more: a removal is on record, weave runs nowhere, and no member is set up for
 * it. A removed host no longer learns of its cluster, so that may be retired, or live on without these hosts.
 */
export const areAllRemoved = memoize((view: ClusterView): boolean => {
  const { byHost } = view.roster.decisions;
  if (allHosts(view).some((host) => runsWeave(host) && !view.elsewhere.has(host.peer.address))) return false;
  const isOut = view.peers.every(({ id, host }) => {
    const seen = currentHost(host);
    const wasRemovedAsDead = seen.facts === null && byHost.get(id)?.intent === 'leave';
    return isNotSetUp(seen) || seen.unit?.load === 'not-found' || wasRemovedAsDead;
  });
  return (
    isOut && [...byHost.values()].some(({ intent, ending }) => intent === 'leave' && ending === 'finished')
  );
});

/** Returns the hosts outside the view whose last record is a finished `add`. */
export function addedElsewhere(view: ClusterView): readonly HostAddress[] {
  const watched = allHosts(view).map(({ peer }) => peer.address);
  return [...view.roster.decisions.byHost.values()].flatMap(({ host, intent, state }) =>
    intent === 'join' && state === 'finished' && !watched.includes(host) ? host : [],
  );
}
