import { type Group, groupsBy } from '../../base/majority.ts';
import { memoizeByList } from '../../base/memoize.ts';
import { withoutDefaultPort } from '../../host/address.ts';
import { hasDataVolume } from '../../host/host-facts.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { hasRing } from '../../weave/peer-report.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';

// The config may by mistake include hosts of a second weave cluster, which must not be treated as broken members. This
// file tells them apart by PEERS, and by the peers that their weave knows.

/** The hosts of the config that belong to another cluster, each with its peers there. */
export type ForeignHosts = ReadonlyMap<HostAddress, readonly string[]>;

/** The members of a cluster according to one host: itself, and all that its PEERS names. */
type MemberList = readonly string[];

/**
 * Returns a function that gives the member list of a host.
 * Equal lists are the very same array, so they compare quickly.
 */
const createMemberListReader = (hostOf: EntryResolver) => {
  const sharedSortedCopy = memoizeByList((list) => list.toSorted());
  const toMemberList = (ids: readonly string[]) =>
    sharedSortedCopy([...new Set(ids)].filter((id) => id !== 'localhost' && id !== '127.0.0.1'));
  const resolveEntries = memoizeByList((list) =>
    toMemberList(list.map((entry) => hostOf(entry) ?? withoutDefaultPort(entry))),
  );
  return ({ peer, lastReading, lastReport }: HostState): MemberList => {
    const listed = launchPeers(lastReading?.facts);
    const members = resolveEntries(listed?.length ? listed : (lastReport?.report.targets ?? []));
    return members.includes(peer.address) ? members : toMemberList([peer.address, ...members]);
  };
};

/**
 * Returns the members of the cluster that the config is about, which is the list with the highest score. A list gets
 * two points for each host that has it, and one for each of its members that is in the config. It loses one for each
 * member whose own list has none of those hosts: to dial a cluster doesn't make a host its centre.
 */
const findMainCluster = (listsByHost: ReadonlyMap<HostAddress, MemberList>): ReadonlySet<string> => {
  const lists = [...listsByHost.values()].filter((list) => list.length > 1);
  const pointsFor = (id: string, list: MemberList): number => {
    const own = listsByHost.get(id);
    if (own === undefined) return 0;
    return own === list || own.length === 1 || own.some((other) => listsByHost.get(other) === list) ? 1 : -1;
  };
  const score = ({ 0: list, length }: Group<MemberList>): number =>
    list.reduce((sum, id) => sum + pointsFor(id, list), 2 * length);
  const [best] = groupsBy(lists, (list) => list).sort((a, b) => score(b) - score(a));
  return new Set(best?.[0]);
};

/** Returns the names of the other peers that the weave of a host knows, by gossip or as owners of addresses. */
const knownPeerNames = ({ lastReport }: HostState): readonly string[] => {
  if (lastReport === null) return [];
  const { name: ownName, peers, ipam } = lastReport.report;
  const owners = ipam?.entries.map(({ owner }) => owner) ?? [];
  return [...peers.map(({ name }) => name), ...owners].filter((name) => name !== ownName);
};

/**
 * Finds the hosts of the config that belong to another cluster: their PEERS names other hosts but no peer of this
 * cluster, and their weave knows none either. This cluster is the one whose PEERS most hosts of the config share.
 */
export const findForeignHosts = (hosts: readonly HostState[], hostOf: EntryResolver): ForeignHosts => {
  const memberListOf = createMemberListReader(hostOf);
  const all = hosts.map((host) => ({ host, list: memberListOf(host) }));
  const withLists = all.filter(({ list }) => list.length > 1);
  const main = findMainCluster(new Map(all.map(({ host, list }) => [host.peer.address, list])));
  const mainHosts = hosts.filter(({ peer }) => main.has(peer.address));
  const mainNames = new Set(mainHosts.flatMap(({ lastReport }) => lastReport?.report.name || []));
  // A host without a ring is still trying to join a cluster.
  const mainHostsWithRing = mainHosts.filter(
    ({ lastReport }) => lastReport !== null && hasRing(lastReport.report),
  );

  const isForeign = (host: HostState, list: MemberList): boolean => {
    const { peer, lastReport, lastReading } = host;
    const listsPeerOfMainCluster = list.some((id) => id !== peer.address && main.has(id));
    if (listsPeerOfMainCluster) return false;
    const knownNames = knownPeerNames(host);
    if (knownNames.some((name) => mainNames.has(name))) return false;
    if (main.has(peer.address)) {
      // The main cluster lists this host. If its weave knows no other peer, it may only have a wrong PEERS.
      if (knownNames.length === 0) return false;
      // If no other main host has a ring, they are not a separate cluster: they are trying to join this host's.
      return mainHostsWithRing.some((other) => other.peer !== peer);
    }
    // PEERS alone doesn't make a host part of a cluster: weave must have run there.
    const mayHaveWeaveData = hasDataVolume(lastReading?.facts) !== false;
    return lastReport !== null || mayHaveWeaveData;
  };

  const foreign = new Map<HostAddress, readonly string[]>();
  for (const { host, list } of withLists) {
    if (!isForeign(host, list)) continue;
    const partners = list.filter((id) => id !== host.peer.address);
    foreign.set(host.peer.address, partners);
  }
  return foreign;
};
