import { memoize } from '../../base/memoize.ts';
import { hostPart, withoutDefaultPort } from '../../host/address.ts';
import { hasDataVolume } from '../../host/host-facts.ts';
import { currentHost, type HostState, loggedChanges } from '../../host/host-state.ts';
import type { HostAddress, HostConfig, Inventory } from '../../host/inventory.ts';
import { isObserver } from '../../host/startup/observer.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { allHosts, type ClusterView, type PeerView } from '../cluster-view.ts';
import type { LinkFault } from '../link-states.ts';
import { isFollowed } from './change-order.ts';
import { type Decisions, findDecision } from './decisions.ts';
import { withMeshPeers } from './mesh-peers.ts';
import { hasJoined, isSeenRunning, listingPeers, readSigns } from './signs.ts';
import { type HostStage, type Standing, stageOf, stageOnRecord } from './stages.ts';

// Who counts, for each purpose. The answers differ for good reasons, which is why they stand together.

/** Returns the peers that changes work on, and whose files must be the same: all but the observers. */
export const fixedPeers = <Peer extends PeerView>({
  peers,
  roster,
}: { readonly peers: readonly Peer[] } & Pick<ClusterView, 'roster'>): readonly Peer[] =>
  roster.observers.size === 0 ? peers : peers.filter(({ id }) => !roster.observers.has(id));

/**
 * Which hosts a change works with instead of only the members. `new`: all hosts of the config, to create a cluster.
 * `linked`: the members, plus the hosts that their reports list as links, as peers or as owners of addresses.
 * `staying`: the members, without those whose removal has begun.
 */
export type MemberSelection = 'new' | 'linked' | 'staying';

const BEGUN_REMOVALS: readonly Standing['evidence'][] = ['marked', 'reset', 'listed-again'];

/** Returns the hosts that a change works with: the members, unless `selection` names others. */
export const hostsForChange = (
  selection: MemberSelection | undefined,
  { hosts }: Pick<Inventory, 'hosts'>,
  view: ClusterView,
): readonly HostConfig[] => {
  if (selection === 'new') return hosts;
  const isLeftOut = (id: HostAddress) =>
    selection === 'staying' && BEGUN_REMOVALS.includes(stageOf(view, id).evidence);
  const members = new Set(fixedPeers(view).flatMap(({ id }) => (isLeftOut(id) ? [] : id)));
  // Without weave's option, an observer may be a peer that was down when the lists were completed.
  const mayBeLinked = (host: HostState) => {
    const { stage, evidence } = stageOf(view, host.peer.address);
    return evidence === 'observer' ? !isObserver(host) : !['member', 'foreign', 'removed'].includes(stage);
  };
  const candidates = allHosts(view).filter(
    (host) => members.has(host.peer.address) || (selection === 'linked' && mayBeLinked(host)),
  );
  const ids =
    candidates.length > members.size ? withMeshPeers(candidates, view.identities.hostOf, members) : members;
  return candidates.map(({ peer }) => peer).filter(({ address }) => ids.has(address));
};

/**
 * Returns the hosts that count towards the majority for the maintenance lock: those that PEERS makes members, and every
 * other entry in their PEERS, even if it is no known host. A member that doesn't answer may have missed a removal, so its
 * last PEERS doesn't give a vote to a host that is known to be no member.
 *
 * Stages have no say here. Two consoles exclude each other only if they count alike, so this rule must never change.
 */
export const lockMembers = (view: ClusterView): readonly HostAddress[] => {
  const { hostOf } = view.identities;
  const members = allHosts(view).filter(
    ({ peer: { address } }) => view.roster.listed.has(address) && !view.elsewhere.has(address),
  );
  const listed = members.flatMap(({ reading, lastReading }) =>
    (launchPeers(lastReading?.facts) ?? [])
      .filter((entry) => reading?.kind === 'facts' || hostOf(entry) === null)
      .map((entry) => hostOf(entry) ?? withoutDefaultPort(entry)),
  );
  return [...new Set([...members.map(({ peer }) => peer.address), ...listed])];
};

/** Returns the peers that have a vote in prime. */
export const primeElectors = ({ peers }: Pick<ClusterView, 'peers'>): readonly HostAddress[] =>
  peers.flatMap(({ id, host }) => (isObserver(host) ? [] : id));

/** Returns the peer that the shown quorum leaves out: a running change removes it, and it is stopped and owns nothing. */
export const leavingPeer = (view: ClusterView): PeerView | undefined =>
  view.peers.find(({ id, state, ipam }) => {
    if (state !== 'stopped' || ipam.owned) return false;
    const { stage, evidence } = stageOf(view, id);
    return stage === 'leaving' && evidence === 'running-change';
  });

/** Returns the hosts in a stage that have no row among the peers. */
export const outsidersIn = (view: ClusterView, stage: HostStage): readonly HostState[] =>
  view.outside.filter(({ peer }) => stageOf(view, peer.address).stage === stage);

/** Returns the hosts on which the peers' PEERS differ, and of which only a person knows whether they are to join or to leave. */
export const undecidedPeers = memoize((view: ClusterView): readonly HostAddress[] => {
  const members = view.peers
    .map(({ id }) => id)
    .filter((id) => {
      const { stage, evidence } = stageOf(view, id);
      const isOpen = stage === 'unclear' || evidence === 'data-lost' || evidence === 'minority-listed';
      return isOpen && listingPeers(view, id).lacking.length > 0;
    });
  // Whoever started the running change has decided about its hosts.
  const outsiders = view.outside
    .map(({ peer }) => peer.address)
    .filter((id) => stageOf(view, id).evidence !== 'running-change')
    .filter((id) => hasJoined(view, id) && listingPeers(view, id).listing.length > 0);
  return [...members, ...outsiders];
});

/** Returns the entries of a minority's PEERS that mean no known host, but a peer that is linked. */
function listedStrangers({ peers, reports, identities }: ClusterView): readonly string[] {
  const entries = new Set(
    peers.flatMap(({ host }) => launchPeers(currentHost(host).facts) ?? []).map(hostPart),
  );
  const isLinked = (entry: string) =>
    reports.some(({ report }) =>
      report.connections.some(
        ({ state, address, peer }) =>
          state === 'established' && [hostPart(address), peer?.nickname].includes(entry),
      ),
    );
  return [...entries].filter((entry) => identities.hostOf(entry) === null && isLinked(entry));
}

/** Returns the hosts about which a sync would decide whether they are in or out. */
export const decidedBySync = (view: ClusterView): readonly HostAddress[] => [
  ...undecidedPeers(view),
  ...listedStrangers(view),
];

/** Returns those of them that a sync would list everywhere. It keeps a removed host out, as the record says. */
export const undecidedMembers = (view: ClusterView): readonly HostAddress[] =>
  undecidedPeers(view).filter((id) => view.peers.some((peer) => peer.id === id));

/**
 * Whether a removed host is in PEERS only on a minority that has missed its removal: their logs have an earlier change,
 * but no line of that one. On any other peer, somebody has listed it since, and may be adding it back by hand.
 */
export function isListedOnlyByStalePeers(view: ClusterView, id: HostAddress): boolean {
  const { decisions } = view.roster;
  const removal = findDecision(decisions, id);
  if (removal?.intent !== 'leave' || stageOf(view, id).stage !== 'removed') return false;
  const { changes, order } = decisions.logs;
  const earlier = changes.filter((change) => isFollowed(order, change, [removal]));
  const hasMissedIt = (peer: HostAddress) => {
    const logged = view.peers.flatMap(({ id, host }) => (id === peer ? loggedChanges(host) : []));
    const has = (change: { readonly id: string }) => logged.some(({ id }) => id === change.id);
    return !has(removal) && earlier.some(has);
  };
  const { listing, lacking } = listingPeers(view, id);
  return listing.length < lacking.length && listing.every(hasMissedIt);
}

/** Returns the hosts that are no peers and are not seen to run weave, but that the PEERS of some peer still names. */
export const leftoverHosts = (view: ClusterView): readonly HostAddress[] =>
  [...outsidersIn(view, 'spare'), ...outsidersIn(view, 'removed')]
    .map(({ peer }) => peer.address)
    .filter((id) => !isSeenRunning(view, id) && listingPeers(view, id).listing.length > 0);

/** Whether the other end of a link is a host that a person has taken out. */
export const isRemovedAddress = (decisions: Decisions, address: string): boolean =>
  ['leaving', 'removed'].includes(stageOnRecord(decisions, address));

/** Whether a link fails since a removed host is back with a ring of its own. That is no split of the members. */
export const isRefusalOfRemoved = (decisions: Decisions, { to, fault, address }: LinkFault): boolean =>
  to === null && fault === 'seeded-apart' && isRemovedAddress(decisions, hostPart(address));

/** Whether a host was removed, and has not come back. */
export function isGone(view: ClusterView, id: HostAddress): boolean {
  const { stage, evidence } = stageOf(view, id);
  return (
    (stage === 'removed' || evidence === 'marked' || evidence === 'only-marked') && !isSeenRunning(view, id)
  );
}

/** Whether `add` has work left on a host that PEERS names: it has no data yet, or runs and is missing in some PEERS. */
export function isLeftToAdd(view: ClusterView, { host }: PeerView): boolean {
  const { isReset, lacksWeave, ownsAddresses, isPartlyListed } = readSigns(view, host);
  return isPartlyListed() || ((isReset || lacksWeave) && !ownsAddresses);
}

/**
 * Whether nothing of weave is left of a host outside the cluster: it has neither weave's container nor its volume, and
 * it can't own addresses, since every share of the rings (the peers' tables of who owns which) is a current peer's.
 */
export const hasNoWeaveData = ({ peers, outside, space }: ClusterView, id: HostAddress): boolean => {
  const host = outside.find(({ peer }) => peer.address === id);
  if (host?.reading?.kind !== 'facts') return false;
  const peerNames = peers.map(({ name }) => name);
  return (
    currentHost(host).container?.status === 'absent' &&
    hasDataVolume(host.reading.facts) === false &&
    space.rings.length > 0 &&
    space.rings.every(({ shares }) => shares.every(({ name }) => peerNames.includes(name)))
  );
};

/** Whether PEERS names a host that is no member: on some peer, or in the host's own file. */
export const isStillListed = (view: ClusterView, id: HostAddress): boolean => {
  const ownList = launchPeers(view.outside.find(({ peer }) => peer.address === id)?.lastReading?.facts) ?? [];
  const namesPeer = ownList.some((entry) =>
    view.peers.some((peer) => peer.id === view.identities.hostOf(entry)),
  );
  return namesPeer || listingPeers(view, id).listing.length > 0;
};
