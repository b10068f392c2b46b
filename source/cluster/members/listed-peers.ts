import { hostPart, isIp, isLoopback, rangesOverlap } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { ExpectedPeer } from '../../host/inventory.ts';
import { isLive } from '../../weave/peer-report.ts';
import { currentReports, findUnreachableOwners } from '../ipam/owners.ts';
import type { ListedMembers } from './listed-members.ts';

/** What one host knows of another peer in its list, before that peer was reached. */
export type ListedPeer = ExpectedPeer & {
  readonly entry: string;
  /** Its nickname, which is mostly its host name. For a peer without a link it is a guess. */
  readonly nickname: string | null;
};

const ipOf = (entry: string, { resolved }: ListedMembers): string | null => {
  const ip = isIp(entry)
    ? entry
    : Object.entries(resolved).find(([hostName]) => hostPart(hostName) === hostPart(entry))?.[1];
  return ip === undefined || isLoopback(ip) ? null : ip;
};

/**
 * Returns what a host knows of the other members that it lists, from its own links and from those that the peers
 * tell of.
 */
export const describeListedPeers = (host: HostState, listed: ListedMembers): readonly ListedPeer[] => {
  const { connections = [], peers = [] } = host.lastReport?.report ?? {};
  const links = [
    ...peers.flatMap((peer) => peer.links?.filter(({ outbound }) => outbound) ?? []),
    ...connections.flatMap((row) => (isLive(row) && row.peer ? { ...row.peer, address: row.address } : [])),
  ];
  const peerAt = new Map(links.map((link) => [hostPart(link.address), link]));
  const others = listed.members
    .filter((entry) => entry !== listed.itself)
    .map((entry): ListedPeer => {
      const ip = ipOf(entry, listed);
      const link = ip === null ? undefined : peerAt.get(ip);
      return { entry, ip, name: link?.name ?? null, nickname: link?.nickname ?? null };
    });
  // If just one peer has no link, and just one owner of addresses is unreachable, they are likely the same.
  const unlinked = others.filter(({ name }) => name === null);
  const [owner, ...more] = findUnreachableOwners(currentReports([host]));
  if (unlinked.length !== 1 || owner === undefined || more.length > 0) return others;
  return others.map((peer) => (peer.name === null ? { ...peer, nickname: owner.nickname } : peer));
};

/**
 * Returns the IP addresses at which the other members may reach this host: that of its entry, and those in a subnet
 * with them.
 */
export const ownClusterAddresses = (host: HostState, listed: ListedMembers): readonly string[] => {
  const others = listed.members.flatMap((entry) =>
    entry === listed.itself ? [] : (ipOf(entry, listed) ?? []),
  );
  const hostAddresses = host.lastReading?.facts.addresses ?? [];
  const adjacent = hostAddresses.filter(({ subnet }) => others.some((ip) => rangesOverlap(subnet, ip)));
  if (adjacent.length > 0) return adjacent.map(({ ip }) => ip);
  const ip = listed.itself === null ? null : ipOf(listed.itself, listed);
  return ip === null ? [] : [ip];
};
