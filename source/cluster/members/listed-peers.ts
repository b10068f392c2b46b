import { hostPart, isIp, isLoopback, rangesOverlap } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import { currentReport, type HostState, newHostState } from '../../host/host-state.ts';
import type { ExpectedPeer } from '../../host/inventory.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';
import { certaintyOf } from '../identity/evidence.ts';
import { buildIdentities } from '../identity/identities.ts';
import { locateHosts } from '../identity/locate-hosts.ts';
import { type ListedMembers, listedMembers } from './listed-members.ts';
import { findMoves } from './moves.ts';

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

/** Identifies the other members that a host lists, as if they were hosts of a config that had not answered yet. */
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
export const ownClusterAddresses = (host: HostState, listed: ListedMembers): readonly string[] => {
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

/** Finds the peers that discovery from a member would find now, and that are no host of the view. */
export function findUnwatchedPeers(view: ClusterView): readonly ListedPeer[] {
  const source = view.peers.find(({ host }) => currentReport(host) && host.reading?.kind === 'facts')?.host;
  const listed = source && listedMembers(source);
  const isNew = (entry: string) =>
    view.identities.hostOf(entry) === null &&
    !findMoves(view).some(({ from, to }) => entry === from || entry === to);
  if (!source || !listed?.members.some(isNew)) return [];
  // A known peer may link from a second address.
  const names = new Set(allHosts(view).flatMap((host) => currentReport(host)?.name ?? []));
  return describeListedPeers(source, listed).filter(
    ({ entry, name }) => isNew(entry) && !names.has(name ?? ''),
  );
}
