import { bareEntry, hostPart, isIp } from './address.ts';
import type { ClusterView, RunningChange } from './cluster-view.ts';
import { listIn } from './environment-file.ts';
import { currentReport, type HostState, hostNow } from './host-state.ts';
import { type HostByEntry, hostsByEntry, oncePerList } from './hosts-by-entry.ts';
import type { Inventory, InventoryPeer, PeerId } from './inventory.ts';
import { majorityOf } from './majority.ts';
import { runsWeave } from './peer-state.ts';
import { byNumbers } from './release.ts';
import type { Removed } from './removed.ts';

/** Whether weave ever ran on this host. */
const everRan = (host: HostState): boolean => {
  const { container } = hostNow(host);
  return (
    host.lastReport !== null ||
    (container !== null && container.status !== 'absent') ||
    host.lastReading?.facts.leftovers.volume === true
  );
};

/** Whether the cluster is still to be created: most hosts can be read, and weave never ran on any. */
export const isFresh = (hosts: readonly HostState[]): boolean =>
  hosts.filter(({ reading }) => reading?.kind === 'facts').length >= majorityOf(hosts.length) &&
  !hosts.some(everRan);

/** PEERS of a host. If no host has a file with PEERS, the targets of its weave. */
const listOf = (host: HostState, inFiles: boolean): readonly string[] | null =>
  (inFiles ? listIn(host.lastReading?.facts.file) : null) ?? currentReport(host)?.targets ?? null;

/**
 * Hosts whose files nobody could read yet, but which are linked with a member. They count while only a minority tells its
 * PEERS: else a short list on the only host that answers would make it the majority.
 */
const linkedHosts = (
  hosts: readonly HostState[],
  hostOf: HostByEntry,
  members: ReadonlySet<PeerId>,
): readonly PeerId[] => {
  const unread = new Set(hosts.flatMap(({ peer, lastReading }) => (lastReading ? [] : peer.address)));
  if (unread.size === 0) return [];
  return hosts
    .flatMap((host) => (members.has(host.peer.address) && currentReport(host)?.connections) || [])
    .flatMap(({ state, address }) => (state === 'established' ? (hostOf(hostPart(address)) ?? []) : []))
    .filter((id) => unread.has(id));
};

/** Null if no host has a list, or if an entry can't be matched to a host. */
const listedHosts = (
  hosts: readonly HostState[],
  hostOf: HostByEntry,
  removed: readonly Removed[],
): ReadonlySet<PeerId> | null => {
  if (isFresh(hosts)) return new Set(hosts.map(({ peer }) => peer.address));
  const inFiles = hosts.some(({ lastReading }) => listIn(lastReading?.facts.file)?.length);
  const lists = hosts.flatMap((host) => {
    const id = host.peer.address;
    const list = removed.some(({ address }) => address === id) ? null : listOf(host, inFiles);
    return list?.length ? [{ id, list, runs: runsWeave(host) }] : [];
  });
  const running = lists.filter(({ runs }) => runs);
  // The file of a removed host still names the host itself, so only running hosts count for themselves.
  const counted = (running.length >= majorityOf(lists.length) ? running : lists).map(({ id, list, runs }) =>
    runs ? list : list.filter((entry) => hostOf(entry) !== id),
  );
  const entries = new Set([...new Set(counted.map(oncePerList((list) => list)))].flat());
  const known = new Map([...entries].map((entry) => [entry, hostOf(entry)]));
  // An unknown name may be any host. So may an unknown address, if no entry is an address of the config.
  const byAddress = [...known].some(([entry, id]) => entry === id);
  const isClear = [...known].every(([entry, id]) => id !== null || (isIp(entry) && byAddress));
  const members = new Set([...known.values()].filter((id) => id !== null));
  if (members.size === 0 || !isClear) return null;
  if (lists.length >= majorityOf(hosts.length)) return members;
  const all = new Set([...members, ...linkedHosts(hosts, hostOf, members)]);
  return lists.length >= majorityOf(all.size) ? members : all;
};

/**
 * The members of the cluster: the hosts that the files of the peers list. Without readable lists the last known ones, or all
 * hosts that may run weave. `known`: what to remember.
 */
export const findMembers = (
  hosts: readonly HostState[],
  hostOf: HostByEntry,
  removed: readonly Removed[],
  { before, change }: { readonly before: ReadonlySet<PeerId> | null; readonly change: RunningChange | null },
): { readonly members: ReadonlySet<PeerId>; readonly known: ReadonlySet<PeerId> | null } => {
  const listed = listedHosts(hosts, hostOf, removed) ?? before;
  if (listed === null) {
    const likely = hosts.filter((host) => listOf(host, true)?.length !== 0 || everRan(host));
    return { members: new Set(likely.map(({ peer }) => peer.address)), known: null };
  }
  const known = new Set(listed);
  // A change edits one file after the other, so its target stays what it was.
  if (before !== null && change?.target) {
    if (change.isPeer ?? before.has(change.target)) known.add(change.target);
    else known.delete(change.target);
  }
  return { members: known, known };
};

/** The hosts that a change works with: the members, or all hosts to create a cluster. */
export const hostsFor = (
  kind: string,
  { hosts }: Pick<Inventory, 'hosts'>,
  { peers }: Pick<ClusterView, 'peers'>,
): readonly InventoryPeer[] => (kind === 'bootstrap' ? hosts : peers.map(({ host }) => host.peer));

/** The peers that vote for the lock: the members, and all others in their files. */
export const lockMembers = ({ peers, outside }: ClusterView): readonly PeerId[] => {
  const hosts = peers.map(({ host }) => host);
  const hostOf = hostsByEntry([...hosts, ...outside]);
  const listed = hosts
    .flatMap(({ lastReading }) => lastReading?.facts.file.peers ?? [])
    .map((entry) => hostOf(entry) ?? bareEntry(entry));
  return [...new Set([...peers.map(({ id }) => id), ...listed])];
};

/** The members of a cluster by one of its hosts. `itself`: the entry of this host; null if it isn't known. */
export type ListedMembers = { readonly members: readonly string[]; readonly itself: string | null };

/** Reads the members from PEERS of a host, or else from the targets of its weave; null without both. */
export const listedMembers = (host: HostState): ListedMembers | null => {
  const id = host.peer.address;
  const targets = host.lastReport?.report.targets ?? [];
  const list = host.lastReading?.facts.file.peers?.length ? host.lastReading.facts.file.peers : targets;
  const members = [...new Set(list.map((entry) => entry.replace(/:\d+$/, '')))].sort(byNumbers);
  if (members.length === 0) return null;
  const hostOf = hostsByEntry([host]);
  const itself = members.find((entry) => hostOf(entry) === id) ?? null;
  // A running weave meets itself if it is in its own list. Otherwise the list is without its own address, which weave allows.
  return itself === null && host.lastReport !== null
    ? { members: [...members, id].sort(byNumbers), itself: id }
    : { members, itself };
};
