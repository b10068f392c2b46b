import { hostPart } from '../../host/address.ts';
import { startsAtBoot } from '../../host/host-facts.ts';
import { currentHost, currentReport, type Host, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isInstalled, isNotSetUp, isReset, runsWeave } from '../../host/peer-state.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { areLinked, hasRing, ringEntries } from '../../weave/peer-report.ts';
import { addedHosts, allHosts, type ClusterView } from '../cluster-view.ts';
import { currentReports, ringsClash } from '../ipam/owners.ts';
import type { Decision } from './decisions.ts';
import { findMinorityListed } from './minority-listed.ts';
import { hasStaleData } from './returned-peers.ts';

// What can be seen of a host's membership. Nothing here concludes anything: the table in `stages.ts` does.

/** Whether weave on a host is linked with a peer, and agrees with it on the addresses. PEERS may still lack the host. */
export function hasJoined(view: ClusterView, id: HostAddress): boolean {
  const own = currentReports(allHosts(view)).find((host) => host.id === id);
  if (own === undefined || hasStaleData(view, id)) return false;
  const linked = view.reports.filter((other) => other.id !== id && areLinked(own.report, other.report));
  return (
    linked.some(({ report }) => hasRing(report) || hasRing(own.report)) &&
    !linked.some(({ report }) => ringsClash(own.report, report))
  );
}

/** Whether the host or a member shows that weave runs there. The config may lack the host. */
export function isSeenRunning(view: ClusterView, id: HostAddress): boolean {
  const { reports, returned, roster, identities } = view;
  const addresses = [id, roster.decisions.byHost.get(id)?.address];
  const answering = reports
    .flatMap(({ report }) => report.connections)
    .filter(({ peer, fault }) => peer !== null || fault === 'seeded-apart' || fault === 'ring-conflict')
    .map(({ address }) => hostPart(address));
  return (
    allHosts(view).some((host) => host.peer.address === id && runsWeave(host)) ||
    returned.some(({ address }) => address === id) ||
    answering.some((address) => addresses.includes(address) || identities.hostOnRecord(address) === id)
  );
}

/** Returns the other members whose PEERS could be read, by whether it names this host. */
export function listingPeers({ peers, identities }: ClusterView, id: HostAddress) {
  const lists = peers.flatMap((peer) => {
    const host = currentHost(peer.host);
    const list = peer.id === id || isNotSetUp(host) ? null : launchPeers(host.facts);
    return list ? { id: peer.id, isListed: list.some((entry) => identities.hostOf(entry) === id) } : [];
  });
  const where = (wanted: boolean) => lists.flatMap((list) => (list.isListed === wanted ? list.id : []));
  return { listing: where(true), lacking: where(false) };
}

/** Whether weave on a host has made a cluster of its own: its ring has no owner in common with that of the members. */
export function hasOwnRing({ space }: Pick<ClusterView, 'space'>, host: HostState): boolean {
  const report = currentReport(host);
  const entries = report ? ringEntries(report) : [];
  const owners = new Set(space.rings.flatMap((ring) => ring.entries.map(({ owner }) => owner)));
  return entries.length > 0 && owners.size > 0 && !entries.some(({ owner }) => owners.has(owner));
}

/** Whether a host without data may just not have been started yet, as the last peers of a new cluster. */
function awaitsFirstStart(view: ClusterView, id: HostAddress, isEnabled: boolean): boolean {
  const { space, reports, identities, isFresh } = view;
  if (space.rings.length === 0) return isFresh || reports.length > 0 || isEnabled;
  if (listingPeers(view, id).lacking.length > 0) return false;
  return isEnabled && identities.peerOf(id) === null && identities.unclaimedOwners().length === 0;
}

/** Returns the signs that the last decision about a host gives. */
export function signsOnRecord(decision: Decision | undefined) {
  const { intent, state, by, source, ending } = decision ?? {};
  const isUnfinished = state === 'running' || state === 'given-up';
  return {
    isToJoin: intent === 'join' && isUnfinished,
    isToLeave: intent === 'leave' && isUnfinished,
    wasAdded: intent === 'join' && state === 'finished',
    wasRemoved: intent === 'leave' && state === 'finished',
    hasLoggedRemoval: intent === 'leave' && source === 'log',
    hasLoggedEnd: ending === 'finished',
    hasStayed: by === 'later-work',
    isListedAgain: by === 'listed-again',
    hasUnorderedRecords: by === 'other-record',
  };
}

/** The signs that take longer to find are functions. */
export function readSigns(view: ClusterView, host: HostState, seen: Host = currentHost(host)) {
  const { change, roster, relistedHosts = [] } = view;
  const id = host.peer.address;
  const peer = view.peers.find((one) => one.id === id);
  const isEnabled = seen.unit !== null && startsAtBoot(seen.unit.enabled) === true;
  const lacksWeave = isInstalled(host) === false;
  const isAdded = addedHosts(change).includes(id);
  const isTakenOut = change?.effect === 'removes' ? change.target === id : relistedHosts.includes(id);
  const isMissingInList = () => listingPeers(view, id).lacking.length > 0;
  const isVerified = change?.isPeer !== undefined;
  return {
    ...signsOnRecord(roster.decisions.byHost.get(id)),
    // The hosts of a retired cluster count as members of the next one, although no PEERS names them.
    ...(view.isFresh && { isListedAgain: false }),
    isWatched: true,
    isElsewhere: view.elsewhere.has(id),
    isBeingAdded: isAdded && !isVerified,
    isBeingRemoved: isTakenOut && !isVerified,
    isObserver: roster.observers.has(id),
    wasRemoved: roster.removed.has(id) || (isTakenOut && isVerified),
    isMarked: view.removed.some(({ address }) => address === id),
    isListed: peer !== undefined,
    isMissingInList,
    isPartlyListed: () => hasJoined(view, id) && isMissingInList(),
    isMinorityListed: findMinorityListed(view).includes(id),
    answers: seen.report !== null,
    runs: runsWeave(host),
    isStale: hasStaleData(view, id),
    hasOwnRing: () => hasOwnRing(view, host),
    ownsAddresses: Boolean(peer?.ipam.owned),
    lacksWeave,
    isReset: isReset(seen) && !lacksWeave,
    startsAtBoot: isEnabled,
    awaitsFirstStart: () => awaitsFirstStart(view, id, isEnabled),
  };
}

export type Signs = ReturnType<typeof readSigns>;
