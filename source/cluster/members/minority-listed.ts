import { memoize } from '../../base/memoize.ts';
import { currentHost } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import type { ClusterView } from '../cluster-view.ts';
import { peerListRule } from '../rules/peer-list-rules.ts';
import { hostsInState } from '../rules/rule.ts';

/**
 * Finds the members that some PEERS names, and that most other members leave out while they list each other. An add by
 * hand ends so, and so does a removal by hand after a reboot. In a tie, only addresses of its own speak for a member,
 * since a reset gives them away. Lists that rely on weave's discovery have no such core.
 */
export const findMinorityListed = memoize(
  ({ peers, roster, results, identities, space }: ClusterView): readonly HostAddress[] => {
    if (space.rings.length === 0 || hostsInState(results.get(peerListRule.id), 'problem').length === 0)
      return [];
    const members = peers.filter(({ id }) => !roster.observers.has(id));
    const lists = members.flatMap(({ id, host }) => {
      const entries = launchPeers(currentHost(host).facts);
      return entries?.length
        ? { on: id, hosts: new Set(entries.map((entry) => identities.hostOf(entry))) }
        : [];
    });
    const { rare = [], core = [] } = Object.groupBy(
      members.map(({ id }) => id),
      (id) => {
        const others = lists.filter(({ on }) => on !== id);
        const lead = 2 * others.filter(({ hosts }) => hosts.has(id)).length - others.length;
        const ownsNothing = members.some((one) => one.id === id && one.ipam.owned === 0);
        return lead < 0 || (lead === 0 && others.length > 0 && ownsNothing) ? 'rare' : 'core';
      },
    );
    const listsWithCore = lists.filter(({ on, hosts }) => core.every((id) => id === on || hosts.has(id)));
    if (core.length < rare.length || 2 * listsWithCore.length <= lists.length) return [];
    return rare.filter((id) => lists.some(({ hosts }) => hosts.has(id)));
  },
);
