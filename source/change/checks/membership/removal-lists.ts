import { listEntryFor } from '../../../cluster/members/list-entries.ts';
import { isGone, undecidedPeers } from '../../../cluster/members/queries.ts';
import { listingPeers } from '../../../cluster/members/signs.ts';
import { stageOf } from '../../../cluster/members/stages.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { changeState, type SavedState } from '../../saved-state.ts';
import type { CheckContext } from '../check.ts';
import { firstPeerList, hostPeerList, lookUpHost, resolvePeerList } from '../host-lookup.ts';

// What PEERS must be after a removal, and in which hosts the lists may differ.

/**
 * Returns the PEERS list for the remaining hosts `ids`: the current list without `removed`, plus any host
 * that it omits.
 */
const peerListWithout = (
  context: CheckContext,
  ids: readonly HostAddress[],
  removed: HostAddress,
): readonly string[] => {
  // A removal adds an undecided host to no list, and it may turn out to be no member while the change runs.
  const settled = ids.filter((id) => !undecidedPeers(context.view).includes(id));
  const list = firstPeerList(context, settled.length > 0 ? settled : ids);
  const hosts = resolvePeerList(context, list);
  // The list may omit the host that it was read from.
  const missing = settled.filter((id) => !hosts.includes(id)).map((id) => listEntryFor(context.view, id));
  return [...list.filter((_, index) => hosts[index] !== removed), ...missing];
};

/**
 * Returns the hosts in which the lists may differ during the removal of another. No sync can go first: it would lack a
 * majority while an earlier removal is in some PEERS, or would list a host again that is half removed.
 */
export function toleratedDrift(context: CheckContext, members: readonly HostAddress[], leaving: HostAddress) {
  const { view } = context;
  const listed = new Set(members.flatMap((id) => resolvePeerList(context, hostPeerList(context, id) ?? [])));
  const removed = [...listed].filter((id) => stageOf(view, id).stage === 'removed' && isGone(view, id));
  const partlyListed = members.filter((id) => listingPeers(view, id).lacking.length > 0);
  return [
    ...(lookUpHost(context, leaving).report === null ? removed : []),
    ...(undecidedPeers(view).includes(leaving) ? partlyListed : []),
  ].filter((id) => id !== leaving);
}

/** Returns, as saved state, the list that all remaining hosts must have after a removal; none if theirs may differ. */
export const savePeerListWithout = (
  context: CheckContext,
  ids: readonly HostAddress[],
  removed: HostAddress,
): SavedState =>
  toleratedDrift(context, ids, removed).length > 0
    ? {}
    : changeState.write({ peerList: peerListWithout(context, ids, removed) });
