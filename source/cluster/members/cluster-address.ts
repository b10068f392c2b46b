import { hostPart, isIp, isIpv4, rangesOverlap } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import { type HostAddress, type HostConfig, loginName } from '../../host/inventory.ts';
import { addressesWithin, type OwnAddress } from '../../host/own-addresses.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';
import { addressesOnPeerNetwork, findPeerNetwork, type PeerNetwork, scopeOf } from './peer-network.ts';
import { listingPeers } from './signs.ts';

// A host has an address to log in to, and an address in the cluster, which goes into PEERS. This file finds the second.

/** The address that a new host gets in the cluster, or why it has none. */
export type ClusterAddress =
  /** PEERS gets the name or address that the user gave, unchanged. */
  | { readonly kind: 'as-named' }
  | { readonly kind: 'found'; readonly ip: string }
  /** The host's IP addresses could not be read, and the one that SSH uses may be on the wrong network. */
  | { readonly kind: 'unknown' }
  /** The host has no address in any of these networks. */
  | { readonly kind: 'none'; readonly networks: readonly string[] }
  /** PEERS has addresses that a NAT forwards to the peers, and `ip` is only the inner address of the host. */
  | { readonly kind: 'behind-nat'; readonly ip: string }
  /** More than one address of the host would fit. */
  | { readonly kind: 'several'; readonly ips: readonly string[] };

/** Returns the addresses that a host had at its last reading; undefined if they are not known. */
export const ownAddressesOf = (view: ClusterView, id: HostAddress): readonly OwnAddress[] | undefined =>
  knownValue(allHosts(view).find(({ peer }) => peer.address === id)?.lastReading?.facts.addresses);

const onlyOneOf = (ips: readonly string[], networks: readonly string[]): ClusterAddress => {
  const [ip, other] = ips;
  if (ip === undefined) return { kind: 'none', networks };
  return other === undefined ? { kind: 'found', ip } : { kind: 'several', ips };
};

/** Finds the address of a host in the network that a person has named. */
export const findAddressIn = (network: string, view: ClusterView, id: HostAddress): ClusterAddress => {
  const hostAddresses = ownAddressesOf(view, id);
  if (hostAddresses === undefined) return { kind: 'unknown' };
  const ips = addressesWithin(hostAddresses, network);
  return onlyOneOf(ips.includes(id) ? [id] : ips, [network]);
};

/**
 * Finds the address of a new host where PEERS is empty, as on a single peer.
 * If the host shares several subnets with that peer, nothing tells which one weave should use.
 */
const findAddressWithoutList = (view: ClusterView, id: HostAddress): ClusterAddress => {
  const { otherSubnets } = findPeerNetwork(view);
  const shared = ownAddressesOf(view, id)?.filter(({ subnet }) => otherSubnets.includes(subnet)) ?? [];
  const hasChoice = view.peers.length === 1 && new Set(shared.map(({ subnet }) => subnet)).size > 1;
  return hasChoice ? { kind: 'several', ips: shared.map(({ ip }) => ip) } : { kind: 'as-named' };
};

/**
 * Whether SSH may reach some peer over another network than weave does: its SSH address is not listed in PEERS.
 * A host name can't be compared with that list, so it counts if the peers have any subnet that weave doesn't use.
 */
const hasSeparateSshNetwork = (view: ClusterView, network: PeerNetwork): boolean =>
  view.peers.some(({ host: { peer } }) =>
    isIpv4(peer.host) ? !network.listed.includes(peer.host) : network.otherSubnets.length > 0,
  );

/** What was read for the change: the facts of the members and of the new host. */
export type JoinFacts = { readonly members: readonly HostFacts[]; readonly own: HostFacts | null };

/** Finds the address of a new host if no peer has its listed address on an interface. No host knows its outer address. */
const findAddressBehindNat = (
  view: ClusterView,
  host: HostConfig,
  { members }: JoinFacts,
): ClusterAddress => {
  const network = findPeerNetwork(view);
  const resolved = members.map(({ file }) => file.resolved[host.address]);
  const ip = [hostPart(host.address), ...resolved, host.host].find((word) => isIpv4(word ?? ''));
  const isOwn = ownAddressesOf(view, host.address)?.some((address) => address.ip === ip);
  const arePeersKnown = network.otherSubnets.length > 0;
  if (ip === undefined || !isOwn || !arePeersKnown || scopeOf(ip) === 'public') return { kind: 'as-named' };
  const isBesidePeers = network.otherSubnets.some((subnet) => rangesOverlap(subnet, ip));
  return isBesidePeers || hasSeparateSshNetwork(view, network)
    ? { kind: 'behind-nat', ip }
    : { kind: 'as-named' };
};

/** Returns the addresses from which a host sends to the peers. */
const sourcesTowards = ({ listed }: PeerNetwork, facts: HostFacts | null): readonly string[] =>
  [...(facts?.routeSources ?? [])]
    .filter(([entry]) => listed.includes(hostPart(facts?.file.resolved[entry] ?? entry)))
    .map(([, ip]) => ip);

/**
 * Finds the address of a new host on the peers' network.
 * If the user gave a host name, the facts of the members may have the IP address that it resolves to.
 */
export const findClusterAddress = (
  view: ClusterView,
  host: HostConfig,
  read: JoinFacts = { members: [], own: null },
): ClusterAddress => {
  const network = findPeerNetwork(view);
  const hasExplicitClusterIp = isIp(host.address) && loginName(host) !== host.address;
  // A peer that no PEERS lists, such as an observer, has no entry to keep.
  const isReinstalled =
    view.peers.some(({ id }) => id === host.address) && listingPeers(view, host.address).listing.length > 0;
  if (hasExplicitClusterIp || isReinstalled) return { kind: 'as-named' };
  if (network.listed.length === 0) return findAddressWithoutList(view, host.address);
  if (network.subnets.length === 0) return findAddressBehindNat(view, host, read);

  const usesSeparateSshNetwork = hasSeparateSshNetwork(view, network);
  const hostAddresses = ownAddressesOf(view, host.address);
  if (hostAddresses === undefined) return { kind: usesSeparateSshNetwork ? 'unknown' : 'as-named' };

  // Of the host's suitable addresses, prefer the one that the user gave, unless it may be meant only for SSH.
  const ips = addressesOnPeerNetwork(network, hostAddresses, sourcesTowards(network, read.own));
  const givenAddresses = [host.address, host.host].flatMap((word) => [
    hostPart(word),
    ...read.members.map(({ file }) => file.resolved[word]),
  ]);
  const isInPeerSubnet = (ip: string) => network.subnets.some((subnet) => rangesOverlap(subnet, ip));
  const preferred = ips.find(
    (ip) => givenAddresses.includes(ip) && (isInPeerSubnet(ip) || !usesSeparateSshNetwork),
  );
  if (preferred !== undefined) return { kind: 'found', ip: preferred };

  // A host without a suitable address may be behind a NAT. With only one network, the peers reach it as SSH does.
  const hasOneNetwork = !usesSeparateSshNetwork && network.otherSubnets.length === 0;
  if (ips.length === 0 && hasOneNetwork) return { kind: 'as-named' };
  return onlyOneOf(ips, network.subnets);
};

/** Returns the IP addresses that may still become the address of a host in the cluster. */
export const possibleIps = (address: ClusterAddress): readonly string[] => {
  if (address.kind === 'found') return [address.ip];
  return address.kind === 'several' ? address.ips : [];
};

/** Returns the address at which the peers dial a host, or will. It is the same for every console. The last resort is `id`. */
export function addressInCluster(view: ClusterView, id: HostAddress): string {
  const row = view.identities.rows().find((one) => one.id === id);
  if (row?.entries.length) return (row.addresses[0] ?? row.entries[0])?.address ?? id;
  const host = allHosts(view).find(({ peer }) => peer.address === id);
  const address = host && findClusterAddress(view, host.peer);
  return address?.kind === 'found' ? address.ip : id;
}
