import { majorityOf } from '../../base/majority.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { RunningChange } from '../cluster-view.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';
import { everRan, isFresh } from './fresh-cluster.ts';
import { unreadLinkedHosts, withMeshPeers } from './mesh-peers.ts';
import { collectLists, haveUniformLists, hostsNamedBy, peerListOf } from './peer-lists.ts';
import type { RemovedPeer } from './removed-peers.ts';

// Decides which hosts of the config are members of the cluster. The main evidence is PEERS. `hostOf` maps an entry of
// such a list to a host of the config, or to null.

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
  // A resume can rename the hosts, after which the last members mean nothing.
  const isStillNamed = (id: HostAddress) => hosts.some(({ peer }) => peer.address === id);
  const listed =
    membersByLists(hosts, hostOf, removed) ?? ([...(before ?? [])].every(isStillNamed) ? before : null);
  if (listed === null) {
    const hasEmptyList = (host: HostState) => peerListOf(host)?.length === 0;
    const likely = hosts.filter((host) => !hasEmptyList(host) || everRan(host));
    return { members: new Set(likely.map(({ peer }) => peer.address)), known: null };
  }
  const members = new Set(listed);
  if (before !== null && change) overrideChangedHosts(members, before, change);
  return { members, known: members };
};

/** Returns the members according to the lists of the hosts; null if no host has a list, or if an entry is ambiguous. */
const membersByLists = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
  removed: readonly RemovedPeer[],
): ReadonlySet<HostAddress> | null => {
  if (isFresh(hosts)) return new Set(hosts.map(({ peer }) => peer.address));
  const candidates = hosts.filter(({ peer }) => !removed.some(({ address }) => address === peer.address));
  // A peer that doesn't run may have missed a removal, so its list can't make the removed host a member again.
  const isRemoved = (entry: string) => removed.some(({ address }) => address === hostOf(entry));
  const lists = collectLists(hosts, candidates).map((one) =>
    one.isRunning ? one : { ...one, list: one.list.filter((entry) => !isRemoved(entry)) },
  );
  const runningLists = lists.filter(({ isRunning }) => isRunning);
  const decidingLists = isMajority(runningLists.length, lists.length) ? runningLists : lists;
  const named = hostsNamedBy(decidingLists, hosts, hostOf);
  if (named === null) return null;

  // All named hosts may be down. Then only the hosts that list them can tell who else is a peer.
  const namedOrRunning = new Set([...named, ...runningLists.map(({ id }) => id)]);
  if (mayRelyOnDiscovery(candidates, hostOf, named)) return withMeshPeers(candidates, hostOf, namedOrRunning);

  if (isMajority(lists.length, hosts.length)) return named;
  // At most half of the hosts gave a list. Trust the lists only if they come from a majority of the possible members.
  // Otherwise a short list on the only host that answers would make that host the majority.
  const possibleMembers = new Set([...namedOrRunning, ...unreadLinkedHosts(hosts, hostOf, namedOrRunning)]);
  return isMajority(lists.length, possibleMembers.size) ? named : possibleMembers;
};

const isMajority = (count: number, total: number): boolean => count >= majorityOf(total);

/** Whether some hosts may have joined by peer discovery: the lists name too few hosts, and are not uniform. */
const mayRelyOnDiscovery = (
  candidates: readonly HostState[],
  hostOf: EntryResolver,
  named: ReadonlySet<HostAddress>,
): boolean => named.size < candidates.length && !haveUniformLists(candidates, hostOf);

/**
 * Corrects `members` for the hosts that a running change adds or removes. The lists are unreliable for these hosts,
 * because the change edits them one by one. Until the change has verified its result and set `isPeer`, its `target`
 * keeps the membership that it had `before`, and its other `newHosts` are not members.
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
