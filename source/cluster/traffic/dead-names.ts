import { memoize } from '../../base/memoize.ts';
import { rangesOverlap } from '../../host/address.ts';
import type { ForeignName } from '../../host/containers.ts';
import { currentHost } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';

/** A name in weaveDNS that leads nowhere, and the peer that has added it. */
export type DeadName = ForeignName & { readonly host: HostAddress };

/**
 * Returns the names in weaveDNS for an address of weave's range that no running container and no host has.
 * There are none unless all peers have listed all their containers.
 * Names for other addresses are those of outside services.
 */
export const deadNames = memoize(({ peers }: Pick<ClusterView, 'peers'>): readonly DeadName[] => {
  const fullyListedHosts = peers.flatMap(({ id, host }) => {
    const { facts, report } = currentHost(host);
    if (!report || !facts?.containers?.known || facts.containers.value.unlisted) return [];
    return { ...facts.containers.value, id, range: report.ipam?.range ?? '' };
  });
  const suspects = fullyListedHosts.flatMap(({ id, range, foreignNames = [] }) =>
    foreignNames
      .filter(({ address }) => rangesOverlap(address, range))
      .map((name) => ({ ...name, host: id })),
  );
  if (suspects.length === 0 || fullyListedHosts.length < peers.length) return [];
  const cidrsInUse = fullyListedHosts.flatMap(({ attached, detached, exposed = [] }) => [
    ...exposed,
    ...[...attached, ...detached].flatMap(({ addresses }) => addresses),
  ]);
  const ipsInUse = new Set(cidrsInUse.map((address) => address.replace(/\/.*/, '')));
  return suspects.filter(({ address }) => !ipsInUse.has(address));
});
