import { memoize } from '../../base/memoize.ts';
import { hostPart, isIpv4, isLoopback, rangesOverlap } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { OwnAddress } from '../../host/own-addresses.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import type { ClusterView } from '../cluster-view.ts';

/** The network over which the peers connect to each other. People may log in over another one. */
export type PeerNetwork = {
  /** The IPv4 addresses for which the entries of PEERS stand. */
  readonly listed: readonly string[];
  /** The subnets in which the peers have these addresses. There are none if PEERS lists addresses of a NAT. */
  readonly subnets: readonly string[];
  /** The further subnets of the peers, which weave doesn't use. */
  readonly otherSubnets: readonly string[];
};

/** Finds the peers' network from PEERS and the addresses of their hosts. */
export const findPeerNetwork = memoize(({ peers }: Pick<ClusterView, 'peers'>): PeerNetwork => {
  const facts = peers.flatMap(({ host }) => host.lastReading?.facts ?? []);
  const resolvedEntries = facts.flatMap(
    (hostFacts) => launchPeers(hostFacts)?.map((entry) => hostFacts.file.resolved[entry] ?? entry) ?? [],
  );
  const listed = [...new Set(resolvedEntries)].map(hostPart).filter((ip) => isIpv4(ip) && !isLoopback(ip));
  const hostAddresses = facts.flatMap(({ addresses }) => knownValue(addresses) ?? []);
  const subnets = new Set(hostAddresses.filter(({ ip }) => listed.includes(ip)).map(({ subnet }) => subnet));
  const otherSubnets = new Set(
    hostAddresses.map(({ subnet }) => subnet).filter((subnet) => !subnets.has(subnet)),
  );
  return { listed, subnets: [...subnets], otherSubnets: [...otherSubnets] };
});

const PRIVATE_RANGES = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'];
/** The shared address space, which VPNs such as Tailscale use. */
const SHARED_RANGE = '100.64.0.0/10';

const isWithin = (ranges: readonly string[], ip: string): boolean =>
  ranges.some((range) => rangesOverlap(range, ip));

export const scopeOf = (ip: string): 'private' | 'shared' | 'public' => {
  if (isWithin(PRIVATE_RANGES, ip)) return 'private';
  return rangesOverlap(SHARED_RANGE, ip) ? 'shared' : 'public';
};

/**
 * Returns the addresses of a host that can be on the peers' network: those in a subnet with a peer.
 * In a routed network there are none, so every address counts that is as private or public as those of the peers,
 * and is in none of their other subnets. `routeSources` narrows the choice: the addresses from which the host sends
 * to the peers, if they are known.
 */
export const addressesOnPeerNetwork = (
  { listed, subnets, otherSubnets }: PeerNetwork,
  hostAddresses: readonly OwnAddress[],
  routeSources: readonly string[] = [],
): readonly string[] => {
  const ips = [...new Set(hostAddresses.map(({ ip }) => ip))];
  const adjacent = ips.filter((ip) => isWithin(subnets, ip));
  // The routes don't choose between a host's own and a floating address in one subnet.
  if (adjacent.length > 0) return adjacent;
  const isRouted = (ip: string) => routeSources.length === 0 || routeSources.includes(ip);
  const scopes = new Set(listed.map(scopeOf));
  return ips.filter((ip) => scopes.has(scopeOf(ip)) && !isWithin(otherSubnets, ip) && isRouted(ip));
};
