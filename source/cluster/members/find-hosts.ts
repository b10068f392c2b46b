import { MAX_PEER_ROWS } from '../../base/limits.ts';
import { majorityOf } from '../../base/majority.ts';
import { hostPart, isIp, isLoopback, isMalformedEntry } from '../../host/address.ts';
import { currentReport, type HostState, loginWaitsFor } from '../../host/host-state.ts';
import type { HostAddress, ListedPeer, WayIn } from '../../host/inventory.ts';
import { wasRead } from '../../host/peer-state.ts';
import { loginInUse } from '../../host/routes.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';
import { isOutOfReach } from '../identity/address-index.ts';
import { locateHosts } from '../identity/locate-hosts.ts';
import { listedEntries, listedMembers } from './listed-members.ts';
import { describeListedPeers, describeWayIn } from './listed-peers.ts';
import { findMoves } from './moves.ts';
import { lockMembers } from './queries.ts';

// The cluster says who is in it. This file finds the hosts that a view lacks, so that every member gets a row, however
// few of them a person has named.

/** Whether a host has yet to say who it is, or to fail. */
const isPending = (host: HostState): boolean => !wasRead({ host }) || loginWaitsFor(host.poll) !== undefined;

/** Whether a word from a peer may be given to SSH, and leads to another machine than this one. */
const canLogInAt = (word: string): boolean =>
  /^[\w:][\w.:-]*$/.test(word) && !isMalformedEntry(word) && !isLoopback(word);

const isUnknown = ({ identities }: ClusterView, word: string): boolean =>
  identities.byEntry(word).kind === 'unknown' && canLogInAt(word);

/** Returns the unknown entries that most members list. One that fewer list is a mistake of theirs, unless it is linked. */
function unknownEntries(view: ClusterView): readonly string[] {
  const members = view.peers.map(({ host }) => host);
  const running = members.filter((host) => currentReport(host) !== null || isPending(host));
  // A peer that is stopped may have missed a change.
  const voters = (running.length > 0 ? running : members).filter(
    (host) => isPending(host) || listedEntries(host).length > 0,
  );
  const votes = new Map<string, number>();
  for (const host of voters.filter((voter) => !isPending(voter)))
    for (const entry of new Set(listedEntries(host))) votes.set(entry, (votes.get(entry) ?? 0) + 1);
  return [...votes].flatMap(([entry, count]) =>
    count >= majorityOf(voters.length) && isUnknown(view, entry) ? entry : [],
  );
}

/** Whether a quick look shows any entry or peer that no host may account for. Most views have none. */
const mayLackHosts = (view: ClusterView): boolean =>
  view.identities.entries().some((entry) => isUnknown(view, hostPart(entry))) ||
  view.reports.some(({ report }) => report.peers.length > view.reports.length);

/**
 * Whether an unknown entry may yet turn out to be another name or address of a host that has not answered so far.
 * That can't be where PEERS has the same IP addresses as the console, so no spare that is switched off delays the search.
 */
export function awaitsIdentities(view: ClusterView): boolean {
  const entries = view.identities.entries().map(hostPart);
  const unknown = entries.filter((entry) => isUnknown(view, entry));
  if (unknown.length === 0) return false;
  const hosts = allHosts(view);
  const hasSameIps = unknown.every(isIp) && hosts.some(({ peer }) => entries.includes(peer.address));
  const listed = new Set(entries.map(view.identities.hostOf));
  return hosts.some(
    (host) => isPending(host) && !listed.has(host.peer.address) && !(hasSameIps && isIp(host.peer.address)),
  );
}

/** Returns the member through which the others are best reached: one that runs weave, with the shortest way to it. */
function chooseWayIn({ peers }: ClusterView): HostState | undefined {
  const cost = (host: HostState) => loginInUse(host).jump.length + (currentReport(host) ? 0 : 100);
  const reached = peers.map(({ host }) => host).filter((host) => !isPending(host) && !isOutOfReach(host));
  return reached
    .filter((host) => listedEntries(host).length > 0 || currentReport(host))
    .toSorted((a, b) => cost(a) - cost(b))[0];
}

/** Whether the view has a majority of the lock's hosts. Without that, it would never learn that a change has ended. */
function canReadLock(view: ClusterView): boolean {
  const voters = lockMembers(view);
  const known = voters.filter((id) => view.identities.hostOf(id) !== null);
  return voters.length === 0 || known.length >= majorityOf(voters.length);
}

/** Finds the peers that are no host of the view: those that most members list, or else those that are linked. */
export function findUnwatchedPeers(
  view: ClusterView,
): { readonly peers: readonly ListedPeer[]; readonly wayIn: WayIn } | null {
  // A change brings its own hosts, perhaps under other names. A cluster that is still to be created has no members.
  if ((view.change && canReadLock(view)) || view.isFresh) return null;
  if (view.awaitsRecords || !mayLackHosts(view) || awaitsIdentities(view)) return null;
  const source = chooseWayIn(view);
  const listed = source && listedMembers(source);
  if (!source || !listed) return null;
  const hosts = allHosts(view);
  const entries = unknownEntries(view);
  // A link may come from another address than the listed one, so links count only once the listed hosts have answered.
  const mayAddLinks = entries.length === 0 && !view.peers.some(({ host }) => isPending(host));
  const candidates = mayAddLinks ? listed.members.filter((entry) => isUnknown(view, entry)) : entries;
  if (candidates.length === 0) return null;

  const knownNames = new Set(hosts.flatMap((host) => currentReport(host)?.name ?? []));
  const hasMoved = (entry: string) => findMoves(view).some(({ from, to }) => entry === from || entry === to);
  const peers = describeListedPeers(source, {
    ...listed,
    members: [...new Set([...listed.members, ...entries])],
  })
    .filter(({ entry, name }) => candidates.includes(entry) && (name !== null || !mayAddLinks))
    .filter(({ entry, name }) => !knownNames.has(name ?? '') && !hasMoved(entry))
    .slice(0, Math.max(0, MAX_PEER_ROWS - hosts.length));
  return peers.length === 0 ? null : { peers, wayIn: describeWayIn(source, listed) };
}

/** Finds the hosts that were found in PEERS, and have turned out to be a named host that was silent at that time. */
export function findRedundantHosts(view: ClusterView): readonly HostAddress[] {
  const { found = [], named = [] } = Object.groupBy(allHosts(view), ({ peer }) =>
    peer.isFound ? 'found' : 'named',
  );
  if (view.change || found.length === 0) return [];
  const { byEntry } = locateHosts({ hosts: named });
  const isNamed = (id: HostAddress) => named.some(({ peer }) => peer.address === id);
  const isDuplicate = (id: HostAddress) =>
    view.duplicates.some((group) => group.includes(id) && group.some(isNamed));
  return found.map(({ peer }) => peer.address).filter((id) => isDuplicate(id) || byEntry(id).kind === 'seen');
}
