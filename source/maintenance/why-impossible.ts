import type { ClusterView } from '../cluster/cluster-view.ts';
import { fullName, nameOf } from '../cluster/describe.ts';
import { hostNow } from '../cluster/host-state.ts';
import type { Inventory, PeerId } from '../cluster/inventory.ts';
import { oldNames } from '../cluster/old-names.ts';
import { type ChangeKind, isOfName, procedures } from './procedures/index.ts';

type Cluster = { readonly inventory: Inventory; readonly view: ClusterView };

/** Whether a host that is no peer has nothing of weave, and owns no addresses by any name. */
const isClean = (id: PeerId, { peers, outside, space }: ClusterView): boolean => {
  const host = outside.find(({ peer }) => peer.address === id);
  if (host?.reading?.kind !== 'facts') return false;
  const names = peers.map(({ name }) => name);
  return (
    hostNow(host).container?.status === 'absent' &&
    host.reading.facts.leftovers.volume === false &&
    space.rings.length > 0 &&
    space.rings.every(({ shares }) => shares.every(({ name }) => names.includes(name)))
  );
};

/** Why this change isn't possible for this target; null if it is. */
export const whyImpossible = (
  kind: ChangeKind,
  target: PeerId | null,
  { inventory: { cluster, hosts }, view }: Cluster,
): string | null => {
  const { of, command } = procedures[kind];
  if (of === 'cluster')
    return target === null ? null : `${command} is for all peers of ${cluster}, not for one.`;
  if (target === null) return `${command}: which host?`;
  if (isOfName(kind, target))
    return oldNames(view).some(({ name }) => name === target)
      ? null
      : `${target} is in use, or owns no addresses.`;
  if (!hosts.some(({ address }) => address === target)) return `${target} is not in the config here.`;
  const isMember = view.peers.some(({ id }) => id === target);
  const name = fullName(view, target);
  const partners = view.elsewhere.get(target)?.map((id) => nameOf(view, id));
  if (partners)
    return `${name} is in another cluster, with ${partners.join(' ')}. Take it out of this config.`;
  if (of === 'spare') return isMember ? `${name} is already a peer of ${cluster}.` : null;
  if (!isMember && of === 'member')
    return `${name} is not a peer of ${cluster}. To add it: weave-console add ${target}`;
  if (!isMember && isClean(target, view))
    return `${name} is not a peer of ${cluster} and has no weave data. There is nothing to ${kind === 'wipe-peer' ? 'reset' : 'remove'}.`;
  if ((kind === 'remove-peer' || kind === 'reclaim-peer') && isMember && view.peers.length === 1)
    return `${name} is the last peer: no other can take over its addresses. Stop and reset it by hand instead.`;
  return null;
};
