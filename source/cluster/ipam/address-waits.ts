import { groupsBy } from '../../base/majority.ts';
import { listNames } from '../../base/text/formatting.ts';
import { ipv4Range, rangesOverlap } from '../../host/address.ts';
import { addressHolders } from '../address-holders.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { AddressRequest } from '../containers/waits.ts';

/** Whether running containers and hosts have all addresses of a subnet. Weave leaves out its first and its last. */
export const isSubnetFull = (view: ClusterView, subnet: string | null): boolean => {
  const range = subnet === null ? null : ipv4Range(subnet);
  if (subnet === null || range === null) return false;
  const [first, last] = range;
  const used = [...addressHolders(view).keys()].filter((ip) => rangesOverlap(ip, subnet));
  return used.length >= last - first - 1;
};

/** Returns a sentence for each subnet in which containers wait, with their names as far as they are known. */
export const describeWaits = (view: ClusterView, waits: readonly AddressRequest[]): readonly string[] =>
  groupsBy(waits, ({ subnet }) => subnet ?? '').flatMap((same) => {
    const { subnet } = same[0];
    if (subnet === null) return [];
    const names = same.flatMap(({ container }) => container?.name ?? []);
    const who = names.length > 1 ? `${listNames(names)} wait` : `${names[0] ?? 'A container'} waits`;
    return `${who} for an address in ${subnet}${isSubnetFull(view, subnet) ? ', and that subnet is full' : ''}.`;
  });

/** The advice for a subnet that is full. */
export const FREE_SUBNET =
  'Remove containers that are no longer needed from that subnet, or start new ones in a larger subnet.';
