import { hostPart } from '../../host/address.ts';
import { hasDataVolume } from '../../host/host-facts.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';

// Finds further peers of a cluster in the reports of its `members`, the hosts that are already known to be peers.
// `hostOf` maps an address or a name to a host of the config, or to null.
// A host's `lastReport` is the status that its weave last gave, and `lastReading` what SSH last read of its setup.

/**
 * Returns the hosts to which a member's weave has an established connection. A host that the config has only by name is
 * found by the nickname of its peer.
 */
export const linkedHosts = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
  members: ReadonlySet<HostAddress>,
): ReadonlySet<HostAddress> => {
  const connections = hosts
    .filter(({ peer }) => members.has(peer.address))
    .flatMap((host) => currentReport(host)?.connections ?? [])
    .filter(({ state }) => state === 'established');
  const linked = new Set<HostAddress>();
  for (const { address, peer } of connections) {
    let id = hostOf(hostPart(address));
    if (id === null && peer) id = hostOf(peer.nickname);
    if (id !== null) linked.add(id);
  }
  return linked;
};

/** Returns the linked hosts that have not answered over SSH yet, so that only their links show that they are peers. */
export const unreadLinkedHosts = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
  members: ReadonlySet<HostAddress>,
): readonly HostAddress[] => {
  const unread = hosts.filter(({ lastReading }) => !lastReading).map(({ peer }) => peer.address);
  if (unread.length === 0) return [];
  const linked = linkedHosts(hosts, hostOf, members);
  return unread.filter((id) => linked.has(id));
};

/**
 * Returns `members`, plus those of `hosts` that a member's report lists as a link, a known peer or an owner of
 * addresses.
 */
export const withMeshPeers = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
  members: ReadonlySet<HostAddress>,
): ReadonlySet<HostAddress> => {
  const reports = hosts
    .filter(({ peer }) => members.has(peer.address))
    .flatMap((host) => currentReport(host) ?? []);
  const peerNames = new Set(reports.flatMap(({ peers }) => peers.map(({ name }) => name)));
  const ownerNicknames = new Set(
    reports.flatMap(({ ipam }) => ipam?.entries.map(({ nickname }) => nickname) ?? []),
  );
  // A host is recognised by the best evidence at hand: its own report, else its host name, else the config.
  const isPeer = ({ peer, lastReport, lastReading }: HostState) => {
    if (lastReport)
      return peerNames.has(lastReport.report.name) || ownerNicknames.has(lastReport.report.nickname);
    // A nickname is the host name by default. Weave's data volume shows that weave did run on this host.
    if (lastReading)
      return hasDataVolume(lastReading.facts) === true && ownerNicknames.has(lastReading.facts.hostname);
    return [...ownerNicknames].some((nickname) => hostOf(nickname) === peer.address);
  };
  const reportedPeers = hosts.filter(isPeer).map(({ peer }) => peer.address);
  return new Set([...members, ...reportedPeers, ...unreadLinkedHosts(hosts, hostOf, members)]);
};
