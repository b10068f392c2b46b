import { memoize } from '../../base/memoize.ts';
import { currentHost } from '../../host/host-state.ts';
import { isNotSetUp, runsWeave } from '../../host/peer-state.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';

/** Whether the last peer was removed: a removal is on record, weave runs nowhere, and no member is set up for it. */
export const isRetired = memoize((view: ClusterView): boolean => {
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
