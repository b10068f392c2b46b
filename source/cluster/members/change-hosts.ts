import { withoutDefaultPort } from '../../host/address.ts';
import type { HostAddress, HostConfig, Inventory } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';
import { withMeshPeers } from './mesh-peers.ts';

/**
 * Which hosts a change works with instead of only the members. `new`: all hosts of the config, to create a cluster.
 * `linked`: the members, plus the hosts that their reports list as links, as peers or as owners of addresses.
 */
export type MemberSelection = 'new' | 'linked';

/** Returns the hosts that a change works with: the members, unless `selection` names others. */
export const hostsForChange = (
  selection: MemberSelection | undefined,
  { hosts }: Pick<Inventory, 'hosts'>,
  view: ClusterView,
): readonly HostConfig[] => {
  if (selection === 'new') return hosts;
  const members = new Set(view.peers.map(({ id }) => id));
  const isInOtherCluster = (id: HostAddress) => view.elsewhere.has(id);
  const mayBeLinked = (id: HostAddress) =>
    !isInOtherCluster(id) && !view.removed.some(({ address }) => address === id);
  const candidates = allHosts(view).filter(
    ({ peer }) => members.has(peer.address) || (selection === 'linked' && mayBeLinked(peer.address)),
  );
  const ids =
    candidates.length > members.size ? withMeshPeers(candidates, view.identities.hostOf, members) : members;
  return candidates.map(({ peer }) => peer).filter(({ address }) => ids.has(address));
};

/**
 * Returns the hosts that count towards the majority for the maintenance lock: the members, and every other entry in
 * their PEERS, even if the config lacks it. A member that doesn't answer may have missed a removal, so its last PEERS
 * doesn't give a vote to a host that is known to be no member.
 */
export const lockMembers = (view: ClusterView): readonly HostAddress[] => {
  const { hostOf } = view.identities;
  const listed = view.peers.flatMap(({ host: { reading, lastReading } }) =>
    (launchPeers(lastReading?.facts) ?? [])
      .filter((entry) => reading?.kind === 'facts' || hostOf(entry) === null)
      .map((entry) => hostOf(entry) ?? withoutDefaultPort(entry)),
  );
  return [...new Set([...view.peers.map(({ id }) => id), ...listed])];
};
