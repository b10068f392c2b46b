import { hostPart, isIp, isLoopback, rangesOverlap } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { ExpectedPeer } from '../../host/inventory.ts';
import { isLive } from '../../weave/peer-report.ts';
import { currentReports, findUnreachableOwners } from '../ipam/owners.ts';
import type { ListedMembers } from './listed-members.ts';

// The console may have reached only one host of a cluster. This file works out from that host what to expect of the
// other members: their IP addresses and weave's names for them.

/** A peer that the console has not reached yet, as described by a host that lists it as a member (usually in PEERS). */
export type ListedPeer = ExpectedPeer & {
  /** The host name or IP address by which it is listed. */
  readonly entry: string;
  /** Its nickname, which is mostly its host name. For a peer without a link it is a guess. */
  readonly nickname: string | null;
};

/** Returns the IP address of an entry as the listing host resolves it; null if it is unknown or a loopback address. */
const ipOf = (entry: string, { resolved }: ListedMembers): string | null => {
  if (isIp(entry)) return isLoopback(entry) ? null : entry;
  const [, ip] = Object.entries(resolved).find(([hostName]) => hostPart(hostName) === hostPart(entry)) ?? [];
  return ip === undefined || isLoopback(ip) ? null : ip;
};

/**
 * Identifies the other members that a host lists, by matching their IP addresses with the links in its weave report.
 */
export const describeListedPeers = (host: HostState, listed: ListedMembers): readonly ListedPeer[] => {
  const { connections = [], peers = [] } = host.lastReport?.report ?? {};
  const dialedByAnyPeer = peers.flatMap((peer) => peer.links?.filter(({ outbound }) => outbound) ?? []);
  const ownLinks = connections.flatMap((row) =>
    isLive(row) && row.peer ? { ...row.peer, address: row.address } : [],
  );
  const linkByIp = new Map([...dialedByAnyPeer, ...ownLinks].map((link) => [hostPart(link.address), link]));
  const listedPeers = listed.members
    .filter((entry) => entry !== listed.itself)
    .map((entry): ListedPeer => {
      const ip = ipOf(entry, listed);
      const link = ip === null ? undefined : linkByIp.get(ip);
      return { entry, ip, name: link?.name ?? null, nickname: link?.nickname ?? null };
    });
  // If just one peer has no link, and just one owner of addresses is unreachable, they are likely the same.
  const unlinked = listedPeers.filter(({ name }) => name === null);
  const [owner, ...furtherOwners] = findUnreachableOwners(currentReports([host]));
  if (unlinked.length !== 1 || owner === undefined || furtherOwners.length > 0) return listedPeers;
  return listedPeers.map((peer) => (peer.name === null ? { ...peer, nickname: owner.nickname } : peer));
};

/**
 * Returns the IP addresses at which the other members may reach this host: its addresses that share a subnet with
 * another member or, if it has none, the address by which it lists itself.
 */
export const ownClusterAddresses = (host: HostState, listed: ListedMembers): readonly string[] => {
  const otherMemberIps = listed.members.flatMap((entry) =>
    entry === listed.itself ? [] : (ipOf(entry, listed) ?? []),
  );
  const hostAddresses = host.lastReading?.facts.addresses ?? [];
  const adjacent = hostAddresses.filter(({ subnet }) =>
    otherMemberIps.some((ip) => rangesOverlap(subnet, ip)),
  );
  if (adjacent.length > 0) return adjacent.map(({ ip }) => ip);
  const ip = listed.itself === null ? null : ipOf(listed.itself, listed);
  return ip === null ? [] : [ip];
};
