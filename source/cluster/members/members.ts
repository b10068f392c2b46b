import { groupsBy, largestFirst, majorityOf } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { hostPart, isIp, shortName, withoutDefaultPort } from '../../host/address.ts';
import { currentHost, currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress, HostConfig, Inventory } from '../../host/inventory.ts';
import { runsWeave } from '../../host/peer-state.ts';
import { compareNumerically } from '../../host/release.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { allHosts, type ClusterView, type RunningChange } from '../cluster-view.ts';
import { createEntryResolver, type EntryResolver, memoizeByList } from './entry-resolver.ts';
import { findFormerPeers } from './former-peers.ts';
import type { RemovedPeer } from './removed-peers.ts';

// Decides which hosts of the config are members of the cluster. The main evidence is PEERS, the list of peers with
// which each host launches weave. `hostOf` maps an entry of such a list to a host of the config, or to null.
// A host's `lastReport` is the status that its weave last gave, and `lastReading` what SSH last read of its setup.

/** Whether weave ever ran on this host. */
const everRan = (host: HostState): boolean => {
  const { container } = currentHost(host);
  return (
    host.lastReport !== null ||
    (container !== null && container.status !== 'absent') ||
    host.lastReading?.facts.leftovers.volume === true
  );
};

/**
 * Whether the cluster is still to be created: most hosts were read, and none shows a weave report, container or volume.
 */
export const isFresh = (hosts: readonly HostState[]): boolean =>
  hosts.filter(({ reading }) => reading?.kind === 'facts').length >= majorityOf(hosts.length) &&
  !hosts.some(everRan);

/** Returns the addresses that the running weave of a host dials. */
const targetsOf = (host: HostState): readonly string[] | null => currentReport(host)?.targets ?? null;

/** Returns PEERS of a host if it is known, or else the targets of its running weave. */
const peerListOf = (host: HostState): readonly string[] | null =>
  launchPeers(host.lastReading?.facts) ?? targetsOf(host);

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
const unreadLinkedHosts = (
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
 * Whether most running hosts have the same list, with or without themselves.
 * If not, weave relies on discovery: it learns of the unlisted peers from the listed ones.
 */
const haveUniformLists = (hosts: readonly HostState[], hostOf: EntryResolver): boolean => {
  const hostsInList = memoizeByList(
    (list) => new Set(list.map((entry) => hostOf(entry) ?? withoutDefaultPort(entry))),
  );
  const textOf = memoize((ids: ReadonlySet<string>) => [...ids].sort().join(' '));
  const lists = hosts.filter(runsWeave).flatMap((host) => {
    const list = peerListOf(host);
    if (list === null) return [];
    const ids = hostsInList(list);
    const idsWithItself = ids.has(host.peer.address) ? ids : new Set(ids).add(host.peer.address);
    return textOf(idsWithItself);
  });
  const [commonest] = groupsBy(lists, (text) => text).sort(largestFirst);
  return commonest === undefined || commonest.length >= majorityOf(lists.length);
};

/**
 * Returns `members`, plus those of `hosts` that a member's report lists as a link, a known peer or an owner of
 * addresses.
 */
const withMeshPeers = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
  members: ReadonlySet<HostAddress>,
): ReadonlySet<HostAddress> => {
  const reports = hosts
    .filter(({ peer }) => members.has(peer.address))
    .flatMap((host) => currentReport(host) ?? []);
  const names = new Set(reports.flatMap(({ peers }) => peers.map(({ name }) => name)));
  const ownerNicknames = new Set(
    reports.flatMap(({ ipam }) => ipam?.entries.map(({ nickname }) => nickname) ?? []),
  );
  const isPeer = ({ peer, lastReport, lastReading }: HostState) => {
    if (lastReport)
      return names.has(lastReport.report.name) || ownerNicknames.has(lastReport.report.nickname);
    // A nickname is the host name by default. Weave's data volume shows that weave did run on this host.
    if (lastReading)
      return lastReading.facts.leftovers.volume === true && ownerNicknames.has(lastReading.facts.hostname);
    return [...ownerNicknames].some((nickname) => hostOf(nickname) === peer.address);
  };
  const reportedPeers = hosts.filter(isPeer).map(({ peer }) => peer.address);
  return new Set([...members, ...reportedPeers, ...unreadLinkedHosts(hosts, hostOf, members)]);
};

/** Returns the hosts that these lists of peers name; null if an entry could mean any host. */
const resolveLists = (
  lists: readonly (readonly string[])[],
  hostOf: EntryResolver,
): Set<HostAddress> | null => {
  // The cache returns the same array for equal lists, so the set drops the repeats.
  const distinctLists = new Set(lists.map(memoizeByList((list) => list)));
  const entries = [...new Set([...distinctLists].flat())];
  // An unknown name may be any host. So may an unknown address, if no entry is an address of the config.
  const usesConfigAddresses = entries.some((entry) => hostOf(entry) === entry);
  const hosts = new Set<HostAddress>();
  for (const entry of entries) {
    const id = hostOf(entry);
    if (id !== null) {
      hosts.add(id);
      continue;
    }
    const isOutsideConfig = isIp(entry) && usesConfigAddresses;
    if (!isOutsideConfig) return null;
  }
  return hosts;
};

/** The list of peers that the host `id` has. */
type HostList = { readonly id: HostAddress; readonly list: readonly string[]; readonly isRunning: boolean };

/** Returns the non-empty lists of the `candidates`. If no host has one in a file, the dialled addresses are used. */
const collectLists = (hosts: readonly HostState[], candidates: readonly HostState[]): readonly HostList[] => {
  const hasListInAnyFile = hosts.some(({ lastReading }) => launchPeers(lastReading?.facts)?.length);
  const lists: HostList[] = [];
  for (const host of candidates) {
    const list = hasListInAnyFile ? peerListOf(host) : targetsOf(host);
    if (list?.length) lists.push({ id: host.peer.address, list, isRunning: runsWeave(host) });
  }
  return lists;
};

/** Returns the hosts that these lists name, without former peers; null if none is left, or an entry is ambiguous. */
const hostsNamedBy = (
  lists: readonly HostList[],
  hosts: readonly HostState[],
  hostOf: EntryResolver,
): ReadonlySet<HostAddress> | null => {
  // The file of a removed host still names the host itself, so only running hosts count for themselves.
  const counted = lists.map(({ id, list, isRunning }) =>
    isRunning ? list : list.filter((entry) => hostOf(entry) !== id),
  );
  const named = resolveLists(counted, hostOf);
  if (named === null) return null;
  for (const id of findFormerPeers(hosts, hostOf, counted)) named.delete(id);
  return named.size === 0 ? null : named;
};

/** Returns the members according to the lists of the hosts; null if no host has a list, or if an entry is ambiguous. */
const membersByLists = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
  removed: readonly RemovedPeer[],
): ReadonlySet<HostAddress> | null => {
  if (isFresh(hosts)) return new Set(hosts.map(({ peer }) => peer.address));
  const candidates = hosts.filter(({ peer }) => !removed.some(({ address }) => address === peer.address));
  const lists = collectLists(hosts, candidates);
  const runningLists = lists.filter(({ isRunning }) => isRunning);
  const areMostRunning = runningLists.length >= majorityOf(lists.length);
  const named = hostsNamedBy(areMostRunning ? runningLists : lists, hosts, hostOf);
  if (named === null) return null;

  // All named hosts may be down. Then only the hosts that list them can tell who else is a peer.
  const namedOrRunning = new Set([...named, ...runningLists.map(({ id }) => id)]);
  const mayRelyOnDiscovery = named.size < candidates.length && !haveUniformLists(candidates, hostOf);
  if (mayRelyOnDiscovery) return withMeshPeers(candidates, hostOf, namedOrRunning);

  const hasListsFromMostOf = (hostCount: number) => lists.length >= majorityOf(hostCount);
  if (hasListsFromMostOf(hosts.length)) return named;
  // Few lists were read. They are trusted only if they are from most possible members, including the unread hosts
  // with a link. Otherwise a short list on the only host that answers would make that host the majority.
  const possibleMembers = new Set([...namedOrRunning, ...unreadLinkedHosts(hosts, hostOf, namedOrRunning)]);
  return hasListsFromMostOf(possibleMembers.size) ? named : possibleMembers;
};

/**
 * Finds the members of the cluster: the hosts that the files of the peers list.
 * Without readable lists it takes the last known members, or else all hosts that may run weave.
 * `known` is what to pass as `before` next time; null for a guess.
 */
export const findMembers = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
  removed: readonly RemovedPeer[],
  before: ReadonlySet<HostAddress> | null,
  change: RunningChange | null,
): { readonly members: ReadonlySet<HostAddress>; readonly known: ReadonlySet<HostAddress> | null } => {
  const listed = membersByLists(hosts, hostOf, removed) ?? before;
  if (listed === null) {
    const hasEmptyList = (host: HostState) => peerListOf(host)?.length === 0;
    const likely = hosts.filter((host) => !hasEmptyList(host) || everRan(host));
    return { members: new Set(likely.map(({ peer }) => peer.address)), known: null };
  }
  const members = new Set(listed);
  if (before !== null && change) overrideChangedHosts(members, before, change);
  return { members, known: members };
};

/**
 * Corrects `members` for the hosts that a running change adds or removes. It edits one file after the other, so the
 * lists don't decide about them. Until it has verified its result (and set `isPeer`), its target stays what it was
 * `before`, and its new hosts stay outside.
 */
function overrideChangedHosts(
  members: Set<HostAddress>,
  before: ReadonlySet<HostAddress>,
  { target, isPeer, newHosts }: RunningChange,
): void {
  if (!target) return;
  const isTargetMember = isPeer ?? before.has(target);
  if (isTargetMember) members.add(target);
  else members.delete(target);

  const isVerified = isPeer !== undefined;
  for (const id of newHosts ?? []) {
    if (id === target) continue;
    if (isVerified) members.add(id);
    else members.delete(id);
  }
}

/**
 * Which hosts a change works with instead of only the members. `new`: all hosts of the config, to create a cluster.
 * `linked`: the members, plus the hosts that their reports list as links, as peers or as owners of addresses.
 */
export type MemberSelection = 'new' | 'linked';

/** Returns the hosts that a change works with: the members, unless `selection` names others. */
export const hostsForChange = (
  selection: MemberSelection | undefined,
  { hosts }: Pick<Inventory, 'hosts'>,
  view: ClusterView,
): readonly HostConfig[] => {
  if (selection === 'new') return hosts;
  const members = new Set(view.peers.map(({ id }) => id));
  const isInOtherCluster = (id: HostAddress) => view.elsewhere.has(id);
  const mayBeLinked = (id: HostAddress) =>
    !isInOtherCluster(id) && !view.removed.some(({ address }) => address === id);
  const candidates = allHosts(view).filter(
    ({ peer }) => members.has(peer.address) || (selection === 'linked' && mayBeLinked(peer.address)),
  );
  const ids =
    candidates.length > members.size
      ? withMeshPeers(candidates, createEntryResolver(candidates), members)
      : members;
  return candidates.map(({ peer }) => peer).filter(({ address }) => ids.has(address));
};

/**
 * Returns the hosts that count towards the majority for the maintenance lock: the members, and every other entry in
 * their PEERS, even if the config lacks it.
 */
export const lockMembers = (view: ClusterView): readonly HostAddress[] => {
  const hostOf = createEntryResolver(allHosts(view));
  const listed = view.peers
    .flatMap(({ host }) => launchPeers(host.lastReading?.facts) ?? [])
    .map((entry) => hostOf(entry) ?? withoutDefaultPort(entry));
  return [...new Set([...view.peers.map(({ id }) => id), ...listed])];
};

/** The members of a cluster according to one of its hosts. */
export type ListedMembers = {
  readonly members: readonly string[];
  /** The entry of this host; null if it isn't known. */
  readonly itself: string | null;
  /** The addresses that this host finds for the names. */
  readonly resolved: Readonly<Record<string, string>>;
};

/** The addresses of the peers that a host is linked with, and that none of these entries means. */
const unlistedLinks = ({ lastReport, lastReading }: HostState, entries: readonly string[]) => {
  const resolved = Object.values(lastReading?.facts.file.resolved ?? {});
  const words = new Set(
    [...entries, ...resolved].flatMap((entry) => [hostPart(entry), shortName(hostPart(entry))]),
  );
  return (lastReport?.report.connections ?? []).flatMap(({ state, address, peer }) => {
    if (state !== 'established' || !peer) return [];
    const isListed = words.has(hostPart(address)) || words.has(shortName(peer.nickname));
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
  const configuredList = launchPeers(lastReading?.facts);
  const entries = configuredList?.length ? configuredList : (lastReport?.report.targets ?? []);
  const list = entries.map((entry) => entry.replace(/:\d+$/, ''));
  const hostOf = createEntryResolver([host]);
  const itself = list.find((entry) => hostOf(entry) === id) ?? null;
  // A peer may connect from another address than the listed one, so links count only if the list is too short.
  const peersInMesh = lastReport?.report.peers.length ?? 0;
  const listedWithItself = new Set(list).size + (itself === null ? 1 : 0);
  const isShort = peersInMesh > listedWithItself;
  const members = [...new Set([...list, ...(isShort ? unlistedLinks(host, list) : [])])];
  if (members.length === 0) return null;
  const resolved = lastReading?.facts.file.resolved ?? {};
  // A running weave reports a connection to itself if its list names it, so `itself` would have been found.
  const isMissingFromOwnList = itself === null && lastReport !== null;
  return isMissingFromOwnList
    ? { members: [...members, id].sort(compareNumerically), itself: id, resolved }
    : { members: members.sort(compareNumerically), itself, resolved };
};
