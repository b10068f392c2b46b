import { hostPart, shortName } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import { compareNumerically } from '../../host/release.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { locateHosts } from '../identity/locate-hosts.ts';

// A host's `lastReport` is the status that its weave last gave, and `lastReading` what SSH last read of its setup.

/** The members of a cluster according to one of its hosts. */
export type ListedMembers = {
  readonly members: readonly string[];
  /** The entry of this host; null if it isn't known. */
  readonly itself: string | null;
  /** The addresses that this host finds for the names. */
  readonly resolved: Readonly<Record<string, string>>;
};

/** Returns the entries of a host's PEERS, or else the addresses that its weave dials, without ports. */
export const listedEntries = ({ lastReport, lastReading }: HostState): readonly string[] => {
  const configuredList = launchPeers(lastReading?.facts);
  const entries = configuredList?.length ? configuredList : (lastReport?.report.targets ?? []);
  return entries.map((entry) => entry.replace(/:\d+$/, ''));
};

/** Whether a host's weave knows more peers than its list has. The host counts even without an entry (`itself`). */
const isListTooShort = (
  { lastReport }: HostState,
  list: readonly string[],
  itself: string | null,
): boolean => {
  const peersInMesh = lastReport?.report.peers.length ?? 0;
  const listedWithItself = new Set(list).size + (itself === null ? 1 : 0);
  return peersInMesh > listedWithItself;
};

/** Returns the addresses of a host's linked peers that `entries` list neither by address nor by name. */
const unlistedLinks = ({ lastReport, lastReading }: HostState, entries: readonly string[]) => {
  const resolved = Object.values(lastReading?.facts.file.resolved ?? {});
  const listedHosts = new Set(
    [...entries, ...resolved].flatMap((entry) => [hostPart(entry), shortName(hostPart(entry))]),
  );
  return (lastReport?.report.connections ?? []).flatMap(({ state, address, peer }) => {
    if (state !== 'established' || !peer) return [];
    const isListed = listedHosts.has(hostPart(address)) || listedHosts.has(shortName(peer.nickname));
    return isListed ? [] : hostPart(address);
  });
};

/**
 * Returns the members of a cluster according to one host: its PEERS, or else the addresses that its weave dials. Linked
 * peers are added if weave knows more peers than that list has. Returns null if no member is found.
 */
export const listedMembers = (host: HostState): ListedMembers | null => {
  const id = host.peer.address;
  const { lastReport, lastReading } = host;
  const list = listedEntries(host);
  const { hostOf } = locateHosts({ hosts: [host] });
  const itself = list.find((entry) => hostOf(entry) === id) ?? null;
  // A peer may connect from another address than the listed one, so links count only if the list is too short.
  const linked = isListTooShort(host, list, itself) ? unlistedLinks(host, list) : [];
  const members = [...new Set([...list, ...linked])];
  if (members.length === 0) return null;
  const resolved = lastReading?.facts.file.resolved ?? {};
  // Weave's report reveals a host's own entry as a connection to itself. Without a report, `itself` is just unknown.
  const isMissingFromOwnList = itself === null && lastReport !== null;
  if (isMissingFromOwnList)
    return { members: [...members, id].sort(compareNumerically), itself: id, resolved };
  return { members: members.sort(compareNumerically), itself, resolved };
};
