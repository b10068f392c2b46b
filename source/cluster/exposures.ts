import { formatIpv4, ipv4Range, isSameRange, rangesOverlap, withoutPrefix } from '../host/address.ts';
import { knownValue } from '../host/facts/known.ts';
import { type AddressHolder, addressHolders } from './address-holders.ts';
import type { ClusterView } from './cluster-view.ts';
import { type ExposedAddress, listExposed } from './containers/exposed.ts';
import { currentContainers } from './containers/listing.ts';

// Finds the hosts that expose only a part of their containers' subnet. Weave masquerades all that enters or leaves an
// exposed subnet over the host's bridge. The answers then go to the host, which has no route to the rest of the subnet.

type Peers = Pick<ClusterView, 'peers'>;

/** An address of `weave expose` whose prefix is longer than that of the containers around it. */
export type NarrowExposure = ExposedAddress & {
  /** The subnet of those containers, such as `10.32.0.0/12`. */
  readonly wider: string;
  /** What keeps it from cutting containers off for now, if anything does. */
  readonly sparedBy: 'no-masquerade' | 'unfiltered-bridge' | null;
  /** The containers in the exposed part, and those in the rest of their subnet. */
  readonly inside: readonly AddressHolder[];
  readonly outside: readonly AddressHolder[];
};

const prefixLength = (cidr: string): number => Number(cidr.split('/')[1]);

/** Returns `10.44.9.0/24` for `10.44.9.1/24`. */
export const subnetOf = (cidr: string): string =>
  `${formatIpv4(ipv4Range(cidr)?.[0] ?? 0)}/${prefixLength(cidr)}`;

const isWider = (cidr: string, than: string): boolean =>
  prefixLength(cidr) < prefixLength(than) && rangesOverlap(cidr, than);

const containersOfHost = ({ peers }: Peers, { host }: ExposedAddress) => {
  const peer = peers.find(({ id }) => id === host);
  return peer && knownValue(currentContainers(peer.host));
};

/** Returns how an exposed address is too narrow; null if it isn't, or if its host exposes the whole subnet, too. */
export function narrowExposure(view: Peers, exposed: ExposedAddress): NarrowExposure | null {
  const { bridgeAddresses = [], isBridgeUnfiltered, masqueraded } = containersOfHost(view, exposed) ?? {};
  const isRouted = (cidr: string) =>
    bridgeAddresses.some((own) => !isWider(cidr, own) && rangesOverlap(own, cidr));
  const around = [...addressHolders(view).values()]
    .flat()
    .filter(({ container, cidr }) => container && isWider(cidr, exposed.cidr) && !isRouted(cidr));
  const [first] = around;
  if (first === undefined) return null;
  const isInside = ({ ip }: AddressHolder) => rangesOverlap(ip, exposed.cidr);
  // Masquerading is the default, so it is assumed if the rules are not known.
  const isPlain = masqueraded?.every((subnet) => !isSameRange(subnet, exposed.cidr));
  const sparedByRules = isPlain ? 'no-masquerade' : null;
  return {
    ...exposed,
    wider: subnetOf(first.cidr),
    sparedBy: isBridgeUnfiltered ? 'unfiltered-bridge' : sparedByRules,
    inside: around.filter(isInside),
    outside: around.filter((holder) => !isInside(holder)),
  };
}

/** Returns the narrow addresses that are on a bridge now. */
export const narrowExposures = (view: Peers): readonly NarrowExposure[] =>
  listExposed(view).flatMap((exposed) => (exposed.isLost ? [] : (narrowExposure(view, exposed) ?? [])));

/** Returns the containers in the exposed part that can't talk to some in the rest: one of the two is on its host. */
export const cutOffBy = ({ host, inside, outside, sparedBy }: NarrowExposure): readonly AddressHolder[] =>
  inside.filter((one) => !sparedBy && outside.some((other) => [one.host, other.host].includes(host)));

/** Finds the narrow address that cuts the containers with these two addresses apart. */
export const findExposureBetween = (view: Peers, ips: readonly string[]): NarrowExposure | undefined =>
  narrowExposures(view).find((narrow) => {
    const ends = (holders: readonly AddressHolder[]) => holders.filter(({ ip }) => ips.includes(ip));
    return cutOffBy({ ...narrow, inside: ends(narrow.inside), outside: ends(narrow.outside) }).length > 0;
  });

/**
 * Returns the command that ends an exposure, and releases its address; null if no command does both. Given the address,
 * `weave hide` leaves it allocated. Given the subnet, it hides all that weave has allocated for the host there.
 */
export function releaseCommand(view: Peers, exposed: ExposedAddress, weave: string): string | null {
  const inSubnet = (containersOfHost(view, exposed)?.exposed ?? []).filter((cidr) =>
    rangesOverlap(withoutPrefix(cidr), exposed.cidr),
  );
  return inSubnet.length === 1 && inSubnet[0] === exposed.cidr
    ? `${weave} hide net:${subnetOf(exposed.cidr)}`
    : null;
}

/** Returns the same address with the prefix of the containers. */
export const widened = ({ ip, wider }: NarrowExposure): string => `${ip}/${prefixLength(wider)}`;
