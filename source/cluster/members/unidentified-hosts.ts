import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';

// PEERS is the list of peers with which each host launches weave. It may have a host by another address than the config
// does, for example if SSH and weave use different networks. Only the host itself can tell that both are its own.

const hasNeverAnswered = ({ lastReading, lastReport }: HostState): boolean =>
  lastReading === null && lastReport === null;

/**
 * Returns the hosts of the config that have never answered, and that match no entry of PEERS. An entry that seems to be
 * missing from the config may be one of them, so adding it could list a host twice.
 */
export const findUnidentifiedHosts = (view: ClusterView): readonly HostAddress[] => {
  const unlistedMembers = view.peers
    .filter(({ id }) => view.missingInConfig.unlistedMembers.includes(id))
    .map(({ host }) => host);
  return [...unlistedMembers, ...view.outside].filter(hasNeverAnswered).map(({ peer }) => peer.address);
};
