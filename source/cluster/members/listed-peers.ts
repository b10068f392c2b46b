import { hostPart, isIp, isLoopback, rangesOverlap } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import { type HostState, newHostState } from '../../host/host-state.ts';
import type { ListedPeer, WayIn } from '../../host/inventory.ts';
import { loginInUse } from '../../host/routes.ts';
import { certaintyOf } from '../identity/evidence.ts';
import { buildIdentities } from '../identity/identities.ts';
import { locateHosts } from '../identity/locate-hosts.ts';
import type { ListedMembers } from './listed-members.ts';

// The console may have reached only one host of a cluster. This file works out from that host what to expect of the
// other members: their IP addresses and weave's names for them.

/** Returns the IP address of an entry as the listing host resolves it; null if it is unknown or a loopback address. */
const ipOf = (entry: string, { resolved }: ListedMembers): string | null => {
  if (isIp(entry)) return isLoopback(entry) ? null : entry;
  const [, ip] = Object.entries(resolved).find(([hostName]) => hostPart(hostName) === hostPart(entry)) ?? [];
  return ip === undefined || isLoopback(ip) ? null : ip;
};

/** Identifies the other members that a host lists, as if they were known hosts that had not answered yet. */
export const describeListedPeers = (host: HostState, listed: ListedMembers): readonly ListedPeer[] => {
  const entries = listed.members.filter((entry) => entry !== listed.itself);
  const hosts = [
    host,
    ...entries.map((address) => newHostState({ ...host.peer, address, host: address, ssh: undefined })),
  ];
  const { peerOf } = buildIdentities(locateHosts({ hosts }), hosts);
  return entries.map((entry) => {
    const peer = peerOf(entry);
    const name = peer && certaintyOf(peer.evidence) === 'seen' ? peer.name : null;
    return { entry, ip: ipOf(entry, listed), name, nickname: peer?.nickname ?? null };
  });
};

/**
 * Returns the IP addresses at which the other members may reach this host: its addresses that share a subnet with
 * another member or, if it has none, the address by which it lists itself.
 */
const ownClusterAddresses = (host: HostState, listed: ListedMembers): readonly string[] => {
  const otherMemberIps = listed.members.flatMap((entry) =>
    entry === listed.itself ? [] : (ipOf(entry, listed) ?? []),
  );
  const hostAddresses = knownValue(host.lastReading?.facts.addresses) ?? [];
  const adjacent = hostAddresses.filter(({ subnet }) =>
    otherMemberIps.some((ip) => rangesOverlap(subnet, ip)),
  );
  if (adjacent.length > 0) return adjacent.map(({ ip }) => ip);
  const ip = listed.itself === null ? null : ipOf(listed.itself, listed);
  return ip === null ? [] : [ip];
};

/** Describes a host as the way into the cluster that it lists. */
export const describeWayIn = (host: HostState, listed: ListedMembers): WayIn => ({
  login: loginInUse(host),
  entry: listed.itself,
  clusterIps: ownClusterAddresses(host, listed),
});
