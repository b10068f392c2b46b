import { mostCommon } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import {
  hostPart,
  isIp,
  isIpv4,
  isLoopback,
  portSuffix,
  rangesOverlap,
  shortName,
} from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import type { ClusterView } from '../cluster-view.ts';
import { type ClusterAddress, possibleIps } from './cluster-address.ts';
import { findPeerNetwork } from './peer-network.ts';

// Decides how a host is written in PEERS. An entry is a host name or an IP address, perhaps with a port. For a member,
// `listEntryFor` finds the entry in use. For a new host, `possibleEntries` lists the candidates, the hosts try to
// resolve them, `chooseNewEntry` picks one, and `matchListStyle` may turn it into an IP address. In a `HostConfig`,
// `address` is the name or IP address that identifies the host, and `host` is what SSH connects to.

/** Returns the entry that PEERS has for each host. The key null has the first entry that matches no host. */
const entriesByHost = memoize(
  ({ peers, identities: { hostOf } }: ClusterView): ReadonlyMap<HostAddress | null, string> => {
    const entries = new Set(peers.flatMap(({ host }) => launchPeers(host.lastReading?.facts) ?? []));
    // Reversed, so that the first entry for a host wins.
    return new Map([...entries].reverse().map((entry) => [hostOf(entry), entry]));
  },
);

/** Returns the address of a multi-homed peer that shares a subnet with `neighbours`, if there is exactly one. */
const addressInSubnetOf = (
  view: ClusterView,
  id: HostAddress,
  neighbours: readonly string[],
): string | undefined => {
  const hostAddresses =
    knownValue(view.peers.find((peer) => peer.id === id)?.host.lastReading?.facts.addresses) ?? [];
  const adjacent = hostAddresses.filter(({ subnet }) =>
    neighbours.some((neighbour) => rangesOverlap(subnet, neighbour)),
  );
  return hostAddresses.length > 1 && adjacent.length === 1 ? adjacent[0]?.ip : undefined;
};

/**
 * Returns the entry that PEERS has for a host. It can differ from `id`, which may be a name that only this machine
 * knows. An unlisted peer with several addresses gets the one that shares a subnet with the listed peers, or else with
 * `newcomers`, the addresses or subnets of hosts being added. The last resort is `id`.
 */
export const listEntryFor = (
  view: ClusterView,
  id: HostAddress,
  newcomers: readonly string[] = [],
): string => {
  const listed = entriesByHost(view).get(id);
  if (listed !== undefined) return listed;
  const ip =
    addressInSubnetOf(view, id, findPeerNetwork(view).listed) ?? addressInSubnetOf(view, id, newcomers);
  return ip === undefined ? id : ip + portSuffix(id);
};

/** Returns an address with the port that most entries of PEERS have, if they have one. */
export const withListPort = (view: ClusterView, address: string): string =>
  address + (mostCommon(view.peers.map(({ id }) => portSuffix(listEntryFor(view, id)))) ?? '');

/**
 * Returns the most common domain of these entries: `.example.com`, or empty for names without one.
 * Returns null if IP addresses are more common, or if there are no entries.
 */
const usualDomain = (entries: readonly string[]): string | null => {
  // `mostCommon` ignores null, so IP addresses need another marker to be counted.
  const IP_ADDRESS = false;
  const usual = mostCommon(
    entries.map((entry) => (isIp(entry) ? IP_ADDRESS : hostPart(entry).replace(/^[^.]*/, ''))),
  );
  return usual === IP_ADDRESS ? null : usual;
};

/** Whether the entry of some member is the address at which SSH reaches it. */
const listsSshAddresses = (view: ClusterView): boolean =>
  view.peers.some((member) => {
    const { host: sshHost } = member.host.peer;
    return hostPart(listEntryFor(view, member.id)) === sshHost;
  });

/** Returns the names or addresses of a new host in the style of `entries`: beside `h1.lan`, `h6` becomes `h6.lan`. */
const entriesInListStyle = (
  view: ClusterView,
  { address, host: sshHost }: HostConfig,
  entries: readonly string[],
): readonly string[] => {
  const domain = usualDomain(entries);
  if (domain !== null) {
    const hostname = view.outside.find(({ peer }) => peer.address === address)?.lastReading?.facts.hostname;
    const names = [address, hostname ?? '', sshHost].filter((name) => name !== '' && !isIp(name));
    return names.map((name) => shortName(hostPart(name)) + domain);
  }
  if (isIp(address) || !isIp(sshHost)) return [];
  // SSH may use another network than weave. So offer the SSH address only if PEERS has the SSH address of a member.
  return listsSshAddresses(view) ? [sshHost] : [];
};

/**
 * Returns the entries by which PEERS could name a new host. Those most like the existing entries come first.
 * `clusterAddress` may add the host's IP addresses on the network that the peers use. The default adds none.
 */
export const possibleEntries = (
  view: ClusterView,
  target: HostConfig,
  clusterAddress: ClusterAddress = { kind: 'as-named' },
): readonly string[] => {
  const { address, host: sshHost } = target;
  const listed = entriesByHost(view).get(address);
  if (listed !== undefined) return [listed];

  const entries = view.peers.map(({ id }) => listEntryFor(view, id));
  const candidates = [...entriesInListStyle(view, target, entries), address];
  // The peers may be unable to resolve a name, so the host that SSH connects to is a candidate too.
  if (!isIp(address) && !isLoopback(sshHost)) candidates.push(sshHost);
  candidates.push(...possibleIps(clusterAddress));
  const port = portSuffix(address) || (mostCommon(entries.map(portSuffix)) ?? '');
  const addMissingPort = (entry: string) => (entry.includes(':') ? entry : entry + port);
  return [...new Set(candidates.map(addMissingPort))];
};

/** Whether one of these hosts has tried to resolve the entry, and failed. */
const failsToResolve = (entry: string, hosts: readonly (HostFacts | null)[]): boolean =>
  hosts.some((facts) => facts?.resolves.get(entry) === false);

/** A new host: the names or IP addresses that are known to be its own, and its possible entries. */
type NewHost = { readonly knownAddresses: readonly string[]; readonly candidates: readonly string[] };

const isKnownAddress = (entry: string, { knownAddresses }: NewHost): boolean =>
  knownAddresses.includes(hostPart(entry));

/** Whether `member` resolves the entry to an IP address of the new host. */
const resolvesToHost = (entry: string, newHost: NewHost, member: HostFacts): boolean => {
  const ipByName = member.file.resolved;
  const ip = ipByName[entry];
  if (ip === undefined) return false;
  if (isKnownAddress(ip, newHost)) return true;
  // The host may be known only by a name. Then the entry must resolve to the same IP address as that name.
  return newHost.candidates.some((name) => isKnownAddress(name, newHost) && ipByName[name] === ip);
};

/**
 * Chooses the entry in PEERS for the new host `target`: the first of `possibleEntries` that leads to the target from
 * every member. If none does, it is the target's IP address on the peers' network, or else its address in the config.
 */
export const chooseNewEntry = (
  view: ClusterView,
  target: HostConfig,
  targetFacts: HostFacts | null,
  members: readonly HostFacts[],
  clusterAddress: ClusterAddress = { kind: 'as-named' },
): string => {
  const candidates = possibleEntries(view, target, clusterAddress);
  const knownAddresses =
    clusterAddress.kind === 'found' ? [clusterAddress.ip] : [target.address, target.host].map(hostPart);
  const listed = entriesByHost(view).get(target.address);
  const newHost = { knownAddresses, candidates };
  const working = candidates.find((entry) => {
    if (failsToResolve(entry, [targetFacts, ...members])) return false;
    const isListedAlready = entry === listed && view.identities.hostOnRecord(entry) !== null;
    if (isListedAlready || isKnownAddress(entry, newHost)) return true;
    return members.length > 0 && members.every((member) => resolvesToHost(entry, newHost, member));
  });
  if (working !== undefined) return working;
  return clusterAddress.kind === 'found' ? withListPort(view, clusterAddress.ip) : target.address;
};

/**
 * Converts a new PEERS entry to its IPv4 address, if PEERS has only IP addresses and all members resolve the
 * entry to the same one, which is not loopback. Otherwise returns the entry unchanged.
 */
export const matchListStyle = (view: ClusterView, entry: string, members: readonly HostFacts[]): string => {
  const [ip = '', ...others] = new Set(members.map(({ file }) => file.resolved[entry]));
  const hasOnlyAddresses = [...entriesByHost(view).values()].every(isIp);
  const membersAgree = others.length === 0;
  return hasOnlyAddresses && membersAgree && isIpv4(ip) && !isLoopback(ip) ? ip + portSuffix(entry) : entry;
};

/**
 * Returns the entries by which PEERS of a new cluster could name a host: its address, then the host that SSH
 * connects to. The second is left out if the address is an IP address, or if SSH connects to loopback or to a
 * host that another entry of the config also uses.
 */
export const possibleInitialEntries = (
  { address, host }: HostConfig,
  all: readonly HostConfig[],
): readonly string[] => {
  const isForwarded =
    isLoopback(host) || all.some((other) => other.address !== address && other.host === host);
  return isIp(address) || isForwarded ? [address] : [...new Set([address, host + portSuffix(address)])];
};
