import { errorMessage } from '../../base/text/formatting.ts';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { findRedundantHosts, findUnwatchedPeers } from '../../cluster/members/find-hosts.ts';
import {
  type HostConfig,
  type Inventory,
  type ListedPeer,
  withHostConfig,
  withoutLogin,
  withSuccessors,
} from '../../host/inventory.ts';

/** The hosts to watch from now on. Each of `logins` gives the settings of a new one, which is `unresolved` until then. */
type HostUpdate = { readonly inventory: Inventory; readonly logins: readonly Promise<HostConfig>[] };

/** Whether a host was just found, and is not to be polled until its login is known. */
export const awaitsLogin = ({ isFound, unresolved }: HostConfig): boolean =>
  isFound === true && unresolved?.waitsFor !== undefined;

/** Says how the hosts of an inventory must change so that each member has one row in their view; null if they need not. */
export function searchHosts(inventory: Inventory, view: ClusterView): HostUpdate | null {
  const { hosts, findLogin, formerAddresses = [] } = inventory;
  if (findLogin === undefined) return null;
  const redundant = findRedundantHosts(view);
  const kept = hosts.filter(({ address }) => !redundant.includes(address));
  if (redundant.length > 0) return { inventory: withSuccessors(inventory, kept), logins: [] };

  const found = findUnwatchedPeers(view);
  const peers = found?.peers.filter(({ entry }) => !formerAddresses.includes(entry)) ?? [];
  if (found === null || peers.length === 0) return null;
  const { wayIn } = found;
  const waiting = (peer: ListedPeer) =>
    withoutLogin(peer, wayIn, {
      text: `Still reading ssh_config for ${peer.entry}.`,
      waitsFor: 'ssh_config',
    });
  const loginOf = (peer: ListedPeer): Promise<HostConfig> =>
    findLogin(peer, wayIn).then(
      (host) => ({ ...host, isFound: true }),
      (error) =>
        withoutLogin(peer, wayIn, {
          text: errorMessage(error).split('\n')[0] ?? '',
          help: 'Fix your ssh_config, then start weave-console again.',
        }),
    );
  return {
    inventory: { ...inventory, hosts: [...hosts, ...peers.map(waiting)] },
    logins: peers.map(loginOf),
  };
}

/** Returns an inventory with the hosts that were found for its view. */
export const withFoundHosts = (inventory: Inventory, view: ClusterView): Inventory => {
  const found = allHosts(view).flatMap(({ peer }) => (peer.isFound ? peer : []));
  return { ...inventory, hosts: found.reduce(withHostConfig, inventory.hosts) };
};
